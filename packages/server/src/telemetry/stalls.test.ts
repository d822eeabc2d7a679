/** Tests the window of the stall gauges. */
import { expect, onTestFinished, test, vi } from "vitest";
import { STALL_WINDOW_MS, StallMonitor } from "./stalls.ts";

test("every reader sees a stall until it leaves the window", () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  let nowMs = 0;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  const monitor = new StallMonitor();
  onTestFinished(() => {
    monitor.stop();
    clock.mockRestore();
    vi.useRealTimers();
  });
  const readAfter = (delayMs: number, windowMs = STALL_WINDOW_MS): number => {
    nowMs += delayMs;
    return Math.round(monitor.longest(windowMs).seconds);
  };
  expect([readAfter(5000), readAfter(0), readAfter(2000)]).toEqual([5, 5, 5]);
  expect(readAfter(0, 1000)).toBe(2);
  for (let second = 0; second < 58; second += 1) readAfter(1000);
  expect([readAfter(1000), readAfter(1000), readAfter(1000)]).toEqual([2, 2, 1]);
});
