/**
 * Tracks how long the node has had no leader, to end streams opened with etcd's `hasleader` header.
 */
import type { NodeId } from "@raftarium/raft";

export class LeaderlessTimer {
  #durationMs = 0;

  /**
   * Updates the timer. Returns true if there has been no leader for a whole request timeout.
   *
   * @param elapsedMs the time since the last call
   */
  update(leaderId: NodeId | null, elapsedMs: number, requestTimeoutMs: number): boolean {
    this.#durationMs = leaderId === null ? this.#durationMs + elapsedMs : 0;
    return leaderId === null && this.#durationMs >= requestTimeoutMs;
  }
}
