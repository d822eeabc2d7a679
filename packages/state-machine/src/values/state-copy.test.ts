import { expect, test } from "vitest";
import { withKnobs } from "@raftarium/knobs";
import { runSteps } from "@raftarium/node";
import { StateCopier, copyFixedState } from "./state-copy.ts";
import { STEP_WORK } from "./state-hash.ts";
import { deepCopy } from "./values.ts";

test.each([
  ["a fixed", (state: object) => copyFixedState(state)],
  ["a changing", (state: object) => new StateCopier().copy(state)],
])("a copy of %s state keeps every kind of value, shared references and cycles", (_, copyState) => {
  const shared = { when: new Date(5), bytes: Uint8Array.of(1) };
  const state = {
    map: new Map([[shared, new Set([shared, 2n])]]),
    dictionary: Object.assign(Object.create(null) as object, { shared }),
    parsed: JSON.parse('{"__proto__":{"a":1}}') as object,
    list: [] as object[],
  };
  state.list.push(state);
  const copy = runSteps(copyState(state)) as typeof state;
  expect(copy).toStrictEqual(state);
  expect(copy.list[0]).toBe(copy);
  const own = copy.dictionary.shared;
  expect(copy.map.get(own)?.has(own)).toBe(true);
  expect(own.when).not.toBe(shared.when);
  expect(own.bytes).not.toBe(shared.bytes);
});

test.each([
  ["an array", (items: object[]): object => items, 100 * 8],
  ["a Set", (items: object[]) => new Set(items), 128 * 28],
  ["a Map", (items: object[]) => new Map(items.entries()), 128 * 28],
  ["an object", (items: object[]) => Object.fromEntries(items.entries()), 100 * 96],
])("the copy of %s announces its large allocation", (_, collect, bytes) => {
  const items = Array.from({ length: 100 }, (_item, id) => ({ id }));
  const state = { large: collect(items), last: items.at(-1)! };
  const announced: number[] = [];
  const copy = withKnobs({ "stateHash.stepWork": 32 }, () =>
    runSteps(copyFixedState(state, (each) => announced.push(each))),
  ) as typeof state;
  expect(copy).toStrictEqual(state);
  expect(copy.last).not.toBe(state.last);
  const { large } = copy;
  const isCollection = large instanceof Map || large instanceof Set;
  expect([...(isCollection ? large.values() : Object.values(large))].at(-1)).toBe(copy.last);
  expect(announced.at(-1)).toBe(bytes);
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
