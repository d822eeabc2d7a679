/** Detects a local node whose process runs but does not respond, as in an endless loop. */
import type { ProcessView } from "@raftarium/supervisor";

const CHECK_INTERVAL_MS = 1000;
/** Counting checks instead of time keeps a stall of the playground from being blamed on a node. */
const MISSED_CHECKS_MAX = 5;
/** On a busy host, a process takes longer to respond for the first time. */
const FIRST_MISSED_CHECKS_MAX = 15;
const CAUSE = "its process is running, but may be in an endless loop";

/**
 * Reports such a node as "silent", and as "running" once it responds. Returns a function that stops.
 *
 * @param ping resolves once the node has responded, which it also does while time is frozen.
 */
export function monitorResponsiveness(
  processes: () => readonly ProcessView[],
  ping: (nodeId: number) => Promise<unknown> | undefined,
  report: (process: ProcessView) => void,
): () => void {
  // A pause or a restart replaces the view, and so restarts the count.
  const missedCounts = new WeakMap<ProcessView, number>();
  const responded = new WeakSet<ProcessView>();

  async function check(process: ProcessView): Promise<void> {
    const missed = (missedCounts.get(process) ?? -1) + 1;
    const missedMax = responded.has(process) ? MISSED_CHECKS_MAX : FIRST_MISSED_CHECKS_MAX;
    missedCounts.set(process, missed);
    if (missed === missedMax) report({ ...process, health: "silent", cause: CAUSE });
    if (missed > 0) return;
    await ping(process.nodeId);
    const wasSilent = missedCounts.get(process)! >= missedMax;
    responded.add(process);
    missedCounts.delete(process);
    if (wasSilent && processes().includes(process)) report(process);
  }

  const timer = setInterval(() => {
    for (const process of processes()) if (process.health === "running") void check(process);
  }, CHECK_INTERVAL_MS).unref();
  return () => clearInterval(timer);
}
