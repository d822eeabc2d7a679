/** Tests of the cooperative scheduler's time budget, fairness and cancellation. */
import { beforeEach, expect, test, vi } from "vitest";
import type { Steps } from "@raftarium/node";
import { CooperativeScheduler } from "./cooperative-scheduler.ts";

/** Creates a task with `count` steps, each of which advances the fake clock by `stepMs`. */
function steps(count: number, stepMs: number, onStep: () => void): Steps<number> {
  return (function* () {
    for (let step = 1; ; step += 1) {
      nowMs += stepMs;
      onStep();
      if (step === count) return count;
      yield;
    }
  })();
}

let nowMs = 0;

beforeEach(() => {
  nowMs = 0;
});

const PORTS = { nowMs: () => nowMs, soon: (task: () => void) => void setImmediate(task) };
const turn = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));
const never = (): boolean => false;

test("many tasks share one time budget per turn, and all make progress", async () => {
  const scheduler = new CooperativeScheduler(PORTS);
  const stepsRun = Array.from({ length: 50 }, () => 0);
  const done = vi.fn();
  stepsRun.forEach((_, task) => {
    scheduler.run(
      steps(10, 1, () => (stepsRun[task]! += 1)),
      never,
      done,
    );
  });
  let longestMs = nowMs;
  for (let count = 0; done.mock.calls.length < 50; count += 1) {
    expect(count).toBeLessThan(1000);
    const beforeMs = nowMs;
    await turn();
    longestMs = Math.max(longestMs, nowMs - beforeMs);
    // Round-robin scheduling keeps all tasks within two steps of each other.
    if (count > 20 && done.mock.calls.length === 0) {
      expect(Math.max(...stepsRun) - Math.min(...stepsRun)).toBeLessThanOrEqual(2);
    }
  }
  expect(longestMs).toBeLessThanOrEqual(8);
  expect(stepsRun.every((count) => count === 10)).toBe(true);
});

test("a one-step task completes synchronously, and a canceled task runs no further steps", async () => {
  const scheduler = new CooperativeScheduler(PORTS);
  const short = vi.fn();
  scheduler.run(steps(1, 1, vi.fn()), never, short);
  expect(short).toHaveBeenCalledWith(1);
  const step = vi.fn();
  const onDone = vi.fn();
  let isCanceled = false;
  scheduler.run(steps(1000, 1, step), () => isCanceled, onDone);
  await turn();
  isCanceled = true;
  const stepsRun = step.mock.calls.length;
  await turn();
  await turn();
  expect(step).toHaveBeenCalledTimes(stepsRun);
  expect(onDone.mock.calls).toEqual([[null]]);
});

test("functions run at once until the turn's time is used up, and the rest in later turns", async () => {
  const scheduler = new CooperativeScheduler(PORTS);
  const task = vi.fn(() => void (nowMs += 2));
  for (let count = 0; count < 5; count += 1) scheduler.nowOrLater(task);
  expect(task).toHaveBeenCalledTimes(2);
  await turn();
  expect(task).toHaveBeenCalledTimes(4);
});
