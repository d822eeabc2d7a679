/** Tests SilenceDetector and the adaptive SilenceLimit. */
import { expect, test } from "vitest";
import { SILENT_CHECKS_MIN, SilenceLimit, SilenceDetector } from "./silence-detector.ts";

test("any received byte resets the count of silent liveness checks, and a stream that is busy or was just pinged is not pinged", () => {
  const stream = { receivedBytes: 0, pings: 0, ping: () => void (stream.pings += 1) };
  const silence = new SilenceDetector(stream);
  const check = (receivedBytes: number): string => {
    stream.receivedBytes = receivedBytes;
    stream.pings = 0;
    silence.check();
    return `${silence.silentChecks}${stream.pings > 0 ? " pinged" : ""}`;
  };
  expect([0, 0, 17, 17, 17, 17, 17, 17].map(check)).toEqual(
    // After the ping is acknowledged, the stream idles for three liveness checks, is pinged again,
    // and does not respond.
    ["1 pinged", "2 pinged", "0", "0", "0", "0 pinged", "1 pinged", "2 pinged"],
  );
  expect([1000, 2000, 3000, 3000].map(check)).toEqual(["0", "0", "0", "1 pinged"]);
});

test("the silence limit rises to twice a slow peer's delay and then decays", () => {
  const limit = new SilenceLimit();
  expect(limit.checks).toBe(SILENT_CHECKS_MIN);
  limit.onSlowResponse(3 * SILENT_CHECKS_MIN);
  expect(limit.checks).toBe(6 * SILENT_CHECKS_MIN);
  limit.onSlowResponse(SILENT_CHECKS_MIN);
  expect(limit.checks).toBe(6 * SILENT_CHECKS_MIN);
  limit.onSlowResponse(1000 * SILENT_CHECKS_MIN);
  const highest = limit.checks;
  expect(highest).toBeLessThan(100 * SILENT_CHECKS_MIN);
  limit.onActivity();
  expect(limit.checks).toBeLessThan(highest);
  for (let check = 0; check < 10_000; check += 1) limit.onActivity();
  expect(limit.checks).toBe(SILENT_CHECKS_MIN);
});

test("a failed connection attempt resets the silence limit", () => {
  const limit = new SilenceLimit();
  limit.onSlowResponse(3 * SILENT_CHECKS_MIN);
  limit.onConnectFailed();
  expect([limit.checks, limit.isPathUp]).toEqual([SILENT_CHECKS_MIN, false]);
  limit.onActivity();
  expect(limit.isPathUp).toBe(true);
});
