/** Tests how long a node keeps the settings of a controller or a playground that falls silent. */
import { NO_HOST_FAULTS } from "@raftarium/observer";
import { expect, onTestFinished, test, vi } from "vitest";
import { NodeControls, type NodeSettings } from "./controls.ts";

const SLOW: NodeSettings = {
  ...NO_HOST_FAULTS,
  speed: 0.5,
  frozen: false,
  links: [],
  timing: null,
};
const ignore = (): void => undefined;

/** Returns the controls of a node in slow motion, and the mock that sets its speed and freezes it. */
function startInSlowMotion(playground: boolean) {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setInterval", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const setTicks = vi.fn();
  const controls = new NodeControls({
    config: { features: { leaseReads: false } },
    toRaftTimes: ignore,
    playground,
    ticks: { set: setTicks },
    gate: { configure: ignore },
    disk: { set: ignore },
    hub: { refresh: ignore },
    log: { info: ignore, warn: ignore },
  } as never);
  controls.configure(SLOW);
  return { controls, setTicks };
}

test("an attached controller's settings expire 10 seconds after it last sent them", () => {
  const { controls, setTicks } = startInSlowMotion(false);
  vi.advanceTimersByTime(9999);
  controls.configure(SLOW);
  vi.advanceTimersByTime(9999);
  expect(setTicks).toHaveBeenLastCalledWith(0.5, false, 1);
  vi.advanceTimersByTime(1);
  expect(setTicks).toHaveBeenLastCalledWith(1, false, 1);
});

test("a playground's settings do not expire", () => {
  const { setTicks } = startInSlowMotion(true);
  vi.advanceTimersByTime(60_000);
  expect(setTicks).toHaveBeenCalledExactlyOnceWith(0.5, false, 1);
});

test("a node that was suspended stays frozen for 2 seconds if the playground sends no settings", () => {
  const { controls, setTicks } = startInSlowMotion(true);
  const clock = vi.spyOn(performance, "now").mockReturnValue(performance.now() + 1000);
  controls.checkStall();
  clock.mockRestore();
  vi.advanceTimersByTime(1999);
  expect(setTicks).toHaveBeenLastCalledWith(0.5, true, 1);
  vi.advanceTimersByTime(1);
  expect(setTicks).toHaveBeenLastCalledWith(0.5, false, 1);
});
