/**
 * Delays and coalesces commit notices: AppendEntries messages that only advance a peer's commit
 * index. Each notice waits one event loop turn, so that clients receive their responses first.
 * Under frequent writes it waits for the next append, which carries the same commit index and
 * replaces it. That saves a message and its reply, and is safe because Raft tolerates message loss.
 */
import type { Envelope } from "@raftarium/node";

/**
 * The longest that a commit notice is held, and so the longest added delay for watches on a
 * follower.
 */
export const NOTICE_DELAY_MS_MAX = 2;

export interface CommitNoticePorts {
  send(envelope: Envelope): void;
  /**
   * Returns true while an observer is attached. No commit notice may be dropped then, because the
   * observer has already seen it as sent.
   */
  isObserved(): boolean;
}

export class CommitNotices {
  readonly #ports: CommitNoticePorts;
  #held: Envelope | null = null;
  #timer: NodeJS.Timeout | undefined;
  #immediate: NodeJS.Immediate | undefined;
  /** The term, commit index and read round of the last AppendEntries request. */
  #term = 0;
  #leaderCommit = 0;
  #readRound = 0;
  #noticedAtUs = -Infinity;
  /**
   * True if the last append with entries came soon enough after a commit notice that it could have
   * replaced the notice.
   */
  #entriesFollow = false;

  constructor(ports: CommitNoticePorts) {
    this.#ports = ports;
  }

  /**
   * Sends or holds a message. All messages to the peer must pass through here to preserve their
   * order.
   */
  send(envelope: Envelope): void {
    const { message, sentAtUs } = envelope;
    if (message.type !== "append-entries") return this.#sendNow(envelope);
    const { term, leaderCommit, readRound, entries } = message;
    const isSameTerm = term === this.#term;
    const mayOmit = !this.#ports.isObserved();
    if (mayOmit && isSameTerm && leaderCommit >= this.#leaderCommit) this.#held = null;
    // Never delay a heartbeat, because its reply shows that the peer is alive even if its disk is
    // slow. Never delay a new read round either, because reads are waiting for it.
    const advancesCommit =
      isSameTerm && leaderCommit > this.#leaderCommit && readRound === this.#readRound;
    this.#term = term;
    this.#leaderCommit = leaderCommit;
    this.#readRound = readRound;
    if (entries.length > 0)
      this.#entriesFollow = sentAtUs - this.#noticedAtUs < NOTICE_DELAY_MS_MAX * 1000;
    if (entries.length > 0 || !advancesCommit) return this.#sendNow(envelope);
    if (this.#held !== null) this.release();
    this.#held = envelope;
    this.#noticedAtUs = sentAtUs;
    // A commit notice that replaces a held one keeps the held notice's deadline.
    if (this.#timer !== undefined || this.#immediate !== undefined) return;
    if (mayOmit && this.#entriesFollow) this.#timer = setTimeout(this.release, NOTICE_DELAY_MS_MAX);
    else this.#immediate = setImmediate(this.release);
  }

  /** Immediately sends the commit notice that is being held back, if there is one. */
  readonly release = (): void => {
    clearTimeout(this.#timer);
    clearImmediate(this.#immediate);
    this.#timer = undefined;
    this.#immediate = undefined;
    const held = this.#held;
    this.#held = null;
    if (held !== null) this.#ports.send(held);
  };

  #sendNow(envelope: Envelope): void {
    this.release();
    this.#ports.send(envelope);
  }
}
