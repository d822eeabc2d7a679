/** Tests which calls count as having waited for a paused node. */
import { setImmediate } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { Backlog } from "./backlog.ts";

/** Returns the backlog of a process that has just been paused for `pauseMs`. */
function backlogAfter(pauseMs: number): Backlog {
  vi.useFakeTimers({ toFake: ["setInterval", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const backlog = new Backlog();
  vi.advanceTimersByTime(60_000);
  expect(backlog.isDraining()).toBe(false);
  const now = vi.spyOn(performance, "now").mockReturnValue(performance.now() + pauseMs);
  onTestFinished(() => now.mockRestore());
  return backlog;
}

test("a short stall leaves no backlog", () => {
  expect(backlogAfter(2000).isDraining()).toBe(false);
});

test("the backlog of a pause lasts until the waiting connections have been accepted", async () => {
  const backlog = backlogAfter(30_000);
  for (let turn = 0; turn < 50; turn += 1) {
    backlog.accepted();
    await setImmediate();
  }
  expect(backlog.isDraining()).toBe(true);
  for (let turn = 0; turn < 50; turn += 1) await setImmediate();
  backlog.accepted();
  expect(backlog.isDraining()).toBe(false);
});
