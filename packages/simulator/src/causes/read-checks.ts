/**
 * Checks the quorum behind every linearizable read (thesis, section 6.4). A leader may confirm a
 * read only if a quorum sent it messages of its term after the read began, or if it holds a lease.
 * A follower may serve a read only with the response to a request that it sent after the read began.
 */
import type { Configuration, Effect, LogIndex, Message, NodeId } from "@raftarium/raft";
import type { RaftOptions } from "@raftarium/raft";
import { formatConfiguration } from "../checks/configuration-chain.ts";
import { areVotersChanging, isQuorum, listIds } from "./core-step.ts";
import type { CoreStep, CoreView } from "./core-step.ts";
import type { NodeMonitor } from "./monitor.ts";

interface Read {
  readonly id: number;
  /** The node whose client reads: this node, or a follower that sent a ReadIndex request. */
  readonly from: NodeId;
  /** The time at which a local read arrived, or at which a follower sent its request. */
  readonly sinceUs: number;
  /** The lowest index that the read may reflect. */
  readonly indexMin: LogIndex;
  /** The term in which this node was the leader when the read arrived, or 0. */
  readonly leaderTerm: number;
  evidence: "quorum" | "lease" | "leader's response" | null;
}

export class ReadChecks {
  readonly #core: CoreView;
  readonly #step: CoreStep;
  readonly #options: RaftOptions;
  readonly #monitor: NodeMonitor;
  #pending: Read[] = [];
  /** The time at which each peer sent its latest message of the current term. */
  readonly #heardUs = new Map<NodeId, number>();
  /** The moment at which this leader first sent each read round. Kept only for lease reads. */
  readonly #rounds = new Map<number, { readonly tick: number; readonly atUs: number }>();
  /** The tick at which this leader sent the latest round that each peer has acknowledged. */
  readonly #grantedTicks = new Map<NodeId, number>();
  /** The start of the latest lease that a quorum of an earlier configuration granted. */
  #inheritedLeaseTick = -Infinity;
  #hasSentTimeoutNow = false;
  /** The time at which this follower sent each of its ReadIndex requests. */
  readonly #requestUs = new Map<number, number>();
  #lastRequestId = 0;

  constructor(core: CoreView, step: CoreStep, options: RaftOptions, monitor: NodeMonitor) {
    this.#core = core;
    this.#step = step;
    this.#options = options;
    this.#monitor = monitor;
  }

  onInput(): void {
    const [core, step] = [this.#core, this.#step];
    if (core.term !== step.termBefore) this.#enterTerm();
    if (step.message !== null) this.#onMessage(step.message);
    else if (step.input.kind === "read") {
      const { nodeId, run } = this.#monitor;
      this.#add(step.input.id, nodeId, run.timeline.nowUs(), run.checker.commitIndex);
    }
    if (step.roleBefore !== "leader" || core.term !== step.termBefore) return;
    if (core.configuration !== step.configurationBefore) {
      this.#inheritedLeaseTick = this.#leaseTickOf(step.configurationBefore);
    }
    for (const read of this.#pending) {
      if (read.leaderTerm === core.term) read.evidence ??= this.#evidenceFor(read);
    }
  }

  #enterTerm(): void {
    this.#heardUs.clear();
    this.#rounds.clear();
    this.#grantedTicks.clear();
    this.#inheritedLeaseTick = -Infinity;
    this.#hasSentTimeoutNow = false;
    this.#pending = this.#pending.filter(({ from }) => from === this.#monitor.nodeId);
  }

