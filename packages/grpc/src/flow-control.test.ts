/** Tests the window for requests on links of different rates. */
import { PassThrough } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { growRequestWindow, requestWindowBytes } from "./flow-control.ts";

test.each([
  [1, 64],
  [20, 896],
  [100, 7168],
  [1000, 7168],
])("an upload at %i Mbit/s may have %i KiB in flight", (megabits, kibibytes) => {
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const state = { effectiveLocalWindowSize: 0 };
  const setLocalWindowSize = (bytes: number) => (state.effectiveLocalWindowSize = bytes);
  const session = { setLocalWindowSize, state } as never;
  const connection = new PassThrough();
  growRequestWindow(session, connection);
  for (let ms = 0; ms < 3000; ms += 1) {
    connection.emit("data", { length: 125 * megabits });
    vi.advanceTimersByTime(1);
  }
  expect(requestWindowBytes(session, 1) / 1024).toBeCloseTo(kibibytes);
});
