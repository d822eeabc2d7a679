/** Tests the checker by corrupting valid histories and comparing its verdict with brute force. */
import { describe, expect, test } from "vitest";
import type { Operation } from "./history.ts";
import { isLinearizableByBruteForce } from "./testing/brute-force.ts";
import { createRng } from "./testing/rng.ts";
import { generateHistory, type Rng, type HistoryShape } from "./testing/histories.ts";
import { moveReturn, swapReads } from "./testing/corruptions.ts";
import { checkLinearizable } from "./check.ts";

/** Operations are so short that one often returns at the instant another is called. */
const tiny: HistoryShape = {
  operations: 6,
  keys: 1,
  clients: 3,
  unknownOneIn: 4,
  lengthMax: 4,
  values: null,
  mix: { put: 4, get: 5, delete: 1, cas: 2 },
};

const shapes: readonly [string, HistoryShape][] = [
  ["unique values", tiny],
  ["few values", { ...tiny, values: 2 }],
  ["two keys", { ...tiny, operations: 7, keys: 2 }],
  ["no unknown outcomes", { ...tiny, unknownOneIn: 1_000_000 }],
];

type Tamper = (history: readonly Operation[], rng: Rng) => readonly Operation[];

const tampers: readonly [string, Tamper][] = [
  ["two reads exchange their results", swapReads],
  ["a return is moved to the call time", moveReturn],
];

const SEEDS = 300;

describe.each(shapes)("tiny histories, %s", (_, shape) => {
  test("uncorrupted histories are linearizable", () => {
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const history = generateHistory(shape, createRng(seed));
      expect(isLinearizableByBruteForce(history), `seed ${seed}`).toBe(true);
      expectCorrectVerdict(history, seed);
    }
  });

  test.each(tampers)("the verdict matches brute force when %s", (_, tamper) => {
    expectSomeIllegal((rng) => tamper(generateHistory(shape, rng), rng));
  });

  test("the verdict matches brute force when an acknowledged write is lost", () => {
    expectSomeIllegal((rng) => generateHistory({ ...shape, lost: 1 }, rng));
  });
});

/** Asserts that every generated history gets the correct verdict, and that some are illegal. */
function expectSomeIllegal(make: (rng: Rng) => readonly Operation[]): void {
  let illegal = 0;
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    if (expectCorrectVerdict(make(createRng(seed)), seed) === "illegal") illegal += 1;
  }
  expect(illegal).toBeGreaterThan(SEEDS / 100);
}

function expectCorrectVerdict(history: readonly Operation[], seed: number): string {
  const expected = isLinearizableByBruteForce(history) ? "ok" : "illegal";
  const result = checkLinearizable(history, { thorough: true });
  expect(result.verdict, `seed ${seed}`).toBe(expected);
  if (expected === "ok") {
    for (const { order } of result.groups) expectOrder(history, order);
    return expected;
  }
  expect(isLinearizableByBruteForce(result.window), `seed ${seed}`).toBe(false);
  expect(result.window, `seed ${seed}`).toContain(result.impossible);
  expect(result.sentence).not.toBe("");
  return expected;
}

/** Asserts that an order is a valid linearization that respects real time. */
function expectOrder(history: readonly Operation[], order: readonly Operation[]): void {
  expect(new Set(order).size).toBe(order.length);
  let latestCall = Number.NEGATIVE_INFINITY;
  for (const operation of order) {
    expect(history).toContain(operation);
    latestCall = Math.max(latestCall, operation.call);
    if (operation.outcome === "ok") expect(latestCall).toBeLessThanOrEqual(operation.return!);
  }
  if (order.some(({ action }) => action.kind === "cas" && action.swapped === null)) return;
  const sequential = order.map((operation, at) => {
    return { ...operation, call: at * 2, return: at * 2 + 1, outcome: "ok" as const };
  });
  expect(isLinearizableByBruteForce(sequential)).toBe(true);
}
