/**
 * Tells the instances of a node apart, and detects when the events of several clusters have been
 * mixed into one run. Checking such a run would report restarts and violations that never happened.
 */
import { dropOldest } from "@raftarium/observer";
import type { JsonObject } from "../events.ts";
import { integerOf, nodeNameOf } from "../fields.ts";
import { isAddress, peerList } from "../membership.ts";
import { NODES_MAX } from "../node-names.ts";
import { parseMessage } from "../rpc/messages.ts";
import type { Run } from "../run.ts";
import { SKIP_REASONS, type InputPosition, type SkipReason } from "../skips.ts";
import type { ProgramVocabulary } from "../vocabulary.ts";

/** The point from which the events of a run cannot be attributed to one cluster. */
export interface Ambiguity {
  readonly skip: SkipReason;
  readonly position: InputPosition;
}

export interface TermAndVote {
  term: number;
  vote: string | null;
}

/** One incarnation of a node. It is retired when the node starts again or the run ends. */
interface Instance extends TermAndVote {
  readonly life: string | null;
  /** The term in which the instance was last a candidate or the leader. */
  campaignTerm: number;
  /**
   * True once the instance has led a term or followed in one. A lone candidate has affected no
   * other node.
   */
  hasTakenPart: boolean;
  hasState: boolean;
  isStopped: boolean;
  /** The input position at which this instance was replaced, or null if it is the node's latest instance. */
  replacedAt: InputPosition | null;
  /** True if the instance has printed an event since it was retired. */
  hasOutlived: boolean;
  /**
   * The number of requests received since retirement. `firstRequestUs` is the time of the first.
   */
  requestCount: number;
  firstRequestUs: number;
}

/** Consecutive restarts of nodes that show no trace of their earlier state. */
interface BlankRestarts {
  readonly position: InputPosition;
  /** The replaced instance of each node that has started since, or null for a new node. */
  readonly replaced: Map<string, Instance | null>;
  size: number;
  hasState: boolean;
}

const RETIRED_MAX = 10_000;
/**
 * A killed instance still handles the requests that had already reached it. An instance counts as
 * alive if it receives this many requests, or `LIVE_REQUESTS_MIN` that span `LIVE_US`.
 */
const LIVE_REQUESTS = 30;
const LIVE_REQUESTS_MIN = 3;
const LIVE_US = 500_000;

export function instanceKey({ node, life }: JsonObject): string | null {
  const id = nodeNameOf(life);
  return id === null ? null : `${nodeNameOf(node)} ${id}`;
}

export class RunSeparation {
  readonly #vocabulary: ProgramVocabulary;
  readonly #hasParallelTests: boolean;
  readonly #current = new Map<string, Instance>();
  readonly #replaced = new Map<string, Instance>();
  readonly #members = new Set<string>();
  #restarts: BlankRestarts | null = null;
  /** The first time that all nodes restarted with empty state. */
  #wipe: BlankRestarts | null = null;
  #ambiguity: Ambiguity | null = null;
  /** The reason why two instances of one node can be running at once. */
  #overlap: SkipReason = SKIP_REASONS.parallelRuns;
  #hasService = false;

  constructor(vocabulary: ProgramVocabulary, hasParallelTests: boolean) {
    this.#vocabulary = vocabulary;
    this.#hasParallelTests = hasParallelTests;
  }

  /** Returns where two instances of one node were first running at once, or null. */
  get parallelFrom(): InputPosition | null {
    return this.#ambiguity?.skip === SKIP_REASONS.parallelRuns ? this.#ambiguity.position : null;
  }

