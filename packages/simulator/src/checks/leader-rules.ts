/**
 * What a leader owes to those who wait: it refuses no proposals for the sake of a node that does not
 * get on, and who is sent a snapshot needs no other at once. Breaking it costs only time.
 */
import type { Effect, Input, LogIndex, Message, NodeId, Raft, Term } from "@raftarium/raft";
import type { NodeReport } from "../base/node-report.ts";

/** In longest election timeouts: so long who lacks entries may acknowledge nothing. */
const PATIENCE = 3;

type LeaderEffect = Extract<
  Effect,
  { readonly kind: "persist" | "proposal-refused" | "read-snapshot-chunk" }
>;

interface Peer {
  matchIndex: LogIndex;
  /** Since when it lacks entries and has acknowledged nothing new; null: it lacks none. */
  stuckSinceTick: number | null;
  /** The snapshot that it was sent last in this term. */
  snapshot: { readonly index: LogIndex; isDone: boolean; savedSince: number; wasSilent: boolean };
}

export class LeaderRules {
  readonly #raft: Raft;
  readonly #fail: (what: string) => void;
  readonly #patienceTicks: number;
  #now = 0;
  #term: Term = 0;
  #lastIndex: LogIndex = 0;
  readonly #peers = new Map<NodeId, Peer>();
  #diskFull = false;
  /** Somebody asked for this transfer: then it is theirs to wait. */
  #askedFor: NodeId | null = null;

  constructor(raft: Raft, report: NodeReport, electionTicksMax: number) {
    this.#raft = raft;
    this.#fail = (what) => report("no time lost", what);
    this.#patienceTicks = PATIENCE * electionTicksMax;
  }

  tick(): void {
    this.#now += 1;
  }

  /** After a step: what went in. */
  took(input: Input): void {
    switch (input.kind) {
      case "message":
        return this.#heard(input.from, input.message);
      case "transfer-leadership":
        this.#askedFor = input.to;
        return;
      case "disk-space":
        this.#diskFull = input.full;
        return;
      case "snapshot-saved":
        // For want of space nothing is kept for others.
        this.#saved(input.short === true || this.#diskFull);
        return;
      default:
    }
  }

  /** Then each effect that came of it, if it is of one of these kinds. */
  gave(effect: LeaderEffect): void {
    switch (effect.kind) {
      case "persist":
        return this.#appended(effect.entries.at(-1)?.index ?? 0);
      case "proposal-refused":
        if (effect.reason === "transferring") this.#refused();
        return;
      case "read-snapshot-chunk":
        if (effect.offset === 0) this.#sends(effect.to, effect.snapshotIndex);
    }
  }

  #heard(from: NodeId, message: Message): void {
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

  #refused(): void {
    const { transferTargetId: target, term } = this.#raft.status();
    if (target === null || target === this.#askedFor) return;
    const { stuckSinceTick, matchIndex } = this.#peer(target, term);
    if (stuckSinceTick === null || this.#now - stuckSinceTick < this.#patienceTicks) return;
    this.#fail(
      `refuses proposals to hand over to ${target}, which has acknowledged nothing ` +
        `beyond index ${matchIndex} for ${this.#now - stuckSinceTick} ticks`,
    );
  }

  /** A snapshot of its own: what is before it may go, but not what somebody is waiting for. */
  #saved(short: boolean): void {
    for (const { nodeId, recentlyActive } of this.#raft.status().progress) {
      const snapshot = this.#peers.get(nodeId)?.snapshot;
      if (snapshot === undefined) continue;
      snapshot.savedSince += 1;
      snapshot.wasSilent ||= !recentlyActive || short;
    }
  }

  #sends(to: NodeId, index: LogIndex): void {
    const peer = this.#peer(to, this.#raft.basicStatus().term);
    const { snapshot } = peer;
    if (index === snapshot.index) return;
    peer.snapshot = { index, isDone: false, savedSince: 0, wasSilent: false };
    if (!snapshot.isDone || snapshot.wasSilent || snapshot.savedSince > 1) return;
    this.#fail(
      `sends ${to} the snapshot of ${index}, though it has the one of ${snapshot.index}, and ` +
        `answered all the while: the entries between them are gone too soon`,
    );
  }
}
