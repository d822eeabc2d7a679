/** The client's side of sessions (thesis, section 6.3): sequence numbers and their acknowledgment. */
import { knob } from "@raftarium/knobs";
import type { SessionPosition } from "@raftarium/node";

/** Numbers the writes of one session. Several may be in flight, and they may end in any order. */
export class SequenceWindow {
  /** All writes up to this sequence number have ended, so the cluster may discard their results. */
  answeredThrough = 0;
  /** For each later write, whether it has ended. */
  readonly #ended: boolean[] = [];

  /** The number of results that the cluster has to keep for this session. */
  get size(): number {
    return this.#ended.length;
  }

  /** Returns the sequence number of a new write. All of its attempts use the same one. */
  begin(): number {
    return this.answeredThrough + this.#ended.push(false);
  }

  /**
   * Ends a write that completed or was abandoned. Once a later write has acknowledged it, a delayed
   * attempt of it has no effect.
   */
  end(sequence: number): void {
    if (sequence <= this.answeredThrough) return;
    this.#ended[sequence - this.answeredThrough - 1] = true;
    for (; this.#ended[0] === true; this.answeredThrough += 1) this.#ended.shift();
  }
}

/** A write's session and sequence number, and the window that issued the number. */
export interface SessionSlot extends SessionPosition {
  readonly window: SequenceWindow;
}

/** The most sessions that one pool opens, because all clients share the cluster's session limit. */
const SESSIONS_MAX = knob("sessionPool.sessionsMax", 16, [1, 2]);

/**
 * The open sessions of one client. A session caches a limited number of results, so many concurrent
 * writes need several sessions.
 */
export class SessionPool {
  readonly #resultsPerSessionMax: number;
  #sessions: { readonly id: number; readonly window: SequenceWindow }[] = [];

  constructor(resultsPerSessionMax: number) {
    this.#resultsPerSessionMax = resultsPerSessionMax;
  }

  get isEmpty(): boolean {
    return this.#sessions.length === 0;
  }

  get isFull(): boolean {
    return this.#sessions.length >= SESSIONS_MAX.value;
  }

  /** True if `take` would return a slot. */
  get hasRoom(): boolean {
    return this.#sessions.some(({ window }) => window.size < this.#resultsPerSessionMax);
  }

  add(id: number): void {
    this.#sessions.push({ id, window: new SequenceWindow() });
  }

  /** Forgets a session that was evicted or closed. */
  remove({ session }: SessionSlot): void {
    this.#sessions = this.#sessions.filter(({ id }) => id !== session);
  }

  /** Returns null if no session has room for another result. */
  take(): SessionSlot | null {
    for (const { id, window } of this.#sessions) {
      if (window.size >= this.#resultsPerSessionMax) continue;
      const { answeredThrough } = window;
      return { window, session: id, sequence: window.begin(), answeredThrough };
    }
    return null;
  }

  release({ window, sequence }: SessionSlot): void {
    window.end(sequence);
  }
}
