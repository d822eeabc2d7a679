/** Tests the formatting of durations and sizes. */
import { expect, test } from "vitest";
import { formatDuration, formatNanoseconds, formatSize } from "./units.ts";

test("the precision of a formatted duration depends on its magnitude", () => {
  expect([0.42, 5, 41.3, 410, 999.7, 12_345].map(formatDuration).join(", ")).toBe(
    "0.4 ms, 5 ms, 41 ms, 410 ms, 1.0 s, 12.3 s",
  );
});

test("a time on an axis keeps three decimals and its sign", () => {
  expect([0, 0.5, 999, 1000, -1_250_000, 4000.0014e9].map(formatNanoseconds).join(", ")).toBe(
    "0, 0.5 ns, 999 ns, 1 µs, -1.25 ms, 4000.001 s",
  );
});

test.each([
  [0, "0 B", "0 B"],
  [1000, "1000 B", "1 kB"],
  [1024, "1 KiB", "1 kB"],
  [34_603_008, "33 MiB", "34.6 MB"],
  [5e15, "4547.5 TiB", "5000 TB"],
])("%i bytes are formatted as %s, or in decimal units as %s", (bytes, binary, decimal) => {
  expect([formatSize(bytes), formatSize(bytes, 1000)]).toEqual([binary, decimal]);
});