  /** Returns the earliest point from which the run is ambiguous, or null if there is none. */
  ambiguity(isNamed: boolean, outcome: Run["outcome"]): Ambiguity | null {
    const wipe = this.#completeRestarts();
    if (wipe === null) return this.#ambiguity;
    // If all nodes restart empty, either persistence is broken or a new cluster has started. Assume
    // broken persistence only if the test failed, or if it stopped the nodes and has no outcome.
    const wasStopped = [...wipe.replaced.values()].every((old) => old?.isStopped === true);
    if (isNamed && (outcome === "failed" || (outcome === null && wasStopped)))
      return this.#ambiguity;
    const { skip, position } = this.#ambiguity ?? { skip: SKIP_REASONS.secondCluster, ...wipe };
    return { skip, position: position.order <= wipe.position.order ? position : wipe.position };
  }

  #completeRestarts(): BlankRestarts | null {
    const open = this.#restarts;
    if (this.#wipe !== null || open === null) return this.#wipe;
    // A unit test may create only one node, and play the part of its peers itself.
    const size = Math.min(open.size, this.#current.size);
    const isComplete = open.hasState && open.replaced.size >= size;
    return isComplete && [...open.replaced.values()].some(mayBeConfused) ? open : null;
  }

  /** Tracks an event. Returns false if it comes from an instance that has been replaced. */
  take(event: JsonObject, position: InputPosition, atUs: number): boolean {
    const name = nodeNameOf(event["node"]);
    if (name === null) return true;
    // Only the lab's tracer prints ticks, and each Raft group of a lab numbers its nodes from 0.
    if (event["raft"] === "tick" && !this.#hasParallelTests) {
      this.#overlap = SKIP_REASONS.severalGroups;
      this.#hasService = event["service"] === true;
    }
    const life = nodeNameOf(event["life"]);
    const replaced = this.#replaced.get(instanceKey(event) ?? "");
    if (replaced !== undefined && event["raft"] !== "start") {
      if (this.#isLive(replaced, event, atUs)) {
        this.#mark(this.#overlap, replaced.replacedAt ?? position);
      }
      return false;
    }
    const known = this.#current.get(name);
    const isNew = event["raft"] === "start" || (life !== null && life !== known?.life);
    const instance = isNew || known === undefined ? this.#start(name, event, position) : known;
    if (event["raft"] === "stop") instance.isStopped = true;
    if (event["raft"] === "state") this.#takeState(name, instance, event);
    return true;
  }

  /** Returns true if an event after the end of the run shows that its cluster is still running. */
  isLiveAfterEnd(event: JsonObject, atUs: number): boolean {
    const instance = this.#current.get(nodeNameOf(event["node"]) ?? "");
    return instance?.life === nodeNameOf(event["life"]) && this.#isLive(instance, event, atUs);
  }

  #isLive(instance: Instance, event: JsonObject, atUs: number): boolean {
    if (event["raft"] === "stop") instance.isStopped = true;
    if (instance.isStopped) return false;
    instance.hasOutlived = true;
    if (event["raft"] === "state") {
      // A killed instance can start an election, but it cannot win one.
      const isLeader = this.#vocabulary.role(event["role"]) === "leader";
      const isNewTerm = (integerOf(event["term"]) ?? 0) > instance.campaignTerm;
      return isLeader && isNewTerm && this.#current.size > 1;
    }
    const message =
      event["raft"] === "got" ? parseMessage(event["message"], this.#vocabulary) : null;
    if (message === null || "reason" in message || message.isReply !== false) return false;
    if (instance.requestCount === 0) instance.firstRequestUs = atUs;
    instance.requestCount += 1;
    const isLong = atUs - instance.firstRequestUs >= LIVE_US || this.#completeRestarts() !== null;
    return instance.requestCount >= (isLong ? LIVE_REQUESTS_MIN : LIVE_REQUESTS);
  }

  #mark(skip: SkipReason, position: InputPosition): void {
    if (position.order < (this.#ambiguity?.position.order ?? Infinity)) {
      const text = skip === SKIP_REASONS.severalGroups ? "" : position.text;
      this.#ambiguity = { skip, position: { ...position, text } };
    }
  }

  #start(name: string, event: JsonObject, position: InputPosition): Instance {
    const old = this.#current.get(name);
    const instance: Instance = {
      life: nodeNameOf(event["life"]),
      term: 0,
      vote: null,
      campaignTerm: 0,
      hasTakenPart: false,
      hasState: false,
      isStopped: false,
      replacedAt: null,
      hasOutlived: false,
      requestCount: 0,
      firstRequestUs: 0,
    };
    if (old !== undefined || this.#current.size < NODES_MAX) this.#current.set(name, instance);
    const size = this.#takeMembers(name, event["peers"], position);
    if (old !== undefined) {
      old.replacedAt = position;
      if (old.life !== null) this.#replaced.set(`${name} ${old.life}`, old);
      dropOldest(this.#replaced, RETIRED_MAX);
      if (this.#restarts?.replaced.has(name) === true) this.#endRestarts();
      this.#restarts ??= { position, replaced: new Map(), size, hasState: false };
    }
    this.#replaced.delete(instanceKey(event) ?? "");
    if (this.#restarts !== null && this.#current.has(name)) {
      this.#restarts.replaced.set(name, old ?? null);
      this.#restarts.size = size;
    }
    return instance;
  }

  #endRestarts(): void {
    this.#wipe = this.#completeRestarts();
    this.#restarts = null;
  }

  /** Detects a cluster that shares no node with the earlier ones. Returns the size of the cluster. */
  #takeMembers(name: string, peers: unknown, position: InputPosition): number {
    const list = peerList(peers) ?? [];
    const members = new Set([name, ...list]);
    const isComparable = list.length > 0 && list.some(isAddress) === isAddress(name);
    if (isComparable && this.#members.size < RETIRED_MAX) {
      const isForeign = [...members].every((member) => !this.#members.has(member));
      if (isForeign && this.#members.size > 1 && members.size > 2) {
        this.#mark(SKIP_REASONS.secondCluster, position);
      }
      for (const member of members) this.#members.add(member);
    }
    return integerOf(peers) ?? (isComparable ? members.size : this.#current.size);
  }

  #takeState(name: string, instance: Instance, event: JsonObject): void {
    const role = this.#vocabulary.role(event["role"]);
    const isFirst = !instance.hasState;
    // The next instance is compared with the state at the stop, because later changes are discarded.
    if (instance.isStopped && !isFirst) return;
    instance.hasState = true;
    instance.term = integerOf(event["term"]) ?? instance.term;
    instance.vote = nodeNameOf(event["vote"]);
    if (role === "candidate" || role === "leader") instance.campaignTerm = instance.term;
    instance.hasTakenPart ||= instance.term > 0 && (role === "leader" || role === "follower");
    if (role === "stopped") instance.isStopped = true;
    const restarts = this.#restarts;
    if (restarts === null) return;
    const old = restarts.replaced.get(name);
    if (old === undefined) this.#endRestarts();
    else if (isFirst && !isBlank(instance, old, event)) this.#restarts = null;
    else {
      restarts.hasState = true;
      // The tester kills a service before it restarts it, so this node belongs to another group.
      if (isFirst && this.#hasService && old?.isStopped === false)
        this.#mark(this.#overlap, restarts.position);
    }
  }
}

/** Returns true if an instance's first state could be that of a node in a new cluster. */
export function isBlank(
  { term, vote }: TermAndVote,
  old: TermAndVote | null,
  event: JsonObject,
): boolean {
  if (term <= 0) return "term" in event;
  const hasLog = Array.isArray(event["log"]) && event["log"].length > 0;
  return term === 1 && !hasLog && (old === null || old.term !== 1 || old.vote !== vote);
}

/** Returns false if a replaced instance had no state to lose, and is known to have ended. */
function mayBeConfused(old: Instance | null): boolean {
  if (old === null) return false;
  if (old.isStopped) return old.hasTakenPart;
  return old.term > 0 || old.hasOutlived || old.life === null;
}
