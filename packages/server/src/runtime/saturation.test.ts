/** Tests the detection of a saturated event loop, with scripted busy and idle times. */
import { expect, onTestFinished, test, vi } from "vitest";
import { createSaturationCheck } from "./saturation.ts";

test("the verdict follows the latest period of at least 100 ms", () => {
  const total = { active: 0, idle: 0 };
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(performance, "now").mockImplementation(() => total.active + total.idle);
  vi.spyOn(performance, "eventLoopUtilization").mockImplementation((start) => {
    const [active, idle] = [total.active - (start?.active ?? 0), total.idle - (start?.idle ?? 0)];
    return { active, idle, utilization: active / (active + idle) };
  });
  const isSaturated = createSaturationCheck();
  const after = (active: number, idle: number): boolean => {
    total.active += active;
    total.idle += idle;
    return isSaturated();
  };
  expect([after(0, 60_000), after(50, 0), after(25, 25), after(0, 35), after(65, 0)]).toEqual([
    false,
    false,
    true,
    true,
    false,
  ]);
});
