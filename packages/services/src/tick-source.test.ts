/** Tests when TickSource sleeps and how it reports ticks. */
import { expect, onTestFinished, test, vi } from "vitest";
import { TickSource } from "./tick-source.ts";
import { NODE_LOOP } from "@raftarium/system/event-loop";

test.each([
  [1, 10_000],
  [0.05, 200_000],
  [0.3, 33_333],
  [0.7 * 1.1, 12_987],
])("at speed %d, a tick lasts a whole number of microseconds: %d", (speed, expected) => {
  const counts: number[] = [];
  const ticks = new TickSource({
    loop: NODE_LOOP,
    tickMs: 10,
    onTick() {},
    onElapsed() {},
    ticksUntilDue: () => 1,
    onTickUs: (tickUs) => counts.push(tickUs),
  });
  ticks.set(speed, false);
  ticks.stop();
  expect(counts).toEqual([expected]);
});

test("catchUp does not report the tick at which a timer is due", async () => {
  const events: string[] = [];
  let due = 20;
  const ticks = new TickSource({
    loop: NODE_LOOP,
    tickMs: 10,
    onTick: (count) => events.push(`woke after ${count}`),
    onElapsed(count) {
      events.push(`caught up ${count}`);
      due -= count;
    },
    ticksUntilDue: () => due,
    onTickUs() {},
  });
  onTestFinished(() => ticks.stop());
  ticks.set(1, false);
  // The event loop stalls during the sleep, and then a message arrives.
  for (const begin = performance.now(); performance.now() - begin < 205;);
  ticks.catchUp();
  due = 20;
  ticks.reconsider();
  expect(events).toEqual(["caught up 19"]);
  await expect.poll(() => events.length).toBe(2);
  expect(Number(events[1]?.split(" ").at(-1))).toBeLessThanOrEqual(3);
});

test("the tick source sleeps until a timer is due, and reports every tick exactly once", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const reports: string[] = [];
  let due = 3;
  const ticks = new TickSource({
    loop: NODE_LOOP,
    tickMs: 10,
    onTick: (count) => reports.push(`woke after ${count}`),
    onElapsed: (count) => reports.push(`caught up ${count}`),
    ticksUntilDue: () => due,
    onTickUs() {},
  });
  ticks.set(1, false);
  vi.advanceTimersByTime(29);
  expect(reports).toEqual([]);
  due = 1000;
  vi.advanceTimersByTime(1);
  vi.advanceTimersByTime(25);
  ticks.catchUp();
  ticks.catchUp();
  // Simulate an event that sets an earlier timer.
  due = 4;
  ticks.reconsider();
  vi.advanceTimersByTime(36);
  expect(reports).toEqual(["woke after 3", "caught up 2", "woke after 4"]);
  expect(ticks.passedMs).toBe(90);
  // In slow motion, one tick lasts longer than the longest sleep.
  ticks.set(0.02, false);
  vi.advanceTimersByTime(1000);
  expect(reports.slice(3)).toEqual(["woke after 1", "woke after 1"]);
  ticks.stop();
});

/** Starts a source whose timer is due after 50 ms. The test moves the clock and fires the timer. */
function startBlockedSource() {
  const [clock, reports, timers] = [{ ms: 0 }, [] as string[], [] as (() => void)[]];
  const ticks = new TickSource({
    loop: {
      ...NODE_LOOP,
      nowMs: () => clock.ms,
      after(_delayMs, task) {
        timers.push(task);
        return () => {};
      },
      soon: (task) => task(),
    },
    tickMs: 10,
    onTick: (count) => reports.push(`woke after ${count}`),
    onElapsed() {},
    onOverdue: (count) => reports.push(`${count} overdue`),
    onTimeLost: (count) => reports.push(`${count} lost`),
    ticksUntilDue: () => 5,
    onTickUs() {},
  });
  ticks.set(1, false);
  return { ticks, clock, reports, fire: timers[0]! };
}

test.each([
  [49, [], []],
  [51, ["1 overdue"], ["woke after 1"]],
  [79, ["3 overdue"], ["woke after 3"]],
  [81, ["3 overdue", "1 lost"], ["1 lost", "woke after 3"]],
])("at %d ms, an input is preceded by %j, and the timer reports %j", (ms, atInput, atTimer) => {
  const { ticks, clock, reports, fire } = startBlockedSource();
  clock.ms = ms;
  ticks.catchUp();
  expect(reports.splice(0)).toEqual(atInput);
  fire();
  ticks.catchUp();
  expect(reports).toEqual(atTimer);
});

test("a change of speed reports the overdue time that it discards", () => {
  const { ticks, clock, reports } = startBlockedSource();
  clock.ms = 65;
  ticks.set(0.5, false);
  expect(reports).toEqual(["2 overdue", "2 lost"]);
});
