/** The definitions of packages/raft/spec that the tools call, with their types. */
import { parseSpec } from "./quint.ts";
import { translate } from "./translate.ts";
import { UNIT, type ValueSet, type Variant } from "./values.ts";

export interface Config {
  readonly voters: ValueSet<number>;
  readonly outgoing: ValueSet<number>;
  readonly learners: ValueSet<number>;
  readonly usedIds: ValueSet<number>;
  readonly addresses: ReadonlyMap<number, string>;
  readonly directories: ReadonlyMap<number, number>;
  readonly clusterId: number;
}

export type Entry = Readonly<{ term: number; content: Variant }>;
export type Snapshot = Readonly<{
  index: number;
  term: number;
  config: Config;
  configIndex: number;
}>;
export type Log = Readonly<{ base: Snapshot; entries: readonly Entry[] }>;
export type Message = Readonly<{ target: number; term: number; body: Variant }>;
export type Stored = Readonly<{ term: number; votedFor: number; commitIndex: number; log: Log }>;
export type Peer = Readonly<{ matchIndex: number; round: number; directory: number }>;
export type Read = Readonly<{ origin: number; id: number; index: number }>;
export type Options = Readonly<{
  id: number;
  directory: number;
  preVote: boolean;
  leaseReads: boolean;
}>;

/** The fields of a node that the tools read. */
export interface Node {
  readonly term: number;
  readonly votedFor: number;
  readonly log: Log;
  readonly role: Variant<"Follower" | "PreCandidate" | "Candidate" | "Leader">;
  readonly leaderId: number;
  readonly commitIndex: number;
  readonly lastApplied: number;
  readonly isExcluded: boolean;
  readonly votes: ValueSet<number>;
  readonly withdrawnTerm: number;
  readonly reads: ValueSet<Read>;
}

export type Rule = readonly [name: string, holds: boolean];

/** The state of a cluster and its history, which is opaque outside the specification. */
export interface World {
  readonly processes: ReadonlyMap<string, unknown>;
}

export interface Specification {
  /** The names of all rules and invariants. */
  readonly rules: readonly string[];

  start(options: Options, disk: Stored, requestId: number): Node;
  perform(node: Node, action: Variant): { readonly rules: readonly Rule[]; readonly node: Node };
  configAt(log: Log, index: number): Snapshot;
  lastIndex(log: Log): number;
  lastTerm(log: Log): number;
  durableIndex(node: Node): number;
  peer(node: Node, id: number): Peer;

  readonly KINDS: readonly string[];
  newWorld(preVote: boolean, isRegistered: boolean): World;
  eventsOf(world: World, address: string, kind: string): ValueSet<Variant>;
  after(world: World, address: string, event: Variant): World;
  invariants(world: World): readonly Rule[];
}

/** @param removedRule the name of a rule to disable by treating it as always true, or null. */
export function loadSpecification(removedRule: string | null = null): Specification {
  const { definitions, rules } = translate(parseSpec(), { cached: ["configsIn"], removedRule });
  return { ...(definitions as unknown as Specification), rules };
}

export function variant(tag: string, value: unknown = UNIT): Variant {
  return { tag, value };
}

/** Returns the name of the first rule that does not hold, or null. */
export function brokenRule(rules: readonly Rule[]): string | null {
  return rules.find(([, holds]) => !holds)?.[0] ?? null;
}
