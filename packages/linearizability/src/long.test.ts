/** Tests that the search stays small on long and on highly concurrent histories. */
import { describe, expect, test } from "vitest";
import { checkLinearizable } from "./check.ts";
import { createRng } from "./testing/rng.ts";
import { DEFAULT_SHAPE, generateHistory, type HistoryShape } from "./testing/histories.ts";
import { swapReads } from "./testing/corruptions.ts";

/** `pnpm test:slow` multiplies the size of these tests by ten. */
const SCALE = Number(process.env["TEST_SCALE"] ?? 1);

const LONG: HistoryShape = { ...DEFAULT_SHAPE, mix: { put: 30, get: 45, delete: 8, cas: 17 } };
const CONTENDED: HistoryShape = { ...LONG, operations: 500, clients: 50, keys: 1 };

describe.each([
  ["10,000 operations of 10 clients on 20 keys", LONG, 50_000],
  ["500 operations of 50 clients on one key", CONTENDED, 500_000],
])("%s", (_name, shape, visitedMax) => {
  test("linearizable histories pass within the configuration limit", () => {
    for (let seed = 1; seed <= Math.ceil(0.4 * SCALE); seed += 1) {
      const result = checkLinearizable(generateHistory(shape, createRng(seed)));
      expect(result.explanation).toBe("");
      expect(result.verdict).toBe("ok");
      expect(result.visitedCount).toBeLessThan(visitedMax);
    }
  });

  test("histories with swapped reads are decided within the configuration limit", () => {
    const seeds = Math.ceil(0.6 * SCALE);
    let illegal = 0;
    for (let seed = 1; seed <= seeds; seed += 1) {
      const rng = createRng(seed);
      const result = checkLinearizable(swapReads(generateHistory(shape, rng), rng));
      expect(result.verdict).not.toBe("unknown");
      expect(result.visitedCount).toBeLessThan(visitedMax);
      if (result.verdict === "ok") continue;
      illegal += 1;
      expect(checkLinearizable(result.window).verdict).toBe("illegal");
    }
    expect(illegal).toBeGreaterThan(seeds / 2);
  });
});
