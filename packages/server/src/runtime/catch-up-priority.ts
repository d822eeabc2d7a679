/**
 * Lowers a restarted node's CPU priority while it catches up, so that other nodes on the same host
 * keep serving. The node still gets all idle CPU time, so a quorum that depends on it is not
 * delayed. This applies only on Linux, and only if the process is allowed to raise its priority
 * again.
 */
import { readdirSync, readFileSync } from "node:fs";
import { constants, getPriority, setPriority } from "node:os";
import type { Envelope, Message, RaftStatus } from "@raftarium/node";

/**
 * The CPU priority is restored after this time even if the node has not caught up, because other
 * processes may keep the CPU busy forever.
 */
const LOW_PRIORITY_MS_MAX = 10_000;
const POLL_INTERVAL_MS = 50;
/**
 * A node that lags by at most this many entries has caught up: under load, some are always in
 * flight.
 */
const LAG_ENTRIES_MAX = 1000;
/** A node counts as caught up after this many polls without new entries or snapshot chunks. */
const QUIET_POLLS = 10;
/** The bit of CAP_SYS_NICE in the mask of effective capabilities. See capabilities(7). */
const CAP_SYS_NICE = 1n << 23n;

type CatchUpStatus = Pick<RaftStatus, "role" | "appliedIndex">;

export interface CatchUpPriority {
  /** Call this for every received message, to track the leader's commit index. */
  onMessage(envelope: Pick<Envelope, "message">): void;
  /**
   * Starts polling `status`. The priority is restored when the node has caught up or becomes a
   * candidate, and at the latest ten seconds after it was lowered.
   */
  restoreWhenCaughtUp(status: () => CatchUpStatus): void;
}

/**
 * Lowers this process's CPU priority. Returns null, without a change, if the priority could not be
 * raised again.
 */
export function lowerPriorityForCatchUp(): CatchUpPriority | null {
  if (process.platform !== "linux" || !mayRaise()) return null;
  const normal = getPriority();
  setPriorities(constants.priority.PRIORITY_LOW);
  const since = performance.now();
  const tracker = new CatchUpTracker();
  let statusNow: (() => CatchUpStatus) | null = null;
  // Start the timer that limits the time at low priority now, because on a busy host even replaying
  // the WAL may exceed that limit.
  const timer = setInterval(() => {
    const late = performance.now() - since > LOW_PRIORITY_MS_MAX;
    if (!late && (statusNow === null || !tracker.hasCaughtUp(statusNow()))) return;
    clearInterval(timer);
    setPriorities(normal);
  }, POLL_INTERVAL_MS);
  timer.unref();
  return {
    onMessage: ({ message }) => tracker.onMessage(message),
    restoreWhenCaughtUp: (status) => void (statusNow = status),
  };
}

/** Estimates from the leader's messages whether a node has caught up. */
export class CatchUpTracker {
  /**
   * The leader's commit index, or 0 if unknown. As in etcd, the leader caps the commit index in
   * each message at that message's last entry, so the value is exact only if the message also
   * carries uncommitted entries.
   */
  #leaderCommit = 0;
  /**
   * The number of polls since the last entries or snapshot chunk arrived. Null until a leader is
   * known.
   */
  #quietPolls: number | null = null;

  onMessage(message: Message): void {
    if (message.type === "install-snapshot") this.#quietPolls = 0;
    if (message.type !== "append-entries") return;
    this.#quietPolls ??= 0;
    if (message.entries.length === 0) return;
    this.#quietPolls = 0;
    const { leaderCommit } = message;
    if (leaderCommit < message.prevLogIndex + message.entries.length) {
      this.#leaderCommit = leaderCommit;
    }
  }

  /** Returns true if the node has caught up. Call this once per poll. */
  hasCaughtUp({ role, appliedIndex }: CatchUpStatus): boolean {
    if (role !== "follower" && role !== "learner") return true;
    if (this.#quietPolls !== null && (this.#quietPolls += 1) > QUIET_POLLS) return true;
    return this.#leaderCommit > 0 && appliedIndex + LAG_ENTRIES_MAX >= this.#leaderCommit;
  }
}

function mayRaise(): boolean {
  const mask = /^CapEff:\s*([0-9a-f]+)$/m.exec(readFileSync("/proc/self/status", "utf8"))?.[1];
  return mask !== undefined && (BigInt(`0x${mask}`) & CAP_SYS_NICE) !== 0n;
}

/**
 * Sets the priority of every thread. Linux keeps one per thread, and V8's and libuv's threads
 * already exist.
 */
function setPriorities(priority: number): void {
  for (const thread of readdirSync("/proc/self/task")) {
    try {
      setPriority(Number(thread), priority);
    } catch {
      // Ignore the error: the thread has exited in the meantime.
    }
  }
}
