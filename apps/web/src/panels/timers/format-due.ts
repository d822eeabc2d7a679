/** Says when a pending timer fires. */
import { formatDuration } from "@raftarium/bytes";
import type { ClusterView, PendingTimerView } from "@raftarium/observer";

const [MINUTE_MS, HOUR_MS, DAY_MS] = [60_000, 3_600_000, 86_400_000];
/** Programs say "never" with a huge time. */
const NEVER_MS = 36_525 * DAY_MS;

function formatDelay(ms: number): string {
  if (ms > NEVER_MS) return "over 100 years";
  if (ms >= 2 * DAY_MS) return `${Math.round(ms / DAY_MS)} days`;
  if (ms >= 2 * HOUR_MS) return `${(ms / HOUR_MS).toFixed(1)} h`;
  return ms >= 2 * MINUTE_MS ? `${Math.round(ms / MINUTE_MS)} min` : formatDuration(ms);
}

/** @param timeMs the leader's time, which is unknown without a leader and in earlier releases */
export function formatDue(
  { dueMs, setMs, attempts, isJob }: PendingTimerView,
  timeMs: number | undefined,
  { speed, frozen }: Pick<ClusterView, "speed" | "frozen">,
): string {
  if (isJob === true) {
    // Only the leader's process knows whether a handler runs, and whether it holds the job back.
    if (attempts === 0) return "a job: pending";
    const delayMs = dueMs - (timeMs ?? dueMs);
    const delay = delayMs > 0 ? `, no retry for ${formatDelay(delayMs)}` : "";
    return `a job: pending after attempt ${attempts}${delay}`;
  }
  const after = attempts === 0 ? "after it was set" : `after attempt ${attempts}`;
  if (timeMs === undefined) {
    if (setMs === 0) return `at timeMs ${dueMs}`;
    return dueMs <= setMs ? "at once" : `${formatDelay(dueMs - setMs)} ${after}`;
  }
  const leftMs = dueMs - timeMs;
  const slowed =
    speed === 1 || leftMs > NEVER_MS ? "" : ` (${formatDelay(leftMs / speed)} at this speed)`;
  const due = leftMs <= 0 ? "now" : `in ${formatDelay(leftMs)}${frozen ? " (frozen)" : slowed}`;
  return attempts === 0 ? due : `${due}, ${after}`;
}
