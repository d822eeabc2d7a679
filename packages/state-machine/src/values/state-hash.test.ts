/** Tests that the hash of a state depends on its value, and on nothing else. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { runSteps, type Steps } from "@raftarium/node";
import { defineStateMachine, encodeValue } from "../index.ts";
import { StateHasher } from "./state-hash.ts";
import { createReplica } from "../machine/defined-replica.ts";

const hashOf = (value: unknown) => runSteps(new StateHasher().hash({ value }));

function families(favorite: 0 | 1) {
  const parents = ["ann", "bob"].map((name) => {
    const parent = { name, child: {} };
    parent.child = { parent, toys: Array.from({ length: 500 }, () => 0) };
    return parent;
  });
  return [parents, parents[favorite]!.child];
}

const DISTINCT = [
  [
    0,
    -0,
    0n,
    "0",
    "",
    1.5,
    Number.NaN,
    Infinity,
    null,
    undefined,
    "null",
    true,
    "\uD800",
    "\uD801",
  ],
  [[], {}, Object.create(null), new Map(), new Set(), new Uint8Array(), [undefined], [[]], [{}]],
  [
    new Date(0),
    new Date(Number.NaN),
    Uint8Array.of(0),
    Uint8Array.of(0, 0),
    new Set([[]]),
    [new Set()],
  ],
  [
    { a: undefined },
    { b: undefined },
    { a: 1, b: 2 },
    { a: 2, b: 1 },
    JSON.parse('{"__proto__":1}'),
  ],
  [[1, 2], [2, 1], [[1], 2], [[1, 2]], ["ab", ""], ["a", "b"], new Set([1, 2]), new Set([2, 1])],
  [
    new Set([{ id: 1 }]),
    new Set([{ id: 2 }]),
    new Map([[new Date(1), 1]]),
    new Map([[new Date(2), 1]]),
  ],
  [new Map([[1, 2]]), new Map([[2, 1]]), families(0), families(1)],
].flat();

test("different values have different hashes", () => {
  expect(new Set(DISTINCT.map(hashOf)).size).toBe(DISTINCT.length);
});

test("the hash is the same in every release, because logs store it", () => {
  expect(hashOf(DISTINCT)).toMatchInlineSnapshot(`2759058544`);
});

test("neither the order of fields nor a shared reference changes the hash", async () => {
  const values = fc.anything({ withMap: true, withSet: true, withDate: true, withBigInt: true });
  const property = fc.property(values, fc.nat(600), (value, length) => {
    const shared = { value: structuredClone(value), padding: Array.from({ length }, () => 1) };
    const copy = { padding: [...shared.padding], value: structuredClone(value) };
    expect(hashOf({ b: copy, a: shared })).toBe(hashOf({ a: shared, b: shared }));
  });
  await fc.assert(property);
});

test("a deep state whose references are all shared takes a bounded number of steps", () => {
  let state = {};
  for (let depth = 0; depth < 20_000; depth += 1) state = [state, state];
  expect([...new StateHasher().hash(state)].length).toBeLessThan(20);
});

test("commands that are applied between the steps do not change the hash", () => {
  const machine = createReplica(
    defineStateMachine({
      name: "rows",
      initial: () =>
        new Map(Array.from({ length: 20_000 }, (_, id) => [id, { count: 0, at: new Date(0) }])),
      apply(rows, id: number) {
        rows.get(id)!.count += 1;
        rows.get(id)!.at.setTime(id);
        rows.delete(id - 100);
      },
    }),
  );
  const start = () => machine.stateHash() as Steps<number>;
  const before = runSteps(start());
  const steps = start();
  let step = steps.next();
  for (let id = 19_999; step.done !== true; step = steps.next())
    machine.apply(encodeValue((id -= 1)), 1);
  expect(step.value).toBe(before);
  expect(runSteps(start())).not.toBe(before);
});
