/** Test helpers that build operations by hand or as fast-check arbitraries. */
import * as fc from "fast-check";
import type { Action, Operation, Value } from "../history.ts";

export const okOperation = (
  client: number,
  call: number,
  end: number,
  action: Action,
): Operation => ({
  client,
  action,
  call,
  return: end,
  outcome: "ok",
});
/** Creates an operation that never got a response. */
export const unansweredOperation = (client: number, call: number, action: Action): Operation => ({
  ...okOperation(client, call, call, action),
  return: null,
  outcome: "unknown",
});

export const put = (value: string, key = "x"): Action => ({ kind: "put", key, value });
export const get = (value: Value, key = "x"): Action => ({ kind: "get", key, value });

export function arbitraryAction(
  key: fc.Arbitrary<string>,
  written: fc.Arbitrary<string>,
): fc.Arbitrary<Action> {
  const value = fc.option(written, { nil: null });
  const cells = fc.uniqueArray(fc.record({ key, value }), {
    maxLength: 2,
    selector: (cell) => cell.key,
  });
  const swapped = fc.boolean();
  return fc.oneof(
    fc.record({ kind: fc.constant("put" as const), key, value: written }),
    { weight: 2, arbitrary: fc.record({ kind: fc.constant("get" as const), key, value }) },
    fc.record({ kind: fc.constant("delete" as const), key }),
    fc.record({ kind: fc.constant("cas" as const), key, expected: value, value: written, swapped }),
    fc.record({
      kind: fc.constant("txn" as const),
      compare: cells,
      writes: cells,
      reads: cells,
      succeeded: fc.boolean(),
    }),
  );
}
