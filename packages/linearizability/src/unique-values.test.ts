/** Tests that sorting linearizes exactly the linearizable histories with unique values. */
import { expect, test } from "vitest";
import { partitionHistory } from "./steps.ts";
import { isLinearizableByBruteForce, isValidSequence } from "./testing/brute-force.ts";
import { moveReturn, swapReads } from "./testing/corruptions.ts";
import { generateHistory, type HistoryShape } from "./testing/histories.ts";
import { get, okOperation, put } from "./testing/operations.ts";
import { createRng } from "./testing/rng.ts";
import { linearizeUniqueValues } from "./unique-values.ts";

const SHAPE: HistoryShape = {
  operations: 7,
  keys: 1,
  clients: 3,
  unknownOneIn: 4,
  lengthMax: 4,
  values: null,
  mix: { put: 1, get: 1, delete: 0, cas: 0 },
};
const SEEDS = 1000;

test("sorting finds a valid order whenever brute force finds one, and only then", () => {
  let illegal = 0;
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const rng = createRng(seed);
    const corrupt = seed % 2 === 0 ? swapReads : moveReturn;
    const [operations = []] = partitionHistory(corrupt(generateHistory(SHAPE, rng), rng));
    const order = linearizeUniqueValues(operations);
    expect(order !== null, `seed ${seed}`).toBe(isLinearizableByBruteForce(operations));
    if (order === null) illegal += 1;
    else {
      expect(isValidSequence(order), `seed ${seed}`).toBe(true);
      const omitted = operations.filter((each) => each.outcome === "ok" && !order.includes(each));
      expect(omitted, `seed ${seed}`).toEqual([]);
    }
  }
  expect(illegal).toBeGreaterThan(SEEDS / 10);
  expect(illegal).toBeLessThan(SEEDS * 0.9);
});

test.each([
  ["a value is written twice", [put("1"), put("2"), put("1")]],
  ["a value is read but never written", [put("1"), get("2")]],
  ["the key is deleted", [put("1"), { kind: "delete", key: "x" }, get("1")]],
] as const)("the search must decide if %s", (_, actions) => {
  const history = actions.map((action, at) => okOperation(1, 2 * at, 2 * at + 1, action));
  expect(linearizeUniqueValues(history)).toBeNull();
});
