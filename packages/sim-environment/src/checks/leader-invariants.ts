/**
 * Checks two performance invariants of a leader. First, the leader must not keep rejecting
 * proposals during a leadership transfer to a stalled follower. Second, a follower that has
 * installed a snapshot must not need another one immediately. Violations cause delays but do not
 * affect safety.
 */
import type { Effect, Input, LogIndex, Message, NodeId, Raft, Term } from "@raftarium/raft";
import type { ViolationReporter } from "../base/violation-reporter.ts";

/** Time after which a lagging follower counts as stalled, in maximum election timeouts. */
const STALL_ELECTIONS = 3;

type LeaderEffect = Extract<
  Effect,
  { readonly kind: "persist" | "proposal-refused" | "read-snapshot-chunk" }
>;

interface Peer {
  matchIndex: LogIndex;
  /**
   * The tick since which the follower has been behind and made no progress, or null if it is up to
   * date.
   */
  stuckSinceTick: number | null;
  /** The last snapshot sent to the follower in this term. */
  snapshot: { readonly index: LogIndex; isDone: boolean; savedSince: number; wasSilent: boolean };
}

export class LeaderInvariants {
  readonly #raft: Raft;
  readonly #fail: (detail: string) => void;
  readonly #stallTicks: number;
  #now = 0;
  #term: Term = 0;
  #lastIndex: LogIndex = 0;
  readonly #peers = new Map<NodeId, Peer>();
  /** The server ID of each peer. It differs from the peer's ID only for a copied data directory. */
  readonly #servers = new Map<NodeId, number>();
  #diskFull = false;
  /**
   * The target of the last explicitly requested leadership transfer. Such a transfer is not
   * reported even if its target is stalled.
   */
  #requestedTargetId: NodeId | null = null;

  constructor(raft: Raft, report: ViolationReporter, electionTicksMax: number) {
    this.#raft = raft;
    this.#fail = (detail) => report("no time lost", detail);
    this.#stallTicks = STALL_ELECTIONS * electionTicksMax;
  }

  tick(): void {
    this.#now += 1;
  }

  /**
   * Discards the state of each peer that was replaced by a copy of its data directory, because the
   * copy may lack the snapshot that the peer received.
   */
  serversChanged(serverOf: (peerId: NodeId) => number): void {
    for (const peerId of this.#peers.keys()) {
      const serverId = serverOf(peerId);
      if (serverId !== (this.#servers.get(peerId) ?? peerId)) this.#peers.delete(peerId);
      this.#servers.set(peerId, serverId);
    }
  }

  /** Records the input of a step, after the core has processed it. */
  onInput(input: Input): void {
    switch (input.kind) {
      case "message":
        return this.#onMessage(input.from, input.message);
      case "transfer-leadership":
        // The core ignores some requests, and an earlier transfer then continues.
        if (this.#raft.status().transferTargetId === input.to) this.#requestedTargetId = input.to;
        return;
      case "disk-space":
        this.#diskFull = input.full;
        return;
      case "snapshot-saved":
        // A leader that is short of disk space does not retain entries for followers.
        this.#onSnapshotSaved(input.short === true || this.#diskFull);
        return;
      default:
    }
  }

  /** Records an effect of the Raft core's current step. Must be called after `onInput`. */
  onEffect(effect: LeaderEffect): void {
    switch (effect.kind) {
      case "persist":
        return this.#appended(effect.entries.at(-1)?.index ?? 0);
      case "proposal-refused":
        if (effect.reason === "transferring") this.#onProposalRejected();
        return;
      case "read-snapshot-chunk":
        if (effect.offset === 0) this.#onSnapshotSent(effect.to, effect.snapshotIndex);
    }
  }

  #onMessage(from: NodeId, message: Message): void {
    if (message.type === "append-entries-response") {
      if (message.success) this.#acknowledged(from, message.term, message.matchIndex);
    } else if (message.type === "install-snapshot-response" && message.done) {
      const { snapshot } = this.#peer(from, message.term);
      if (snapshot.index === message.snapshotIndex) snapshot.isDone = true;
    }
  }

  #peer(nodeId: NodeId, term: Term): Peer {
    if (term > this.#term) {
      this.#term = term;
      this.#peers.clear();
    }
    let peer = this.#peers.get(nodeId);
    if (peer === undefined) {
      const snapshot = { index: 0, isDone: false, savedSince: 0, wasSilent: false };
      peer = { matchIndex: 0, stuckSinceTick: this.#now, snapshot };
      this.#peers.set(nodeId, peer);
    }
    return peer;
  }

  #acknowledged(from: NodeId, term: Term, matchIndex: LogIndex): void {
    const peer = this.#peer(from, term);
    if (matchIndex <= peer.matchIndex) return;
    peer.matchIndex = matchIndex;
    peer.stuckSinceTick = matchIndex >= this.#lastIndex ? null : this.#now;
  }

  #appended(lastIndex: LogIndex): void {
    if (lastIndex === 0) return;
    this.#lastIndex = lastIndex;
    for (const peer of this.#peers.values()) peer.stuckSinceTick ??= this.#now;
  }

  #onProposalRejected(): void {
    const { transferTargetId: target, term } = this.#raft.status();
    if (target === null || target === this.#requestedTargetId) return;
    const { stuckSinceTick, matchIndex } = this.#peer(target, term);
    if (stuckSinceTick === null || this.#now - stuckSinceTick < this.#stallTicks) return;
    this.#fail(
      `rejects proposals to transfer leadership to ${target}, which has acknowledged nothing ` +
        `beyond index ${matchIndex} for ${this.#now - stuckSinceTick} ticks`,
    );
  }

  /**
   * Records a local snapshot. The leader may then compact its log, except for entries that an
   * active follower still needs.
   */
  #onSnapshotSaved(short: boolean): void {
    for (const { nodeId, recentlyActive } of this.#raft.status().progress) {
      const snapshot = this.#peers.get(nodeId)?.snapshot;
      if (snapshot === undefined) continue;
      snapshot.savedSince += 1;
      snapshot.wasSilent ||= !recentlyActive || short;
    }
  }

  #onSnapshotSent(to: NodeId, index: LogIndex): void {
    const peer = this.#peer(to, this.#raft.basicStatus().term);
    const { snapshot } = peer;
    if (index === snapshot.index) return;
    peer.snapshot = { index, isDone: false, savedSince: 0, wasSilent: false };
    if (!snapshot.isDone || snapshot.wasSilent || snapshot.savedSince > 1) return;
    this.#fail(
      `sends ${to} the snapshot at index ${index}, although it installed the one at ${snapshot.index} and ` +
        `stayed responsive: the entries between them were compacted too early`,
    );
  }
}
