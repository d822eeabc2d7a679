/** Tests the beam search against brute force and on long histories. */
import { describe, expect, test } from "vitest";
import type { Operation } from "../history.ts";
import { isLinearizableByBruteForce, isValidSequence } from "../testing/brute-force.ts";
import { createRng } from "../testing/rng.ts";
import { DEFAULT_SHAPE, REGISTER_SHAPE, generateHistory } from "../testing/histories.ts";
import type { Rng, HistoryShape } from "../testing/histories.ts";
import { get, okOperation, unansweredOperation, put } from "../testing/operations.ts";
import { flipSwapped, moveReturn, swapReads } from "../testing/corruptions.ts";
import { searchLinearization } from "./search.ts";
import { keyGroupsOf } from "../testing/key-groups.ts";
import type { KeyGroup, NormalizedOperation } from "../steps.ts";

const generous = { budget: 1_000_000, isOutOfTime: () => false };

const tiny: HistoryShape = {
  operations: 7,
  keys: 1,
  clients: 4,
  unknownOneIn: 3,
  lengthMax: 6,
  values: 2,
  mix: { put: 3, get: 4, delete: 1, cas: 3 },
};
/**
 * Generator settings for histories in which a compare fails long after the write that may have
 * caused the failure.
 */
const swaps: HistoryShape = {
  ...tiny,
  operations: 8,
  clients: 2,
  values: 3,
  unknownOneIn: 2,
  mix: { put: 1, get: 1, delete: 1, cas: 5 },
};

const corruptions: readonly ((history: readonly Operation[], rng: Rng) => Operation[])[] = [
  (history) => [...history],
  swapReads,
  moveReturn,
  flipSwapped,
];

/** Turns some gets and puts into two-key transactions, so that both keys are in one group. */
function withTransactions(history: readonly Operation[], rng: Rng): Operation[] {
  return history.map((operation) => {
    const { action } = operation;
    if (action.kind !== "get" && action.kind !== "put") return operation;
    if (rng.integer(0, 2) > 0) return operation;
    const other = {
      key: action.key === "k1" ? "k2" : "k1",
      value: rng.integer(1, 2).toString(),
    };
    const isKnown = operation.outcome === "ok";
    const txn = { kind: "txn" as const, succeeded: isKnown ? true : null };
    const own = { key: action.key, value: action.value };
    const compare = rng.integer(0, 3) === 0 ? [other] : [];
    return action.kind === "get"
      ? { ...operation, action: { ...txn, compare, writes: [], reads: [own] } }
      : { ...operation, action: { ...txn, compare, writes: [own, other], reads: [] } };
  });
}

function verdictOf(history: readonly Operation[], seed: number): string {
  for (const group of keyGroupsOf(history)) {
    const { verdict, order } = searchLinearization(group, generous);
    if (verdict !== "ok") return verdict;
    expectOrder(group, order, seed);
  }
  return "ok";
}

/** Asserts that an order is complete, respects real time and is valid for a sequential store. */
function expectOrder(
  { steps }: KeyGroup,
  order: readonly NormalizedOperation[],
  seed: number,
): void {
  expect(new Set(order).size, `seed ${seed}`).toBe(order.length);
  let latestCall = Number.NEGATIVE_INFINITY;
  for (const step of order) {
    latestCall = Math.max(latestCall, step.call);
    expect(latestCall, `seed ${seed}`).toBeLessThanOrEqual(step.return);
  }
  const sequential = order.map(({ operation }, position): Operation => {
    const failedSwap = operation.action.kind === "cas" && operation.action.swapped === null;
    const action = failedSwap ? { ...operation.action, swapped: true } : operation.action;
    const isTxn = action.kind === "txn" && action.succeeded === null;
    const certain = isTxn ? { ...action, succeeded: true } : action;
    return {
      client: 1,
      action: certain,
      call: position * 2,
      return: position * 2 + 1,
      outcome: "ok",
    };
  });
  expect(isValidSequence(sequential), `seed ${seed}`).toBe(true);
  const taken = new Set(order);
  // The order may omit failed compares that are consistent with every order.
  const missing = steps.filter(
    (step) => !step.optional && step.succeeds === true && !taken.has(step),
  );
  expect(missing, `seed ${seed}`).toEqual([]);
}

const SEEDS = 1_000;

describe.each([
  ["one key", tiny, false],
  ["one key with unique values", { ...tiny, values: null }, false],
  ["one value and many unknown outcomes", { ...tiny, values: 1, unknownOneIn: 2 }, false],
  ["mostly cas, half with unknown outcome", swaps, false],
  ["two keys connected by transactions", { ...tiny, keys: 2 }, true],
] as const)("the search, %s", (_, shape, isJoined) => {
  test("the beam search agrees with brute force on tiny histories", () => {
    let illegal = 0;
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const rng = createRng(seed);
      const generated = generateHistory(shape, rng);
      const corrupted = corruptions[seed % corruptions.length]!(generated, rng);
      const history = isJoined ? withTransactions(corrupted, rng) : corrupted;
      const expected = isLinearizableByBruteForce(history) ? "ok" : "illegal";
      expect(verdictOf(history, seed), `seed ${seed}`).toBe(expected);
      if (expected === "illegal") illegal += 1;
    }
    expect(illegal).toBeGreaterThan(SEEDS / 50);
    expect(illegal).toBeLessThan(SEEDS);
  });
});

test.each([5, 20])(
  "the search linearizes 4,000 operations with %i values and unknown outcomes within the budget",
  (values) => {
    const [group] = keyGroupsOf(generateHistory({ ...REGISTER_SHAPE, values }, createRng(1)));
    const { verdict, order } = searchLinearization(group!, { ...generous, budget: 400_000 });
    expect(verdict).toBe("ok");
    expectOrder(group!, order, values);
  },
);

test.each([
  [300, "ok"],
  [301, "illegal"],
])(
  "300 writes of one value with unknown outcomes, observed %i separate times much later, give the verdict %s",
  (count, verdict) => {
    const unknown = Array.from({ length: 300 }, (_, at) =>
      unansweredOperation(2 + at, at, put("late")),
    );
    const seen = Array.from({ length: count }, (_, at) => [
      okOperation(1, 400 + 4 * at, 401 + 4 * at, put("other")),
      okOperation(1, 402 + 4 * at, 403 + 4 * at, get("late")),
    ]);
    expect(verdictOf([...unknown, ...seen.flat()], count)).toBe(verdict);
  },
);

test("a history is linearizable if a write of unknown outcome takes effect long after it was invoked and is overwritten at once by a put", () => {
  const meanwhile = Array.from({ length: 20 }, (_, at) =>
    okOperation(1, 2 * at, 2 * at + 1, get(null)),
  );
  const history = [
    unansweredOperation(3, 0, put("late")),
    ...meanwhile,
    okOperation(2, 100, 110, get("late")),
    okOperation(1, 100, 101, put("last")),
    okOperation(1, 120, 121, get("last")),
  ];
  expect(verdictOf(history, 0)).toBe("ok");
});

test("a search that had to drop configurations returns the verdict unknown, never illegal", () => {
  const shape = { ...DEFAULT_SHAPE, operations: 500, keys: 1, clients: 50, values: 20 };
  let unknown = 0;
  for (let seed = 1; seed <= 4; seed += 1) {
    for (const group of keyGroupsOf(generateHistory(shape, createRng(seed)))) {
      const { verdict } = searchLinearization(group, { ...generous, budget: 5000 });
      expect(verdict).not.toBe("illegal");
      if (verdict === "unknown") unknown += 1;
    }
  }
  expect(unknown).toBeGreaterThan(0);
});
