/** An admission queue whose clock and event loop turns a test controls. */
import { AdmissionQueue, TURN_MS_MAX } from "../admission/admission-queue.ts";

export function createManualQueue() {
  let nowMs = 0;
  const forNextTurn: (() => void)[] = [];
  const queue = new AdmissionQueue({
    nowMs: () => nowMs,
    soon: (task) => void forNextTurn.push(task),
    afterCallbacks: (task) => queueMicrotask(task),
  });
  return {
    queue,
    /** Advances the clock, by default to the end of the turn's budget. */
    spend: (durationMs = TURN_MS_MAX): void => void (nowMs += durationMs),
    /** Starts the next turn, and resolves once its tasks have run. */
    nextTurn: async (): Promise<void> => {
      for (const task of forNextTurn.splice(0)) task();
      await new Promise(setImmediate);
    },
  };
}