  #add(id: number, from: NodeId, sinceUs: number, indexMin: LogIndex): void {
    const { term, commitIndex, log } = this.#core;
    const leaderTerm = this.#step.roleBefore === "leader" ? term : 0;
    // Both copies of a duplicated request stand for the same reads, which began before the first.
    const original = this.#pending.find((read) => read.from === from && read.id === id);
    this.#pending.push({
      id,
      from,
      sinceUs,
      indexMin: original?.indexMin ?? indexMin,
      leaderTerm,
      evidence: null,
    });
    if (leaderTerm === 0) return;
    const monitor = this.#monitor;
    const { checker } = monitor.run;
    if (checker.committedTerm(checker.commitIndex) > term) {
      monitor.reach("a read is pending at a deposed leader");
    }
    if (log.term(commitIndex) !== term)
      monitor.reach("a read waits for a new leader's first commit");
    else if (this.#options.leaseReads && !this.#holdsLease()) {
      monitor.reach("a read arrives after the leader lease has ended");
    }
  }

  #onMessage(message: Message): void {
    const { from, sentAtUs, isFromMember, commitIndexBefore } = this.#step;
    if (message.term !== this.#core.term) return;
    if (message.type === "read-index")
      this.#add(message.requestId, from, sentAtUs, commitIndexBefore);
    if (!isFromMember) return;
    if (message.type === "read-index-response") {
      if (message.index > 0) this.#onResponse(message.requestId);
    } else if (this.#step.roleBefore === "leader") {
      this.#heardUs.set(from, Math.max(sentAtUs, this.#heardUs.get(from) ?? 0));
      if (message.type !== "append-entries-response") return;
      const round = this.#rounds.get(message.readRound);
      if (round === undefined || round.atUs > sentAtUs) return;
      this.#grantedTicks.set(from, Math.max(round.tick, this.#grantedTicks.get(from) ?? 0));
    }
  }

  #onResponse(requestId: number): void {
    if (requestId !== this.#lastRequestId) {
      this.#monitor.reach("a ReadIndex response arrives after a newer request");
    }
    const requestUs = this.#requestUs.get(requestId) ?? -1;
    for (const read of this.#pending) {
      if (read.sinceUs <= requestUs) read.evidence ??= "leader's response";
    }
  }

  #confirms(voter: NodeId, { sinceUs }: Read): boolean {
    return voter === this.#monitor.nodeId || (this.#heardUs.get(voter) ?? -1) >= sinceUs;
  }

  #evidenceFor(read: Read): Read["evidence"] {
    const confirms = (voter: NodeId): boolean => this.#confirms(voter, read);
    const [before, now] = [this.#step.configurationBefore, this.#core.configuration];
    if (isQuorum(before, confirms) || (now !== before && isQuorum(now, confirms))) return "quorum";
    return this.#holdsLease() ? "lease" : null;
  }

  /** One tick is subtracted from the lease, because the voters' clocks tick at other moments. */
  #holdsLease(): boolean {
    const { leaseReads, electionTicksMin } = this.#options;
    if (!leaseReads || this.#hasSentTimeoutNow) return false;
    return this.#step.ticks - this.#leaseTickOf(this.#core.configuration) < electionTicksMin - 1;
  }

  /** Returns the tick at which this leader sent the latest round that a quorum has acknowledged. */
  #leaseTickOf(configuration: Configuration): number {
    // The only voter grants itself the lease, and keeps it when other voters are added.
    if (isQuorum(configuration, (voter) => voter === this.#monitor.nodeId)) return this.#step.ticks;
    let leaseTick = this.#inheritedLeaseTick;
    for (const tick of this.#grantedTicks.values()) {
      if (tick <= leaseTick) continue;
      const hasGranted = (voter: NodeId): boolean =>
        voter === this.#monitor.nodeId || (this.#grantedTicks.get(voter) ?? -1) >= tick;
      if (isQuorum(configuration, hasGranted)) leaseTick = tick;
    }
    return leaseTick;
  }

  onEffect(effect: Effect): void {
    const { nodeId } = this.#monitor;
    if (effect.kind === "read-refused") this.#take(nodeId, effect.id);
    if (effect.kind !== "read-ready") return;
    const { appliedIndex, role } = this.#core;
    this.#checkServed(this.#take(nodeId, effect.id), effect.index);
    if (role === "learner") this.#monitor.reach("a read is served by a learner");
    if (effect.index <= appliedIndex) return;
    const detail = `releases a read at index ${effect.index}, but has applied only ${appliedIndex}`;
    this.#monitor.fail("read quorum", detail);
  }

  onSend(to: NodeId, message: Message): void {
    const { timeline } = this.#monitor.run;
    switch (message.type) {
      case "append-entries":
        if (!this.#options.leaseReads || this.#rounds.has(message.readRound)) return;
        this.#rounds.set(message.readRound, { tick: this.#step.ticks, atUs: timeline.nowUs() });
        return;
      case "timeout-now":
        this.#hasSentTimeoutNow = true;
        return;
      case "read-index":
        return this.#onRequest(message.requestId);
      case "read-index-response": {
        const read = this.#take(to, message.requestId);
        if (message.index > 0) this.#checkServed(read, message.index);
        return;
      }
      default:
    }
  }

  #onRequest(requestId: number): void {
    const { serverId, run } = this.#monitor;
    this.#lastRequestId = requestId;
    this.#requestUs.set(requestId, run.timeline.nowUs());
    const used = run.readIndexIds.get(serverId) ?? new Set();
    if (used.has(requestId)) {
      this.#monitor.fail(
        "read quorum",
        `reuses ${requestId} as the ID of a ReadIndex request, so an old response could confirm new reads`,
      );
    }
    run.readIndexIds.set(serverId, used.add(requestId));
  }

  #take(from: NodeId, id: number): Read | undefined {
    const at = this.#pending.findIndex((read) => read.from === from && read.id === id);
    return at < 0 ? undefined : this.#pending.splice(at, 1)[0];
  }

  #checkServed(read: Read | undefined, index: LogIndex): void {
    const monitor = this.#monitor;
    if (read === undefined) {
      return monitor.fail("read quorum", `confirms a read at index ${index} that is not pending`);
    }
    const { evidence, leaderTerm, indexMin } = read;
    if (evidence === null) this.#reportMissingEvidence(read);
    else if (index < indexMin) {
      monitor.fail(
        "read quorum",
        `confirms a read at index ${index}, but index ${indexMin} was committed before the read began`,
      );
    } else if (leaderTerm > 0 && monitor.run.checker.committedTerm(index) !== leaderTerm) {
      monitor.fail(
        "read quorum",
        `confirms a read at index ${index} before it has committed an entry of its term ${leaderTerm}`,
      );
    }
    if (evidence === "lease") monitor.reach("a read is served from a leader lease");
    if (areVotersChanging(this.#core)) monitor.reach("a read is served while the voters change");
  }

  #reportMissingEvidence(read: Read): void {
    if (read.leaderTerm === 0) {
      return this.#monitor.fail(
        "read quorum",
        "serves a read without a response to a ReadIndex request that it sent after the read began",
      );
    }
    const { configuration } = this.#core;
    const { leaseReads } = this.#options;
    const heard = [...this.#heardUs.keys()].filter((voter) => this.#confirms(voter, read));
    const reason = this.#hasSentTimeoutNow ? "TimeoutNow ended its lease" : "its lease has ended";
    this.#monitor.fail(
      leaseReads ? "leader lease" : "read quorum",
      `confirms a read of node ${read.from}, although ${leaseReads ? `${reason} and ` : ""}` +
        `the peers that it has heard from since the read began (${listIds(heard)}) ` +
        `complete no quorum of (${formatConfiguration(configuration)})`,
    );
  }
}
