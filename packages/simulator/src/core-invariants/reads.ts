/**
 * Checks that every read is confirmed by responses to requests that were sent after the read
 * arrived (thesis, section 6.4). A leader's requests are ordered by their read round, and a
 * follower's by their id.
 */
import type { Effect, LogIndex, Message, NodeId } from "@raftarium/raft";
import { formatConfiguration } from "@raftarium/sim-environment/checks/configuration-chain";
import { isQuorum, formatNodeIds } from "./core-step.ts";
import type { CoreHost, CoreStep, CoreView, ReadView } from "./core-step.ts";

/** A read, with the last round and request that the node had sent when the read arrived. */
interface Read extends ReadView {
  readonly round: number;
  readonly requestId: number;
  readonly commitIndex: LogIndex;
  isConfirmed: boolean;
}

export class ReadInvariants {
  readonly #core: CoreView;
  readonly #step: CoreStep;
  readonly #host: CoreHost;
  #reads: Read[] = [];
  /** The elements of the core's `confirmed` that have been checked. */
  readonly #checked = new WeakSet<ReadView>();
  #sentRound = 0;
  #sentRequestId = 0;
  /** The last term in which this node has sent TimeoutNow. */
  #transferTerm = 0;
  /** The highest round that the leader of the current term has sent to this node. */
  #receivedRound = 0;
  /** The highest round that each member has echoed in the current term. */
  readonly #echoedRounds = new Map<NodeId, number>();

  constructor(core: CoreView, step: CoreStep, host: CoreHost) {
    this.#core = core;
    this.#step = step;
    this.#host = host;
  }

