/**
 * Backpressure from the local disk. A leader commits as soon as its followers form a quorum, so
 * nothing in Raft slows it down when only its own disk lags, and its unwritten entries would grow
 * without bound.
 */
import { knob } from "@raftarium/knobs";
import type { Entry, NodeId, RaftStatus } from "@raftarium/raft";

/** Proposals wait while more than this many bytes of entries are queued for the disk. */
export const BACKLOG_BYTES_MAX = knob("node.backlogBytesMax", 16 * 1024 * 1024, [200, 2000]);
/** The approximate memory that an entry takes in addition to its data. */
const ENTRY_OVERHEAD_BYTES = 64;
/** A full backlog that completes no write for this many election timeouts counts as a hung disk. */
export const HUNG_DISK_ELECTION_TIMEOUTS = knob("node.hungDiskElectionTimeouts", 5, [1, 2]);

export class WriteBacklog {
  #bytes = 0;
  #stuckTicks = 0;

  get isFull(): boolean {
    return this.#bytes > BACKLOG_BYTES_MAX.value;
  }

  /** Counts a write that has started, and returns the size to pass to `remove`. */
  add(entries: readonly Entry[]): number {
    let bytes = 0;
    for (const { data } of entries) bytes += data.length + ENTRY_OVERHEAD_BYTES;
    this.#bytes += bytes;
    return bytes;
  }

  remove(bytes: number): void {
    this.#bytes -= bytes;
    this.#stuckTicks = 0;
  }

  /**
   * Counts the ticks during which the backlog is full. Returns true each time
   * `HUNG_DISK_ELECTION_TIMEOUTS` election timeouts pass without a completed write.
   */
  tick(count: number, electionTicks: number): boolean {
    this.#stuckTicks += count;
    if (this.#stuckTicks < HUNG_DISK_ELECTION_TIMEOUTS.value * electionTicks) return false;
    this.#stuckTicks = 0;
    return true;
  }
}

/**
 * Returns the other voter with the longest log, or null if there is none or this node is not the
 * leader.
 */
export function mostCaughtUpVoter({ progress, configuration }: RaftStatus): NodeId | null {
  const voters = progress.filter(({ nodeId }) => configuration.voters.includes(nodeId));
  return voters.toSorted((a, b) => b.matchIndex - a.matchIndex)[0]?.nodeId ?? null;
}
