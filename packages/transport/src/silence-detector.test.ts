/** Tests SilenceDetector and the adaptive SilenceLimit. */
import { expect, test } from "vitest";
import { CHECKS_MIN, SilenceLimit, SilenceDetector } from "./silence-detector.ts";

test("any received byte resets the silence count, and a busy or just-pinged stream is not pinged", () => {
  const stream = { receivedBytes: 0, pings: 0, ping: () => void (stream.pings += 1) };
  const silence = new SilenceDetector(stream);
  const look = (receivedBytes: number): string => {
    stream.receivedBytes = receivedBytes;
    stream.pings = 0;
    silence.check();
    return `${silence.silentChecks}${stream.pings > 0 ? " pinged" : ""}`;
  };
  expect([0, 0, 17, 17, 17, 17, 17, 17].map(look)).toEqual(
    // After the acknowledgement, the stream idles for three checks, is pinged, and stays silent.
    ["1 pinged", "2 pinged", "0", "0", "0", "0 pinged", "1 pinged", "2 pinged"],
  );
  expect([1000, 2000, 3000, 3000].map(look)).toEqual(["0", "0", "0", "1 pinged"]);
});

test("the silence limit rises to twice a slow peer's delay and then decays", () => {
  const limit = new SilenceLimit();
  expect(limit.checks).toBe(CHECKS_MIN);
  limit.wasSlow(3 * CHECKS_MIN);
  expect(limit.checks).toBe(6 * CHECKS_MIN);
  limit.wasSlow(CHECKS_MIN);
  expect(limit.checks).toBe(6 * CHECKS_MIN);
  limit.wasSlow(1000 * CHECKS_MIN);
  const most = limit.checks;
  expect(most).toBeLessThan(100 * CHECKS_MIN);
  limit.heard();
  expect(limit.checks).toBeLessThan(most);
  for (let look = 0; look < 10_000; look += 1) limit.heard();
  expect(limit.checks).toBe(CHECKS_MIN);
});

test("a failed connection attempt resets the silence limit", () => {
  const limit = new SilenceLimit();
  limit.wasSlow(3 * CHECKS_MIN);
  limit.pathBroke();
  expect([limit.checks, limit.pathStood]).toEqual([CHECKS_MIN, false]);
  limit.heard();
  expect(limit.pathStood).toBe(true);
});
