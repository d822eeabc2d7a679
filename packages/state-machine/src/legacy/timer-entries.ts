/** At cluster version 4, the leader appended the command of each due timer as an entry of its own. */
import type { TimerQueue } from "../timers/timers.ts";
import { fromUtf8 } from "../values/encoding.ts";

/** Returns the key of the earliest timer, or null if the entry was appended for another one. */
export function findFiredKey(
  timers: TimerQueue | null,
  command: Uint8Array,
  timeMs: number,
): string | null {
  const timer = timers?.first;
  if (timer === undefined || timer.atMs > timeMs || timer.command !== fromUtf8(command))
    return null;
  return timer.key;
}
