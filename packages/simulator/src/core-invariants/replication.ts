/**
 * Checks that every matchIndex is durable on its follower, and that each commit is backed by a
 * quorum of matchIndex values. A leader may record only what a follower has acknowledged. A
 * follower may acknowledge only entries that its leader has sent and that are on its disk.
 */
import type { Effect, LogIndex, Message, NodeId } from "@raftarium/raft";
import { formatConfiguration } from "@raftarium/sim-environment/checks/configuration-chain";
import { isQuorum, formatNodeIds } from "./core-step.ts";
import type { CoreHost, CoreStep, CoreView } from "./core-step.ts";

export class ReplicationInvariants {
  readonly #core: CoreView;
  readonly #step: CoreStep;
  readonly #host: CoreHost;
  /** The highest index that each member has acknowledged in the current term. */
  readonly #acknowledged = new Map<NodeId, LogIndex>();
  /** The highest index that the leader of the current term has sent to this node. */
  #receivedIndex: LogIndex = 0;
  /** The number of bytes of each snapshot that this node has written in the current term. */
  readonly #snapshotBytes = new Map<LogIndex, number>();
  /** The last chunk written, after which a leader of a later term may continue the same transfer. */
  #lastChunk: { firstTerm: number; index: LogIndex; end: number } | null = null;

  constructor(core: CoreView, step: CoreStep, host: CoreHost) {
    this.#core = core;
    this.#step = step;
    this.#host = host;
  }

  #fail(detail: string): void {
    this.#host.fail("rules of Figure 2", detail);
  }

  check(effects: readonly Effect[]): void {
    const [core, step] = [this.#core, this.#step];
    if (core.term !== step.termBefore) {
      this.#acknowledged.clear();
      this.#receivedIndex = 0;
      this.#snapshotBytes.clear();
    }
    if (core.configuration !== step.configurationBefore) this.#checkReplacedPeers();
    if (step.message?.term === core.term) this.#onMessage(step.message);
    if (core.role === "leader") this.#checkMatchIndexes();
    const isLeading = step.roleBefore === "leader" && core.term === step.termBefore;
    if (isLeading && core.commitIndex > step.commitIndexBefore) this.#checkCommit();
    if (core.log.durableIndex > step.durableIndexBefore) this.#checkDurableIndex();
    const firstTerm =
      step.message?.type === "install-snapshot" ? step.message.firstTerm : undefined;
    const last = this.#lastChunk;
    if (last !== null && last.firstTerm === firstTerm && !this.#snapshotBytes.has(last.index))
      this.#snapshotBytes.set(last.index, last.end);
    for (const effect of effects) {
      if (effect.kind === "send") this.#onSend(effect.message);
      else if (effect.kind === "persist-snapshot-chunk") {
        const { snapshot, offset, data } = effect;
        const bytes = Math.max(offset + data.length, this.#snapshotBytes.get(snapshot.index) ?? 0);
        this.#snapshotBytes.set(snapshot.index, bytes);
        this.#lastChunk = {
          firstTerm: firstTerm ?? core.term,
          index: snapshot.index,
          end: offset + data.length,
        };
      }
    }
  }

  /**
   * Checks that a copied data directory that replaces a member inherits neither the member's
   * acknowledgments nor its place among the outgoing voters.
   */
  #checkReplacedPeers(): void {
    const [before, after] = [this.#step.configurationBefore, this.#core.configuration];
    const isOwnEntry = this.#step.roleBefore === "leader" && this.#core.role === "leader";
    for (const nodeId of [...before.voters, ...before.learners]) {
      if (!this.#host.isReplaced(nodeId, before, after)) continue;
      this.#acknowledged.delete(nodeId);
      if (!isOwnEntry || !before.voters.includes(nodeId)) continue;
      if (after.votersOutgoing.length > 0 && !after.votersOutgoing.includes(nodeId)) continue;
      this.#host.fail(
        "configuration chain",
        `lets a copy of voter ${nodeId} count in its place without a majority of the other voters`,
      );
    }
  }

  #onMessage(message: Message): void {
    const { from, isFromMember, commitIndexBefore } = this.#step;
    if (message.type === "append-entries") {
      const lastIndex = message.prevLogIndex + message.entries.length;
      this.#receivedIndex = Math.max(this.#receivedIndex, lastIndex);
      const { commitIndex } = this.#core;
      if (commitIndex <= Math.max(commitIndexBefore, lastIndex)) return;
      this.#fail(
        `commits index ${commitIndex}, but its leader's message ends at index ${lastIndex}`,
      );
    } else if (isFromMember && acknowledgedIndexOf(message) > (this.#acknowledged.get(from) ?? 0)) {
      this.#acknowledged.set(from, acknowledgedIndexOf(message));
    }
  }

  #checkMatchIndexes(): void {
    for (const [nodeId, { matchIndex }] of this.#core.peers) {
      const known = this.#acknowledged.get(nodeId) ?? 0;
      if (matchIndex <= known) continue;
      this.#host.fail(
        "internal state",
        `has matchIndex ${matchIndex} for node ${nodeId}, but that member has acknowledged only ${known}`,
      );
    }
  }

  #checkCommit(): void {
    const { id, commitIndex, term, log } = this.#core;
    const { configurationBefore: configuration } = this.#step;
    const stores = (voter: NodeId): boolean =>
      commitIndex <=
      (voter === id ? this.#host.durableIndex() : (this.#acknowledged.get(voter) ?? 0));
    if (log.term(commitIndex) !== term) {
      this.#fail(
        `commits index ${commitIndex} of term ${log.term(commitIndex)} by counting replicas in term ${term}`,
      );
    } else if (!isQuorum(configuration, stores)) {
      const holders = [id, ...this.#acknowledged.keys()].filter(stores);
      this.#host.fail(
        "committed is durable",
        `commits index ${commitIndex} with acknowledgments from ${formatNodeIds(holders)}, ` +
          `which is no quorum of (${formatConfiguration(configuration)})`,
      );
    }
  }

  #checkDurableIndex(): void {
    const [believed, actual] = [this.#core.log.durableIndex, this.#host.durableIndex()];
    if (believed <= actual) return;
    this.#host.fail(
      "persist before promise",
      `takes its log as durable through index ${believed}, but storage has confirmed only ${actual}`,
    );
  }

  #onSend(message: Message): void {
    const { commitIndex } = this.#core;
    if (message.type === "append-entries" && message.leaderCommit > commitIndex) {
      this.#fail(
        `announces commit index ${message.leaderCommit}, but has committed only ${commitIndex}`,
      );
    } else if (message.type === "install-snapshot-response") {
      const { snapshotIndex, nextOffset } = message;
      if (nextOffset <= (this.#snapshotBytes.get(snapshotIndex) ?? 0)) return;
      this.#fail(
        `acknowledges ${nextOffset} bytes of the snapshot at index ${snapshotIndex} without writing them`,
      );
    } else if (message.type === "append-entries-response") {
      const index = acknowledgedIndexOf(message);
      if (index <= this.#receivedIndex) return;
      this.#fail(
        `acknowledges index ${index}, but its leader has sent it nothing beyond ${this.#receivedIndex}`,
      );
    }
  }
}

/** Returns the index through which a message's sender states that it stores the log, or 0. */
export function acknowledgedIndexOf(message: Message): LogIndex {
  if (message.type === "append-entries-response") return message.success ? message.matchIndex : 0;
  return message.type === "install-snapshot-response" && message.done ? message.snapshotIndex : 0;
}
