/** Tests the search under high contention, mostly with the generator in `testing/contention.ts`. */
import { describe, expect, test } from "vitest";
import type { Operation } from "../history.ts";
import { isExplainable } from "../testing/brute-force.ts";
import { createChance } from "../testing/chance.ts";
import { FIFTY_AT_ONCE, WRONGS, playCrowd } from "../testing/crowds.ts";
import type { CrowdShape, Wrong } from "../testing/crowds.ts";
import { ORDINARY, any, generateHistory } from "../testing/histories.ts";
import type { Chance, HistoryShape } from "../testing/histories.ts";
import { reorderReads } from "../testing/spoils.ts";
import { checkLinearizable } from "../check.ts";
import { toMoves } from "./moves.ts";
import { planOf } from "./pending.ts";
import { search } from "./search.ts";
import { withoutUnseen } from "./unseen.ts";
import { groupsOf } from "../steps.ts";

const generous = { budget: 1_000_000, isOutOfTime: () => false };
const asItIs: Wrong = (history) => [...history];
const wrongs = [asItIs, ...Object.values(WRONGS)];

/** Generates a history of random shape that is small enough for brute force. */
function tinyCrowd(chance: Chance): readonly Operation[] {
  const shape: CrowdShape = {
    operations: chance.integer(3, 7),
    keys: any([1, 1, 2], chance),
    clients: chance.integer(2, 6),
    values: any([1, 2, 3, null], chance),
    puts: chance.integer(5, 40),
    deletes: any([0, 20], chance),
    cas: any([0, 15, 60], chance),
    txns: any([0, 15, 30], chance),
    unknown: any([0, 10, 40], chance),
    pace: any(["wide", "ends", "heavy"], chance),
  };
  return any(wrongs, chance)(playCrowd(shape, chance), chance);
}

test("the verdict on tiny contended histories matches brute force", { timeout: 60_000 }, () => {
  let illegal = 0;
  for (let seed = 1; seed <= 3000; seed += 1) {
    const history = tinyCrowd(createChance(seed));
    const expected = isExplainable(history) ? "ok" : "illegal";
    const result = checkLinearizable(history);
    expect(result.verdict, `seed ${seed}`).toBe(expected);
    for (const group of groupsOf(history)) {
      const far = search(group, generous);
      const near = search(group, generous, false);
      expect(far.verdict, `seed ${seed}`).toBe(near.verdict);
    }
    if (expected === "ok") continue;
    illegal += 1;
    expect(isExplainable(result.window), `seed ${seed}`).toBe(false);
    for (const operation of result.isSmallest ? result.window : []) {
      const { action } = operation;
      if (action.kind !== "get" && !(action.kind === "cas" && action.swapped === false)) continue;
      const rest = result.window.filter((other) => other !== operation);
      expect(isExplainable(rest), `seed ${seed}`).toBe(true);
    }
  }
  expect(illegal).toBeGreaterThan(200);
});

const oneKey: HistoryShape = { ...ORDINARY, keys: 1 };

test("unobservable writes of unknown outcome do not stay pending", () => {
  for (const group of groupsOf(generateHistory(oneKey, createChance(1)))) {
    expect(planOf(withoutUnseen(toMoves(group)!)).words).toBe(1);
  }
});

test("10,000 operations on one key, with cas and unknown outcomes, are decided within the budget", () => {
  const chance = createChance(4);
  const history = generateHistory(oneKey, chance);
  expect(checkLinearizable(history, { budget: 50_000 }).verdict).toBe("ok");
  // Some failed compares can only be explained by writes that no operation observed.
  const lossy = generateHistory({ ...oneKey, operations: 4000, lost: 10 }, createChance(1));
  expect(checkLinearizable(lossy, { budget: 50_000 }).verdict).toBe("ok");
  const spoilt = checkLinearizable(reorderReads(history, chance), { budget: 50_000 });
  expect(spoilt.verdict).toBe("illegal");
  // The violation must have needed the search, rather than being a direct contradiction.
  expect(spoilt.visitedCount).toBeGreaterThan(0);
});

/**
 * Limits on the configurations visited across all seeds. Without `value-feasibility.ts`, the search
 * visits two to five times as many.
 */
describe.each<readonly [string, CrowdShape, number]>([
  ["puts and gets", FIFTY_AT_ONCE, 250_000],
  ["deletes", { ...FIFTY_AT_ONCE, puts: 30, deletes: 10, cas: 10, pace: "ends" }, 1_000_000],
  ["a quarter unknown", { ...FIFTY_AT_ONCE, unknown: 25, pace: "ends" }, 250_000],
  ["a hundred values", { ...FIFTY_AT_ONCE, values: 100, puts: 25, cas: 30 }, 320_000],
])("500 operations of 50 clients: %s", { timeout: 60_000 }, (_, shape, visitedMax) => {
  test("linearizable contended histories pass within the configuration limit", () => {
    let visited = 0;
    for (let seed = 1; seed <= 3; seed += 1) {
      const result = checkLinearizable(playCrowd(shape, createChance(seed)));
      expect(result.verdict, `seed ${seed}`).toBe("ok");
      visited += result.visitedCount;
    }
    expect(visited).toBeLessThan(visitedMax);
  });
});

const mostlySwaps: HistoryShape = {
  ...ORDINARY,
  operations: 500,
  keys: 1,
  clients: 50,
  values: 20,
  mix: { put: 1, get: 2, delete: 0, cas: 5 },
};

test("a history of mostly cas operations is linearized with a larger budget", () => {
  const history = generateHistory(mostlySwaps, createChance(11));
  const result = checkLinearizable(history, { budget: 2_500_000 });
  expect(result.verdict).toBe("ok");
}, 60_000);
