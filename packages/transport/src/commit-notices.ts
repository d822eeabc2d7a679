/**
 * Appends to one peer that only say what is committed now. Each waits a turn, so that the clients whose
 * writes were committed are answered first. Where writes follow one another closely it waits for the next
 * append, which says the same: that spares both nodes a message and its answer. To Raft it is then lost,
 * as any message may be.
 */
import type { Envelope } from "@raftarium/node";

/** The longest that a follower, and whoever watches there, learns of a commit later for it. */
export const HELD_MS_MAX = 2;

export interface CommitNoticePorts {
  send(envelope: Envelope): void;
  /** Whoever has seen a message leave must see it arrive. */
  isObserved(): boolean;
}

export class CommitNotices {
  readonly #ports: CommitNoticePorts;
  #held: Envelope | null = null;
  #timer: NodeJS.Timeout | undefined;
  #turn: NodeJS.Immediate | undefined;
  /** Of the last append. */
  #term = 0;
  #leaderCommit = 0;
  #readRound = 0;
  #noticedAtUs = -Infinity;
  /** The last entries came so soon after a notice that they could have taken its place. */
  #entriesFollow = false;

  constructor(ports: CommitNoticePorts) {
    this.#ports = ports;
  }

  /** Takes every message to the peer, and keeps their order. */
  send(envelope: Envelope): void {
    const { message, sentAtUs } = envelope;
    if (message.type !== "append-entries") return this.#sendNow(envelope);
    const { term, leaderCommit, readRound, entries } = message;
    const isSameTerm = term === this.#term;
    const mayOmit = !this.#ports.isObserved();
    if (mayOmit && isSameTerm && leaderCommit >= this.#leaderCommit) this.#held = null;
    // Not a heartbeat: its answer shows that the peer lives, however slow its disk is. Nor a round that
    // reads wait for.
    const isNews = isSameTerm && leaderCommit > this.#leaderCommit && readRound === this.#readRound;
    this.#term = term;
    this.#leaderCommit = leaderCommit;
    this.#readRound = readRound;
    if (entries.length > 0) this.#entriesFollow = sentAtUs - this.#noticedAtUs < HELD_MS_MAX * 1000;
    if (entries.length > 0 || !isNews) return this.#sendNow(envelope);
    if (this.#held !== null) this.release();
    this.#held = envelope;
    this.#noticedAtUs = sentAtUs;
    // One that takes another's place leaves when that would have.
    if (this.#timer !== undefined || this.#turn !== undefined) return;
    if (mayOmit && this.#entriesFollow) this.#timer = setTimeout(this.release, HELD_MS_MAX);
    else this.#turn = setImmediate(this.release);
  }

  /** What waits leaves now. */
  readonly release = (): void => {
    clearTimeout(this.#timer);
    clearImmediate(this.#turn);
    this.#timer = undefined;
    this.#turn = undefined;
    const held = this.#held;
    this.#held = null;
    if (held !== null) this.#ports.send(held);
  };

  #sendNow(envelope: Envelope): void {
    this.release();
    this.#ports.send(envelope);
  }
}
