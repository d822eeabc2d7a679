/**
 * Keeps a leader while one of its messages crosses a slow link. At 20 Mbit/s, an entry of 1 MiB
 * delays the heartbeats behind it for longer than the default election timeout. Its arriving bytes
 * show that the leader is alive, so the receiver passes heartbeats to its own node meanwhile, whose
 * responses keep the leader from stepping down.
 *
 * Such a heartbeat repeats only the term of the leader's last message. It matches every log, commits
 * nothing and confirms no read, like a delayed heartbeat for a peer that needs a snapshot.
 */
import type { Envelope } from "@raftarium/node";

const INTERVAL_MS = 50;
/** A leader whose link carries less than this in an election timeout is still replaced. */
const PROGRESS_BYTES_MIN = 64 * 1024;

export class ImpliedHeartbeats {
  /** The stream's last message, if a leader sent it to replicate its log. */
  #last: Envelope | null = null;
  #bytes = 0;
  #sinceMs = 0;

  /** Records a complete frame, with its message if it has one. */
  onFrame(envelope: Envelope | null): void {
    // During a snapshot, prevLogIndex is 0. A response would make the leader resend a slow chunk.
    const isAppend =
      envelope?.message.type === "append-entries" && envelope.message.prevLogIndex > 0;
    this.#last = isAppend ? envelope : null;
    this.#bytes = 0;
  }

  /** Records received bytes, and returns a heartbeat if one is due. */
  onBytes(count: number, nowMs: number): Envelope | null {
    if (this.#last === null) return null;
    if (this.#bytes === 0) this.#sinceMs = nowMs;
    this.#bytes += count;
    if (this.#bytes < PROGRESS_BYTES_MIN || nowMs - this.#sinceMs < INTERVAL_MS) return null;
    this.#bytes = 0;
    const { term } = this.#last.message;
    const empty = { prevLogIndex: 0, prevLogTerm: 0, entries: [], leaderCommit: 0, readRound: 0 };
    return { ...this.#last, message: { type: "append-entries", term, ...empty } };
  }
}