  #fail(detail: string): void {
    this.#host.fail("read quorum", detail);
  }

  check(effects: readonly Effect[]): void {
    const [core, step] = [this.#core, this.#step];
    if (core.term !== step.termBefore) {
      this.#receivedRound = 0;
      this.#echoedRounds.clear();
      this.#reads = this.#reads.filter(({ from }) => from === core.id);
    }
    if (step.input.kind === "read") this.#add(core.id, step.input.id);
    else if (step.message?.term === core.term) this.#onMessage(step.message);
    for (const effect of effects) {
      if (effect.kind === "send") this.#onSend(effect.to, effect.message);
      else if (effect.kind === "read-refused") this.#take(core.id, effect.id, false);
      else if (effect.kind === "read-ready") this.#onReady(effect.id, effect.index);
    }
    for (const confirmed of core.reads.confirmed) {
      if (this.#checked.has(confirmed)) continue;
      this.#checked.add(confirmed);
      this.#confirm(this.#find(core.id, confirmed.id, false), confirmed.index);
    }
    if (core.role === "leader") this.#checkLeaderState();
  }

  #add(from: NodeId, id: number): void {
    // A duplicate ReadIndex request covers the same reads as the original, and those reads began
    // before the original arrived.
    const original = from === this.#core.id ? undefined : this.#find(from, id, false);
    const [round, requestId] = [this.#sentRound, this.#sentRequestId];
    const { commitIndexBefore: commitIndex } = this.#step;
    this.#reads.push({ from, id, round, requestId, commitIndex, isConfirmed: false, ...original });
  }

  /** Returns the oldest read with these ids, and prefers one whose `isConfirmed` matches. */
  #find(from: NodeId, id: number, isConfirmed: boolean): Read | undefined {
    const isSame = (read: Read): boolean => read.from === from && read.id === id;
    const preferred = this.#reads.find((read) => isSame(read) && read.isConfirmed === isConfirmed);
    return preferred ?? this.#reads.find(isSame);
  }

  #take(from: NodeId, id: number, isConfirmed: boolean): Read | undefined {
    const read = this.#find(from, id, isConfirmed);
    if (read !== undefined) this.#reads.splice(this.#reads.indexOf(read), 1);
    return read;
  }

  #onMessage(message: Message): void {
    const { from, isFromMember } = this.#step;
    if (message.type === "read-index") this.#add(from, message.requestId);
    else if (message.type === "append-entries") {
      this.#receivedRound = Math.max(this.#receivedRound, message.readRound);
    } else if (message.type === "append-entries-response" && isFromMember) {
      this.#echoedRounds.set(from, Math.max(this.#echoedRounds.get(from) ?? 0, message.readRound));
    }
  }

  #onSend(to: NodeId, message: Message): void {
    if (message.type === "append-entries") {
      this.#sentRound = Math.max(this.#sentRound, message.readRound);
    } else if (message.type === "timeout-now") this.#transferTerm = message.term;
    else if (message.type === "read-index") {
      this.#sentRequestId = Math.max(this.#sentRequestId, message.requestId);
    } else if (message.type === "read-index-response") {
      const read = this.#take(to, message.requestId, false);
      if (message.index > 0) this.#confirm(read, message.index);
    } else if (message.type === "append-entries-response") {
      if (message.readRound <= this.#receivedRound) return;
      this.#fail(
        `echoes read round ${message.readRound}, but the leader of term ${message.term} has sent ` +
          `it only round ${this.#receivedRound}`,
      );
    }
  }

  #onReady(id: number, index: LogIndex): void {
    const { id: nodeId, appliedIndex } = this.#core;
    const read = this.#take(nodeId, id, true);
    if (read?.isConfirmed !== true) this.#confirm(read, index);
    if (index <= appliedIndex) return;
    this.#fail(`releases a read at index ${index}, but has applied only ${appliedIndex}`);
  }

  #confirm(read: Read | undefined, index: LogIndex): void {
    if (read === undefined)
      return this.#fail(`confirms a read at index ${index} that is not pending`);
    read.isConfirmed = true;
    const { roleBefore, message, isFromMember, termBefore } = this.#step;
    if (roleBefore === "leader") return this.#checkLeaderEvidence(read, index);
    const isResponse = message?.type === "read-index-response" && message.term === termBefore;
    if (
      isResponse &&
      isFromMember &&
      message.requestId > read.requestId &&
      index >= message.index
    ) {
      return;
    }
    this.#fail(
      "confirms a read without a response to a ReadIndex request that it sent after the read began",
    );
  }

  #checkLeaderEvidence(read: Read, index: LogIndex): void {
    const { id, term, log, configuration } = this.#core;
    // The requesting follower counts toward the quorum, because it sent its ReadIndex request after
    // its reads began.
    const confirms = (voter: NodeId): boolean =>
      voter === id || voter === read.from || (this.#echoedRounds.get(voter) ?? 0) > read.round;
    const hasQuorum = [this.#step.configurationBefore, configuration].some((voters) =>
      isQuorum(voters, confirms),
    );
    if (!hasQuorum && !this.#host.holdsLease()) {
      this.#host.fail(
        this.#core.options.leaseReads ? "leader lease" : "read quorum",
        `confirms a read of node ${read.from} without a lease, although the peers that have responded ` +
          `to a later request (${formatNodeIds([...this.#echoedRounds.keys()].filter(confirms))}) ` +
          `complete no quorum of (${formatConfiguration(configuration)})`,
      );
    } else if (index < read.commitIndex) {
      this.#fail(
        `confirms a read at index ${index}, but index ${read.commitIndex} was committed before the read began`,
      );
    } else if (log.term(Math.max(index, log.baseIndex)) !== term) {
      this.#fail(
        `confirms a read at index ${index} before it has committed an entry of its term ${term}`,
      );
    }
  }

  #checkLeaderState(): void {
    const { term, peers, reads } = this.#core;
    if (this.#transferTerm === term && !reads.leaseVoid) {
      this.#host.fail("leader lease", `may use its lease again after TimeoutNow in term ${term}`);
    }
    for (const [nodeId, { readRound }] of peers) {
      const echoed = this.#echoedRounds.get(nodeId) ?? 0;
      if (readRound <= echoed) continue;
      this.#host.fail(
        "internal state",
        `has read round ${readRound} for node ${nodeId}, but that member has echoed only ${echoed}`,
      );
    }
    for (const { from, id } of reads.inflight) {
      if (reads.inflightRound > (this.#find(from, id, false)?.round ?? 0)) continue;
      this.#host.fail(
        "internal state",
        `lets round ${reads.inflightRound} confirm a read that arrived after the round was sent`,
      );
    }
  }
}
