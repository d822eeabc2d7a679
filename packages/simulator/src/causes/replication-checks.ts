/**
 * Checks the evidence for every acknowledgement, commit and membership change (paper, sections 5.3,
 * 5.4.2 and 6), and that the core's picture of its own disk and of its peers is never ahead of the
 * facts.
 */
import type { Effect, LogIndex, Message, NodeId, RaftOptions } from "@raftarium/raft";
import { formatConfiguration } from "../checks/configuration-chain.ts";
import { isQuorum, listIds } from "./core-step.ts";
import type { CoreStep, CoreView } from "./core-step.ts";
import type { NodeMonitor } from "./monitor.ts";

type EffectOf<Kind> = Extract<Effect, { readonly kind: Kind }>;

export class ReplicationChecks {
  readonly #core: CoreView;
  readonly #step: CoreStep;
  readonly #options: RaftOptions;
  readonly #monitor: NodeMonitor;
  /** The highest index that each peer has acknowledged in the current term. */
  readonly #acknowledged = new Map<NodeId, LogIndex>();
  /** The tick of the last message from each peer. */
  readonly #heardTicks = new Map<NodeId, number>();
  /** This leader's last log index at each tick. */
  readonly #lastIndexes: LogIndex[] = [];
  /** The tick of this leader's election or last configuration change. */
  #leadsSinceTick = 0;
  /** The highest index that the leader of the current term has sent to this node. */
  #receivedIndex: LogIndex = 0;
  /** The index of the snapshot of which this node has received a part, or 0. */
  #partialSnapshotIndex: LogIndex = 0;

  constructor(core: CoreView, step: CoreStep, options: RaftOptions, monitor: NodeMonitor) {
    this.#core = core;
    this.#step = step;
    this.#options = options;
    this.#monitor = monitor;
    const { snapshot, entries } = options.recovered;
    if (core.configurationIndex > core.commitIndex) {
      monitor.reach("a node restarts with an uncommitted configuration");
    }
    if (snapshot !== null && entries.length === 0) {
      monitor.reach("a node restarts from a snapshot without later entries");
    }
    this.#checkCommitIsKnown(monitor.run.checker.commitIndex);
  }

