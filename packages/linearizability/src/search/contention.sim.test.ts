/** Tests the search under high contention, mostly with the generator in `testing/contention.ts`. */
import { describe, expect, test } from "vitest";
import type { Operation } from "../history.ts";
import { isLinearizableByBruteForce } from "../testing/brute-force.ts";
import { createRng } from "../testing/rng.ts";
import {
  FIFTY_CLIENTS_ONE_KEY,
  GENERIC_CORRUPTIONS,
  generateContendedHistory,
  type ContentionShape,
  type GenericCorruption,
} from "../testing/contention.ts";
import { DEFAULT_SHAPE, pickRandom, generateHistory } from "../testing/histories.ts";
import type { Rng, HistoryShape } from "../testing/histories.ts";
import { reorderReads } from "../testing/corruptions.ts";
import { checkLinearizable } from "../check.ts";
import { compileMoves } from "./moves.ts";
import { searchPlanOf } from "./pending.ts";
import { searchLinearization } from "./search.ts";
import { boundUnknownWrites } from "./unknown-writes.ts";
import { keyGroupsOf } from "../testing/key-groups.ts";

const generous = { budget: 1_000_000, isOutOfTime: () => false };
const unchanged: GenericCorruption = (history) => [...history];
const corruptions = [unchanged, ...Object.values(GENERIC_CORRUPTIONS)];

/** Generates a history of random shape that is small enough for brute force. */
function tinyContendedHistory(rng: Rng): readonly Operation[] {
  const shape: ContentionShape = {
    operations: rng.integer(3, 7),
    keys: pickRandom([1, 1, 2], rng),
    clients: rng.integer(2, 6),
    values: pickRandom([1, 2, 3, null], rng),
    puts: rng.integer(5, 40),
    deletes: pickRandom([0, 20], rng),
    cas: pickRandom([0, 15, 60], rng),
    txns: pickRandom([0, 15, 30], rng),
    unknown: pickRandom([0, 10, 40], rng),
    pace: pickRandom(["wide", "ends", "heavy"], rng),
  };
  return pickRandom(corruptions, rng)(generateContendedHistory(shape, rng), rng);
}

test("the verdict on tiny contended histories matches brute force", () => {
  let illegal = 0;
  for (let seed = 1; seed <= 3000; seed += 1) {
    const history = tinyContendedHistory(createRng(seed));
    const expected = isLinearizableByBruteForce(history) ? "ok" : "illegal";
    const result = checkLinearizable(history);
    expect(result.verdict, `seed ${seed}`).toBe(expected);
    for (const group of keyGroupsOf(history)) {
      const withLookahead = searchLinearization(group, generous);
      const withoutLookahead = searchLinearization(group, generous, false);
      expect(withLookahead.verdict, `seed ${seed}`).toBe(withoutLookahead.verdict);
    }
    if (expected === "ok") continue;
    illegal += 1;
    expect(isLinearizableByBruteForce(result.window), `seed ${seed}`).toBe(false);
    for (const operation of result.isSmallest ? result.window : []) {
      const { action } = operation;
      if (action.kind !== "get" && !(action.kind === "cas" && action.swapped === false)) continue;
      const rest = result.window.filter((other) => other !== operation);
      expect(isLinearizableByBruteForce(rest), `seed ${seed}`).toBe(true);
    }
  }
  expect(illegal).toBeGreaterThan(200);
});

const oneKey: HistoryShape = { ...DEFAULT_SHAPE, keys: 1 };

test("the search drops writes of unknown outcome that no operation can observe", () => {
  for (const group of keyGroupsOf(generateHistory(oneKey, createRng(1)))) {
    expect(searchPlanOf(boundUnknownWrites(compileMoves(group)!)).words).toBe(1);
  }
});

test("10,000 operations on one key, with cas and unknown outcomes, are decided within the budget", () => {
  const rng = createRng(4);
  const history = generateHistory(oneKey, rng);
  expect(checkLinearizable(history, { budget: 50_000 }).verdict).toBe("ok");
  // Some failed compares can only be explained by writes that no operation observed.
  const lossy = generateHistory({ ...oneKey, operations: 4000, lost: 10 }, createRng(1));
  expect(checkLinearizable(lossy, { budget: 50_000 }).verdict).toBe("ok");
  const corrupted = checkLinearizable(reorderReads(history, rng), { budget: 50_000 });
  expect(corrupted.verdict).toBe("illegal");
  // Check that the search found the violation, and not the earlier check for direct contradictions.
  expect(corrupted.visitedCount).toBeGreaterThan(0);
});

/**
 * Limits on the configurations visited across all seeds. Without `value-feasibility.ts`, the search
 * visits two to five times as many.
 */
describe.each<readonly [string, ContentionShape, number]>([
  ["puts and gets", FIFTY_CLIENTS_ONE_KEY, 250_000],
  [
    "deletes",
    { ...FIFTY_CLIENTS_ONE_KEY, puts: 30, deletes: 10, cas: 10, pace: "ends" },
    1_000_000,
  ],
  ["a quarter unknown", { ...FIFTY_CLIENTS_ONE_KEY, unknown: 25, pace: "ends" }, 250_000],
  ["a hundred values", { ...FIFTY_CLIENTS_ONE_KEY, values: 100, puts: 25, cas: 30 }, 320_000],
])("500 operations of 50 clients: %s", (_, shape, visitedMax) => {
  test("linearizable contended histories pass within the configuration limit", () => {
    let visited = 0;
    for (let seed = 1; seed <= 3; seed += 1) {
      const result = checkLinearizable(generateContendedHistory(shape, createRng(seed)));
      expect(result.verdict, `seed ${seed}`).toBe("ok");
      visited += result.visitedCount;
    }
    expect(visited).toBeLessThan(visitedMax);
  });
});

const mostlySwaps: HistoryShape = {
  ...DEFAULT_SHAPE,
  operations: 500,
  keys: 1,
  clients: 50,
  values: 20,
  mix: { put: 1, get: 2, delete: 0, cas: 5 },
};

test("a history of mostly cas operations is linearized with a larger budget", () => {
  const history = generateHistory(mostlySwaps, createRng(11));
  const result = checkLinearizable(history, { budget: 2_500_000 });
  expect(result.verdict).toBe("ok");
});
