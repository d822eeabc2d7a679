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

test("the figures name the limit on writes in flight for a second after it skipped one", () => {
  const meter = createLoadMeter(5000, 0);
  expect(meter.admit(50, 206, 0)).toBe(50);
  expect(meter.read(0, 1).inFlightLimit).toBeUndefined();
  expect(meter.admit(50, 250, 0)).toBe(6);
  expect(meter.read(900_000, 1).inFlightLimit).toBe(256);
  expect(meter.read(1_100_000, 1).inFlightLimit).toBeUndefined();
});

test("a rejected command counts neither as answered nor as failed", () => {
  const meter = createLoadMeter(10, 0);
  for (let at = 1; at <= 10; at += 1) meter.rejected(`Error: ${at}`, at * 100_000);
  expect(meter.read(1_050_000, 1)).toMatchObject({
    answeredPerSecond: 0,
    failedPerSecond: 0,
    rejected: { perSecond: 10, lastError: "Error: 10" },
  });
});
