import { expect, test } from "vitest";
import { runSteps } from "@raftarium/node";
import { StateCopier } from "./state-copy.ts";
import { STEP_WORK } from "./state-hash.ts";
import { deepCopy } from "./values.ts";

test("a copy has every kind of value, and keeps shared references and cycles", () => {
  const shared = { when: new Date(5), bytes: Uint8Array.of(1) };
  const state = {
    map: new Map([[shared, new Set([shared, 2n])]]),
    dictionary: Object.assign(Object.create(null) as object, { shared }),
    parsed: JSON.parse('{"__proto__":{"a":1}}') as object,
    list: [] as object[],
  };
  state.list.push(state);
  const copier = new StateCopier();
  const copy = runSteps(copier.copy(state)) as typeof state;
  expect(copy).toStrictEqual(state);
  expect(copy.list[0]).toBe(copy);
  const own = copy.dictionary.shared;
  expect(copy.map.get(own)?.has(own)).toBe(true);
  expect(own.when).not.toBe(shared.when);
  expect(own.bytes).not.toBe(shared.bytes);
  expect(copier.isTree).toBe(false);
});

test("a copy has the state of its first step, although commands change the state between steps", () => {
  const state = Array.from({ length: STEP_WORK.value }, (_, id) => ({ inner: { id } }));
  const before = deepCopy(state);
  const copier = new StateCopier();
  const steps = copier.copy(state);
  expect(steps.next().done).toBe(false);
  const { inner } = state.at(-1)!;
  copier.preserve(inner);
  inner.id = -1;
  copier.preserve(state);
  state.length = 1;
  expect(JSON.stringify(runSteps(steps))).toBe(JSON.stringify(before));
});
