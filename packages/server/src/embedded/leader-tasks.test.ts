/** Tests the warning of a leader task that outlives its signal. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { LeaderTasks } from "./leader-tasks.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Starts a task that ignores its signal, and leads for an hour. */
async function leadWithTask() {
  const log = { warn: vi.fn(), error: vi.fn() };
  const tasks = new LeaderTasks({ catchUp: () => Promise.resolve(true), log });
  const endRuns: (() => void)[] = [];
  tasks.add(function sendMail() {
    return new Promise<void>((resolve) => endRuns.push(resolve));
  });
  tasks.changeLeadership(true);
  await vi.advanceTimersByTimeAsync(3_600_000);
  return { tasks, endRuns, warn: log.warn };
}

test("a run that ends within 5 seconds of its abort causes no warning", async () => {
  const { tasks, endRuns, warn } = await leadWithTask();
  tasks.changeLeadership(false);
  await vi.advanceTimersByTimeAsync(4999);
  endRuns[0]!();
  await vi.advanceTimersByTimeAsync(3_600_000);
  expect(warn).not.toHaveBeenCalled();
});

test("a run that outlives its signal is reported once, and again in each term that it blocks", async () => {
  const { tasks, endRuns, warn } = await leadWithTask();
  tasks.changeLeadership(false);
  await vi.advanceTimersByTimeAsync(5000);
  expect(warn.mock.calls).toEqual([
    [{ warning: "RAFTARIUM_STUCK_TASK" }, expect.stringContaining("leader task sendMail")],
  ]);
  await vi.advanceTimersByTimeAsync(3_600_000);
  tasks.changeLeadership(true);
  expect(warn).toHaveBeenCalledTimes(2);

  endRuns[0]!();
  await vi.advanceTimersByTimeAsync(0);
  expect(endRuns).toHaveLength(2);
  tasks.changeLeadership(true);
  expect(warn).toHaveBeenCalledTimes(2);
});
