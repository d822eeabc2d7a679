/** Captures uncaught errors, which would terminate a real node. */
import { onTestFinished } from "vitest";

/**
 * Collects uncaught exceptions and unhandled rejections, in place of the test runner's handlers,
 * until the test finishes.
 */
export function collectUncaught(): readonly unknown[] {
  const errors: unknown[] = [];
  const collect = (error: unknown): void => void errors.push(error);
  const events = ["uncaughtException", "unhandledRejection"] as const;
  const before = events.map((event) => [event, process.listeners(event as "exit")] as const);
  for (const event of events) process.removeAllListeners(event).on(event, collect);
  onTestFinished(() => {
    for (const [event, listeners] of before) {
      process.removeAllListeners(event);
      for (const listener of listeners) process.on(event as "exit", listener);
    }
  });
  return errors;
}
