/** Describes one step of a Raft core to the cause checks. */
import type { Configuration, Effect, Input, Message, NodeId, Role } from "@raftarium/raft";

/** The fields of the core that the checks read. `status()` is too slow to call in every step. */
export interface CoreView {
  readonly role: Role;
  readonly term: number;
  readonly votedFor: NodeId | null;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly configuration: Configuration;
  readonly configurationIndex: number;
  readonly electionElapsedTicks: number;
  readonly electionTimeoutTicks: number;
  readonly transfer: { readonly targetId: NodeId; readonly sent: boolean } | null;
  readonly peers: ReadonlyMap<NodeId, { readonly matchIndex: number }>;
  readonly log: {
    readonly lastIndex: number;
    readonly lastTerm: number;
    readonly durableIndex: number;
    term(index: number): number | null;
  };
}

/** One step's input and effects, and the state before it. One object is reused for all steps. */
export class CoreStep {
  input: Input = { kind: "tick" };
  effects: readonly Effect[] = [];
  /** The message that the step processed, or null if the input was not a message. */
  message: Message | null = null;
  from: NodeId = 0;
  /** The time at which `message` was sent. */
  sentAtUs = 0;
  /** False if `message` came from an impostor, so that it must not count toward any quorum. */
  isFromMember = true;
  /** The number of ticks since the node started, including this step's. */
  ticks = 0;

  roleBefore: Role = "follower";
  termBefore = 0;
  votedForBefore: NodeId | null = null;
  commitIndexBefore = 0;
  lastIndexBefore = 0;
  lastTermBefore = 0;
  durableIndexBefore = 0;
  elapsedTicksBefore = 0;
  configurationBefore: Configuration;
  configurationIndexBefore = 0;
  transferBefore: CoreView["transfer"] = null;

  constructor(core: CoreView) {
    this.configurationBefore = core.configuration;
  }

  /** Records the state of the core before it processes `input`. */
  begin(core: CoreView, input: Input): void {
    this.input = input;
    this.roleBefore = core.role;
    this.termBefore = core.term;
    this.votedForBefore = core.votedFor;
    this.commitIndexBefore = core.commitIndex;
    this.lastIndexBefore = core.log.lastIndex;
    this.lastTermBefore = core.log.lastTerm;
    this.durableIndexBefore = core.log.durableIndex;
    this.elapsedTicksBefore = core.electionElapsedTicks;
    this.configurationBefore = core.configuration;
    this.configurationIndexBefore = core.configurationIndex;
    this.transferBefore = core.transfer;
  }
}

/**
 * Returns true if the nodes that `counts` selects are a majority of the voters and, during joint
 * consensus, of the outgoing voters. It shares no code with the implementation.
 */
export function isQuorum(
  { voters, votersOutgoing }: Configuration,
  counts: (nodeId: NodeId) => boolean,
): boolean {
  if (!isMajority(voters, counts)) return false;
  return votersOutgoing.length === 0 || isMajority(votersOutgoing, counts);
}

function isMajority(voters: readonly NodeId[], counts: (nodeId: NodeId) => boolean): boolean {
  let count = 0;
  for (const nodeId of voters) if (counts(nodeId)) count += 1;
  return count * 2 > voters.length;
}

/** Returns true if the active configuration is joint or not known to be committed. */
export function areVotersChanging(core: CoreView): boolean {
  return core.configurationIndex > core.commitIndex || core.configuration.votersOutgoing.length > 0;
}

export function listIds(nodeIds: Iterable<NodeId>): string {
  return [...nodeIds].toSorted((left, right) => left - right).join(", ") || "none";
}