  #fail(detail: string): void {
    this.#monitor.fail("rules of Figure 2", detail);
  }

  /**
   * Checks a step's input and the resulting state.
   *
   * @param clusterCommitIndex the highest index that any node had committed before the step.
   */
  onInput(clusterCommitIndex: LogIndex): void {
    const [core, step] = [this.#core, this.#step];
    if (core.term !== step.termBefore) {
      this.#acknowledged.clear();
      this.#receivedIndex = 0;
    }
    if (core.configuration !== step.configurationBefore) this.#forgetReplacedPeers();
    if (step.message !== null) this.#onMessage(step.message);
    if (core.commitIndex > step.commitIndexBefore) {
      const isLeading = step.roleBefore === "leader" && core.term === step.termBefore;
      if (isLeading) this.#checkCommitQuorum();
      else this.#checkCommitIsKnown(clusterCommitIndex);
    }
    if (core.log.durableIndex > step.durableIndexBefore) this.#checkDurableIndex();
    if (step.roleBefore !== "leader" || core.configuration !== step.configurationBefore) {
      this.#leadsSinceTick = step.ticks;
    } else if (step.input.kind === "tick") this.#onLeaderTick();
  }

  /** A copy that replaces a member does not inherit its acknowledgements. */
  #forgetReplacedPeers(): void {
    const { serverIdAt } = this.#monitor;
    const before = this.#step.configurationBefore.addresses;
    for (const nodeId of this.#acknowledged.keys()) {
      const address = this.#core.configuration.addresses[nodeId] ?? "";
      if (address === "" || (before[nodeId] ?? "") === "") continue;
      if (serverIdAt(nodeId, address) === serverIdAt(nodeId, before[nodeId])) continue;
      this.#acknowledged.delete(nodeId);
    }
  }

  #onMessage(message: Message): void {
    const { from, ticks, commitIndexBefore } = this.#step;
    this.#heardTicks.set(from, ticks);
    if (message.term !== this.#core.term) return;
    switch (message.type) {
      case "append-entries": {
        const lastIndex = message.prevLogIndex + message.entries.length;
        this.#receivedIndex = Math.max(this.#receivedIndex, lastIndex);
        if (this.#core.commitIndex <= Math.max(commitIndexBefore, lastIndex)) return;
        return this.#fail(
          `commits index ${this.#core.commitIndex}, but its leader's message ends at index ${lastIndex}`,
        );
      }
      case "append-entries-response":
        return this.#onAcknowledgement(message.success ? message.matchIndex : 0);
      case "install-snapshot-response":
        return this.#onAcknowledgement(message.done ? message.snapshotIndex : 0);
      case "install-snapshot": {
        const { index } = message.snapshot;
        if (index <= commitIndexBefore || !this.#hadEntry(index, message.snapshot.term)) return;
        return this.#monitor.reach("a snapshot arrives for entries that the follower has");
      }
      default:
    }
  }

  /** Returns true if the log had the entry before this step, according to the invariant checker. */
  #hadEntry(index: LogIndex, term: number): boolean {
    const { serverId, run } = this.#monitor;
    return index <= this.#step.lastIndexBefore && run.checker.termInLog(serverId, index) === term;
  }

  #onAcknowledgement(index: LogIndex): void {
    const { from, isFromMember, roleBefore } = this.#step;
    if (roleBefore !== "leader") return;
    let known = this.#acknowledged.get(from) ?? 0;
    if (index > 0 && index < known) this.#monitor.reach("an acknowledgement arrives out of order");
    if (isFromMember && index > known) {
      known = index;
      this.#acknowledged.set(from, index);
      const { commitIndex, configuration, log, term } = this.#core;
      const isOld = index > commitIndex && log.term(index) !== term;
      if (isOld && isQuorum(configuration, (voter) => this.#stores(voter, index))) {
        this.#monitor.reach("a quorum stores an uncommitted entry of an earlier term");
      }
    }
    const matchIndex = this.#core.peers.get(from)?.matchIndex ?? 0;
    if (matchIndex <= known) return;
    this.#fail(
      `sets the matchIndex of node ${from} to ${matchIndex}, but that member has acknowledged only ${known}`,
    );
  }

  /** Returns true if this leader may count the voter as storing the log through `index`. */
  #stores(voter: NodeId, index: LogIndex): boolean {
    const { nodeId, serverId, run } = this.#monitor;
    if (voter === nodeId) return run.checker.durableIndexOf(serverId) >= index;
    return (this.#acknowledged.get(voter) ?? 0) >= index;
  }

  #checkCommitQuorum(): void {
    const { commitIndex, term, log } = this.#core;
    const { configurationBefore: configuration } = this.#step;
    const { nodeId } = this.#monitor;
    const stores = (voter: NodeId): boolean => this.#stores(voter, commitIndex);
    if (log.term(commitIndex) !== term) {
      this.#fail(
        `commits index ${commitIndex} of term ${log.term(commitIndex)} by counting replicas in term ${term}`,
      );
    } else if (!isQuorum(configuration, stores)) {
      const holders = [nodeId, ...this.#acknowledged.keys()].filter(stores);
      this.#monitor.fail(
        "committed is durable",
        `commits index ${commitIndex} with acknowledgements from ${listIds(holders)}, ` +
          `which is no quorum of (${formatConfiguration(configuration)})`,
      );
    }
    if (!stores(nodeId))
      this.#monitor.reach("a leader commits an entry before its own disk has it");
    if (!configuration.voters.includes(nodeId)) {
      this.#monitor.reach("a leader commits entries after removing itself");
    }
  }

  #checkCommitIsKnown(clusterCommitIndex: LogIndex): void {
    const { commitIndex } = this.#core;
    if (commitIndex <= clusterCommitIndex) return;
    this.#fail(
      `takes index ${commitIndex} as committed, but no leader has committed beyond ${clusterCommitIndex}`,
    );
  }

  #checkDurableIndex(): void {
    const { serverId, run } = this.#monitor;
    const [believed, actual] = [this.#core.log.durableIndex, run.checker.durableIndexOf(serverId)];
    if (believed <= actual) return;
    this.#monitor.fail(
      "persist before promise",
      `takes its log as durable through index ${believed}, but storage has confirmed only ${actual}`,
    );
  }

  /** Checks that a leader without contact to a quorum steps down (thesis, section 6.2). */
  #onLeaderTick(): void {
    const [core, step] = [this.#core, this.#step];
    if (core.role !== "leader") {
      return this.#monitor.reach("a leader steps down for lack of a quorum");
    }
    this.#lastIndexes[step.ticks] = step.lastIndexBefore;
    if (core.transfer !== null && core.transfer !== step.transferBefore) {
      this.#checkAutomaticTransfer(core.transfer.targetId);
    } else if (core.transfer === null && step.transferBefore?.sent === true) {
      this.#monitor.reach("a leader aborts a transfer after sending TimeoutNow");
    }
    const { checkQuorum, electionTicksMax } = this.#options;
    const sinceTick = step.ticks - electionTicksMax;
    if (!checkQuorum || this.#leadsSinceTick >= sinceTick) return;
    const isHeard = (voter: NodeId): boolean =>
      voter === this.#monitor.nodeId || (this.#heardTicks.get(voter) ?? 0) >= sinceTick;
    if (isQuorum(core.configuration, isHeard)) return;
    this.#monitor.fail(
      "no time lost",
      `still leads term ${core.term} after ${electionTicksMax} ticks without hearing from a quorum`,
    );
  }

  /** Checks that a leader blocks writes only for a successor that keeps up with the log. */
  #checkAutomaticTransfer(targetId: NodeId): void {
    this.#monitor.reach("a leader transfers leadership of its own accord");
    const { electionTicksMin } = this.#options;
    const sinceTick = this.#step.ticks - electionTicksMin;
    const index = this.#lastIndexes[sinceTick] ?? 0;
    if (sinceTick <= this.#leadsSinceTick || this.#stores(targetId, index)) return;
    this.#monitor.fail(
      "no time lost",
      `transfers leadership to node ${targetId}, which has not acknowledged index ${index} ` +
        `for ${electionTicksMin} ticks`,
    );
  }

  onEffect(effect: Effect): void {
    switch (effect.kind) {
      case "persist":
        return this.#onPersist(effect);
      case "persist-snapshot-chunk":
        return this.#onSnapshotChunk(effect);
      case "proposal-accepted":
        if (this.#core.transfer === null) return;
        return this.#fail(
          `accepts a proposal at index ${effect.index} during a leadership transfer`,
        );
      case "proposal-refused": {
        const { commitIndex, log } = this.#core;
        if (effect.reason !== "overloaded" || commitIndex < log.lastIndex) return;
        const detail = "rejects a proposal as overloaded although its whole log is committed";
        return this.#monitor.fail("no time lost", detail);
      }
      default:
    }
  }

  #onPersist({ entries }: EffectOf<"persist">): void {
    const [core, step, monitor] = [this.#core, this.#step, this.#monitor];
    const firstIndex = entries[0]?.index ?? Infinity;
    if (firstIndex <= step.lastIndexBefore) {
      monitor.reach("a follower truncates its log");
      if (step.durableIndexBefore < step.lastIndexBefore) {
        monitor.reach("a follower truncates entries that are not durable yet");
      }
      if (firstIndex <= step.configurationIndexBefore) {
        monitor.reach("a truncation reverts a membership change");
      }
    }
    if (core.role !== "leader" || core.configurationIndex < firstIndex) return;
    const isJoint = core.configuration.votersOutgoing.length > 0;
    monitor.reach(
      isJoint ? "a leader enters joint consensus" : "a leader starts a membership change",
    );
    if (core.log.term(core.commitIndex) === core.term) return;
    monitor.fail(
      "configuration chain",
      `starts a membership change at index ${core.configurationIndex} ` +
        `before it has committed an entry of its term ${core.term}`,
    );
  }

  #onSnapshotChunk({ snapshot, offset, done }: EffectOf<"persist-snapshot-chunk">): void {
    const monitor = this.#monitor;
    if (offset === 0) {
      monitor.reach("a follower starts to receive a snapshot");
      if (this.#partialSnapshotIndex > 0)
        monitor.reach("a snapshot transfer is replaced by another");
    }
    this.#partialSnapshotIndex = done ? 0 : snapshot.index;
    if (!done) return;
    monitor.reach("a follower installs a snapshot");
    // The checker's copy of the log keeps the entries after the snapshot only if they match it.
    const { lastIndexBefore } = this.#step;
    if (!this.#hadEntry(lastIndexBefore, this.#step.lastTermBefore)) return;
    if (lastIndexBefore <= snapshot.index) return;
    this.#fail(
      `discards its log through index ${lastIndexBefore} for a snapshot that is a prefix of that log ` +
        `and ends at index ${snapshot.index}`,
    );
  }

  onSend(to: NodeId, message: Message): void {
    const core = this.#core;
    const { serverId, run } = this.#monitor;
    switch (message.type) {
      case "append-entries":
        if (message.entries.length > 0) this.#checkBacktracking(to, message.prevLogIndex);
        if (message.leaderCommit <= core.commitIndex) return;
        return this.#fail(
          `announces commit index ${message.leaderCommit}, but has committed only ${core.commitIndex}`,
        );
      case "append-entries-response":
        if (message.success) this.#checkAcknowledgement(to, message.matchIndex);
        return;
      case "install-snapshot-response":
        if (!message.done || message.snapshotIndex <= run.checker.durableIndexOf(serverId)) return;
        return this.#monitor.fail(
          "persist before promise",
          `acknowledges the snapshot at index ${message.snapshotIndex} before it is durable`,
        );
      case "timeout-now": {
        this.#monitor.reach("a leader sends TimeoutNow");
        // A leader that steps down after its removal cannot wait for its successor to catch up.
        if (core.role !== "leader" || this.#stores(to, this.#step.lastIndexBefore)) return;
        const detail = `sends TimeoutNow to node ${to}, which has not acknowledged its whole log`;
        return this.#monitor.fail("no time lost", detail);
      }
      default:
    }
  }

  /** Checks that a leader skips only the entries that a rejection rules out (paper, section 5.3). */
  #checkBacktracking(to: NodeId, prevLogIndex: LogIndex): void {
    const { message, from } = this.#step;
    if (message?.type !== "append-entries-response" || message.success || from !== to) return;
    const skippedIndex = prevLogIndex + 1;
    if (skippedIndex > message.hintIndex || skippedIndex >= message.rejectedIndex) return;
    if (this.#core.log.term(skippedIndex)! > message.hintTerm) return;
    this.#monitor.fail(
      "no time lost",
      `goes back to index ${prevLogIndex} for node ${to}, although its rejection allows a match at index ${skippedIndex}`,
    );
  }

  #checkAcknowledgement(leaderId: NodeId, matchIndex: LogIndex): void {
    if (matchIndex > this.#receivedIndex) {
      return this.#fail(
        `acknowledges index ${matchIndex}, but its leader has sent it nothing beyond ${this.#receivedIndex}`,
      );
    }
    const { checker } = this.#monitor.run;
    if (!checker.isLeading(leaderId, this.#core.term)) return;
    const [own, leaders] = [
      this.#core.log.term(matchIndex),
      checker.termInLog(leaderId, matchIndex),
    ];
    if (own === null || leaders === -1 || own === leaders) return;
    this.#monitor.fail(
      "log matching",
      `acknowledges index ${matchIndex} with an entry of term ${own}, but its leader has term ${leaders} there`,
    );
  }
}
