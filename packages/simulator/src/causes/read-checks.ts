/**
 * Checks the parts of linearizable reads that need a clock or span restarts: a leader's
 * lease (thesis, section 6.4.1), and the uniqueness of ReadIndex request ids across restarts.
 */
import type { Configuration, Effect, Message, NodeId, RaftOptions } from "@raftarium/raft";
import type { NodeCauseMonitor } from "@raftarium/sim-environment/checks/monitor";
import { areVotersChanging, isQuorum } from "../core-invariants/core-step.ts";
import type { CoreStep, CoreView } from "../core-invariants/core-step.ts";

export class ReadChecks {
  readonly #core: CoreView;
  readonly #step: CoreStep;
  readonly #options: RaftOptions;
  readonly #monitor: NodeCauseMonitor;
  /** The moment at which this leader first sent each read round. Kept only for lease reads. */
  readonly #rounds = new Map<number, { readonly tick: number; readonly atUs: number }>();
  /** The tick at which this leader sent the latest round that each peer has acknowledged. */
  readonly #grantedTicks = new Map<NodeId, number>();
  /** The start of the latest lease that a quorum of an earlier configuration granted. */
  #inheritedLeaseTick = -Infinity;
  #hasSentTimeoutNow = false;
  #lastRequestId = 0;

  constructor(core: CoreView, step: CoreStep, options: RaftOptions, monitor: NodeCauseMonitor) {
    this.#core = core;
    this.#step = step;
    this.#options = options;
    this.#monitor = monitor;
  }

  onInput(): void {
    const [core, step] = [this.#core, this.#step];
    if (core.term !== step.termBefore) this.#enterTerm();
    // A pause of an election timeout ends the lease, whether or not the core is told about it.
    if (this.#monitor.pausedTicks >= this.#options.electionTicksMin) this.#endLease();
    this.#monitor.pausedTicks = 0;
    if (step.message !== null) this.#onMessage(step.message);
    else if (step.input.kind === "read") this.#onRead();
    if (step.roleBefore !== "leader" || core.term !== step.termBefore) return;
    if (core.configuration !== step.configurationBefore) {
      this.#inheritedLeaseTick = this.#leaseTickOf(step.configurationBefore);
    }
  }

  #enterTerm(): void {
    this.#endLease();
    this.#hasSentTimeoutNow = false;
  }

  #endLease(): void {
    this.#rounds.clear();
    this.#grantedTicks.clear();
    this.#inheritedLeaseTick = -Infinity;
  }

  #onRead(): void {
    if (this.#step.roleBefore !== "leader") return;
    const { term, commitIndex, log } = this.#core;
    const monitor = this.#monitor;
    const { checker } = monitor.run;
    if (checker.committedTerm(checker.commitIndex) > term) {
      monitor.reach("a read is pending at a deposed leader");
    }
    if (log.term(commitIndex) !== term)
      monitor.reach("a read waits for a new leader's first commit");
    else if (this.#options.leaseReads && !this.holdsLease()) {
      monitor.reach("a read arrives after the leader lease has ended");
    }
  }

  #onMessage(message: Message): void {
    const { from, sentAtUs, isFromMember, roleBefore } = this.#step;
    if (message.term !== this.#core.term) return;
    if (message.type === "read-index") this.#onRead();
    if (!isFromMember) return;
    if (message.type === "read-index-response") {
      if (message.index === 0 || message.requestId === this.#lastRequestId) return;
      this.#monitor.reach("a ReadIndex response arrives after a newer request");
    } else if (roleBefore === "leader" && message.type === "append-entries-response") {
      const round = this.#rounds.get(message.readRound);
      if (round === undefined || round.atUs > sentAtUs) return;
      this.#grantedTicks.set(from, Math.max(round.tick, this.#grantedTicks.get(from) ?? 0));
    }
  }

  /**
   * Returns true if this leader's lease is valid. The lease is shortened by one tick, because the
   * voters' clocks do not tick at the same moments as the leader's.
   */
  holdsLease(): boolean {
    const { leaseReads, electionTicksMin } = this.#options;
    if (!leaseReads || this.#hasSentTimeoutNow) return false;
    return this.#step.ticks - this.#leaseTickOf(this.#core.configuration) < electionTicksMin - 1;
  }

  /** Returns the tick at which this leader sent the latest round that a quorum has acknowledged. */
  #leaseTickOf(configuration: Configuration): number {
    // A sole voter grants itself the lease, and keeps that lease when other voters are added.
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
    if (effect.kind !== "read-ready") return;
    this.#onServed();
    if (this.#core.role === "learner") this.#monitor.reach("a read is served by a learner");
  }

  onSend(message: Message): void {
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
      case "read-index-response":
        if (message.index > 0) this.#onServed();
        return;
      default:
    }
  }

  #onRequest(requestId: number): void {
    const { serverId, run } = this.#monitor;
    this.#lastRequestId = requestId;
    const used = run.readIndexIds.get(serverId) ?? new Set();
    if (used.has(requestId)) {
      this.#monitor.fail(
        "read quorum",
        `reuses ${requestId} as the ID of a ReadIndex request, so an old response could confirm new reads`,
      );
    }
    run.readIndexIds.set(serverId, used.add(requestId));
  }

  #onServed(): void {
    if (areVotersChanging(this.#core))
      this.#monitor.reach("a read is served while the voters change");
  }
}
