/** Tests the date and the alarms of a playground's state machine. */
import { expect, test, vi } from "vitest";
import { createClusterClock } from "./cluster-clock.ts";

const DATE_MS = 1_800_000_000_000;

/** Starts a node whose stored log ends at `lastIndex`. The real date is constant. */
function start(lastIndex: number) {
  const [status, state] = [{ appliedIndex: 0, lastIndex }, { timeMs: 0 }];
  const listeners = new Set<() => void>();
  let clusterMs = 0;
  let onApplied = (): void => {};
  const node = { status: () => status, follow: (listener: () => void) => (onApplied = listener) };
  const clock = createClusterClock({ node, replica: { state } } as never, {
    loop: { wallMs: () => DATE_MS } as never,
    clusterMs: () => clusterMs,
    onTimeAdvance(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  });
  return {
    clock,
    apply: (timeMs: number): void => {
      [status.appliedIndex, state.timeMs] = [status.appliedIndex + 1, timeMs];
      onApplied();
    },
    pass: (ms: number): void => {
      clusterMs += ms;
      for (const listener of listeners) listener();
    },
  };
}

test("a node with an empty log starts at the real date, and advances by cluster time", () => {
  const { clock, pass } = start(0);
  pass(70);
  expect([clock.nowMs(), clock.wallMs()]).toEqual([70, DATE_MS + 70]);
});

test("a restarted node reports no date until it has replayed the log's, and continues from it", () => {
  const { clock, apply, pass } = start(2);
  apply(0);
  expect(clock.wallMs()).toBe(0);
  apply(5000);
  pass(70);
  expect(clock.wallMs()).toBe(5070);
  apply(5010);
  expect(clock.wallMs()).toBe(5070);
});

test("a restarted node whose log has no time starts at the real date", () => {
  const { clock, apply } = start(1);
  apply(0);
  expect(clock.wallMs()).toBe(DATE_MS);
});

test("an alarm fires once, when its cluster time has passed", () => {
  const { clock, pass } = start(0);
  const task = vi.fn<() => void>();
  clock.after(100, task);
  pass(99);
  expect(task).not.toHaveBeenCalled();
  pass(1);
  pass(1);
  expect(task).toHaveBeenCalledOnce();
});
