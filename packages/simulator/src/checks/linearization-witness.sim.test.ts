/** Tests the witness check for linearizability. */
import type { Action, Operation, Outcome } from "@raftarium/linearizability";
import { checkLinearizable } from "@raftarium/linearizability";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { isWitness, type OrderedOperation } from "./linearization-witness.ts";

function ordered(
  order: number | null,
  action: Action,
  [call, end]: readonly [number, number | null],
  outcome: Outcome = "ok",
): OrderedOperation {
  return { operation: { client: 1, action, call, return: end, outcome }, order };
}

const put = (value: string): Action => ({ kind: "put", key: "x", value });
const get = (value: string | null): Action => ({ kind: "get", key: "x", value });

test("isWitness accepts an order that explains all results and respects real time", () => {
  expect(
    isWitness([
      ordered(2, put("b"), [5, 9]),
      ordered(1, put("a"), [1, 4]),
      ordered(1.5, get("a"), [2, 6]),
      ordered(2.5, get("b"), [6, 7]),
    ]),
  ).toBe(true);
});

test("isWitness rejects an order that yields a wrong value or violates real time", () => {
  expect(isWitness([ordered(1, put("a"), [1, 4]), ordered(1.5, get("b"), [2, 6])])).toBe(false);
  // The proposed order puts the write first, but the read returned before the write was invoked.
  expect(isWitness([ordered(1, put("a"), [5, 6]), ordered(1.5, get("a"), [2, 4])])).toBe(false);
});

test("isWitness requires successful operations to take effect and failed ones not to", () => {
  expect(isWitness([ordered(null, put("a"), [1, 4])])).toBe(false);
  expect(isWitness([ordered(1, put("a"), [1, 4], "fail")])).toBe(false);
  expect(isWitness([ordered(null, put("a"), [1, 4], "fail")])).toBe(true);
  expect(isWitness([ordered(null, put("a"), [1, null], "unknown")])).toBe(true);
});

const value = fc.constantFrom("1", "2");
const key = fc.constantFrom("x", "y");
const seen = fc.option(value);
const pair = fc.record({ key, value: seen });
const action = fc.oneof(
  fc.record({ kind: fc.constant("put" as const), key, value }),
  fc.record({ kind: fc.constant("get" as const), key, value: seen }),
  fc.record({ kind: fc.constant("delete" as const), key }),
  fc.record({
    kind: fc.constant("cas" as const),
    key,
    expected: seen,
    value,
    swapped: fc.boolean(),
  }),
  fc.record({
    kind: fc.constant("txn" as const),
    compare: fc.array(pair, { maxLength: 1 }),
    writes: fc.uniqueArray(pair, { maxLength: 2, selector: (each) => each.key }),
    reads: fc.uniqueArray(pair, { maxLength: 1, selector: (each) => each.key }),
    succeeded: fc.boolean(),
  }),
);
const operation = fc
  .record({
    action,
    call: fc.nat(12),
    length: fc.nat(12),
    outcome: fc.constantFrom<Outcome>("ok", "ok", "ok", "unknown", "fail"),
  })
  .map(({ action: done, call, length, outcome }): Operation => ({
    client: 1,
    action: done,
    call,
    return: outcome === "unknown" ? null : call + length,
    outcome,
  }));

test("the linearizability search accepts every history that isWitness accepts", async () => {
  let proven = 0;
  await fc.assert(
    fc.property(fc.array(fc.tuple(operation, fc.nat(9)), { maxLength: 5 }), (samples) => {
      const witness = samples.map(([each, at]): OrderedOperation => {
        const happens = each.outcome === "ok" || (each.outcome === "unknown" && at < 5);
        return { operation: each, order: happens ? at : null };
      });
      if (!isWitness(witness)) return;
      proven += 1;
      expect(checkLinearizable(witness.map((each) => each.operation)).verdict).toBe("ok");
    }),
    { numRuns: 20_000 },
  );
  expect(proven).toBeGreaterThan(1000);
});
