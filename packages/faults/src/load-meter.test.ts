/** Tests the figures of generated load. */
import { expect, test } from "vitest";
import { createLoadMeter } from "./load-meter.ts";

test("a steady load has the same figures at every reading, from its first response on", () => {
  const meter = createLoadMeter(10, 0);
  for (let nowUs = 170_000; nowUs < 3_000_000; nowUs += 10_000) {
    if (nowUs % 100_000 === 70_000) meter.answered(nowUs - 70_000, nowUs);
    expect(meter.read(nowUs, 0.05)).toMatchObject({
      answeredPerSecond: 10,
      clusterLatencyMs: 70,
      latencyMs: 1400,
    });
  }
});

test("the rate falls during an outage, and a burst afterward is averaged over a second", () => {
  const meter = createLoadMeter(100, 0);
  for (let nowUs = 10_000; nowUs <= 2_000_000; nowUs += 10_000) meter.answered(nowUs, nowUs);
  expect(meter.read(2_750_000, 1).answeredPerSecond).toBe(25);
  expect(meter.read(3_000_000, 1).answeredPerSecond).toBe(0);
  meter.failed(200, 4_000_000);
  expect(meter.read(4_000_000, 1)).toMatchObject({ answeredPerSecond: 0, failedPerSecond: 200 });
});
