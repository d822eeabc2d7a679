/**
 * Shares the event loop between the process's feeds and job handlers and everything else. Consumers and
 * handlers that never wait for I/O would otherwise block the heartbeats.
 */
import { setImmediate } from "node:timers/promises";

/**
 * Within these bounds, the callers get as much time in a turn as has passed since their last one. Reading a
 * record costs less than committing it, so a fast consumer keeps up with a busy node.
 */
const SHARE_MS = { min: 5, max: 20 };

const waiting: (() => void)[] = [];
let endMs = 0;
let isRunning = false;

export const hasTimeLeft = (): boolean => performance.now() <= endMs;

/** Resolves on a fresh stack, after the callers that asked earlier, and while the turn has time left. */
export function takeTurn(): Promise<void> {
  if (!isRunning) void runTurns();
  return new Promise((resolve) => waiting.push(resolve));
}

async function runTurns(): Promise<void> {
  isRunning = true;
  do {
    await setImmediate();
    const nowMs = performance.now();
    endMs = nowMs + Math.min(Math.max(nowMs - endMs, SHARE_MS.min), SHARE_MS.max);
    while (waiting.length > 0 && hasTimeLeft()) {
      waiting.shift()!();
      // The microtasks run first, so the time of this caller counts before the next one resumes.
      await new Promise((resolve) => process.nextTick(resolve));
    }
  } while (waiting.length > 0);
  isRunning = false;
}
