/** Tests that compare the rows reported by `RowWindow` with the actual first rows of a state. */
import { labelOf } from "@raftarium/bytes";
import { ROWS_IN_VIEW_MAX, createFold, type RowView } from "@raftarium/observer";
import { expect, test } from "vitest";
import type { StateRow } from "../ports.ts";
import { createRandom } from "../random.ts";
import { RowWindow } from "./row-window.ts";

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

/**
 * Creates a key-value state, a `RowWindow` over it, and an observer's view that is built only from
 * the rows that the window reports.
 */
function setUp(keyCount: number) {
  const state = new Map<string, string>();
  const window = new RowWindow();
  const fold = createFold();
  let reloadCount = 0;
  let sequence = 0;
  const first = (): StateRow[] =>
    [...state]
      .toSorted(([left], [right]) => (left < right ? -1 : 1))
      .slice(0, ROWS_IN_VIEW_MAX)
      .map(([key, value]) => ({ key: labelOf(bytes(key)), value: labelOf(bytes(value)) }));
  const set = (key: string, value: string | null): void => {
    if (value === null) state.delete(key);
    else state.set(key, value);
    window.record([{ key: bytes(key), value: value === null ? null : bytes(value) }]);
  };
  const take = (): readonly RowView[] => {
    sequence += 1;
    const rows = window.take(() => {
      reloadCount += 1;
      return first();
    });
    const stamp = { nodeId: 1, incarnation: 1, sequence, timeUs: sequence };
    fold.apply({ ...stamp, body: { kind: "applied", appliedIndex: sequence, rows } });
    return rows;
  };
  window.reset([]);
  for (let at = 0; at < keyCount; at += 1) set(keyOf(at), "0");
  take();
  reloadCount = 0;
  return {
    set,
    take,
    first,
    shown: () => fold.snapshot().nodes[0]?.rows,
    reloadCount: () => reloadCount,
  };
}

const keyOf = (at: number): string => `key-${String(at).padStart(4, "0")}`;

test("RowWindow reports only the last of several changes to a key", () => {
  const { set, take } = setUp(3);
  set(keyOf(1), "one");
  set(keyOf(1), "two");
  expect(take()).toEqual([{ key: keyOf(1), value: "two" }]);
});

test("RowWindow does not report changes to rows that are not visible", () => {
  const { set, take, reloadCount } = setUp(500);
  for (let at = 200; at < 400; at += 1) set(keyOf(at), "new");
  set(keyOf(450), null);
  expect(take()).toEqual([]);
  expect(reloadCount()).toBe(0);
});

test("when a visible row is deleted, RowWindow reports the row that takes its place", () => {
  const { set, take } = setUp(500);
  set(keyOf(7), null);
  expect(take()).toEqual([
    { key: keyOf(ROWS_IN_VIEW_MAX), value: "0" },
    { key: keyOf(7), value: null },
  ]);
});

test("after random changes, the rows that an observer sees match the first rows of the state", () => {
  const random = createRandom(7);
  const upTo = (bound: number): number => random.integer(0, Math.max(bound, 1) - 1);
  const { set, take, first, shown } = setUp(150);
  for (let round = 0; round < 300; round += 1) {
    const changes = upTo(30);
    // Vary the share of deletes, so that the `RowWindow` repeatedly fills and empties.
    const bias = upTo(3);
    for (let change = 0; change < changes; change += 1) {
      set(keyOf(upTo(220)), upTo(3) < bias ? null : `v${round}`);
    }
    take();
    expect(shown()).toEqual(first());
  }
});

test("the row window reports all rows again after an incomplete change list", () => {
  const window = new RowWindow();
  window.reset([keyOf(1), keyOf(2)].map((key) => ({ key, value: "old" })));
  window.record([{ key: bytes(keyOf(1)), value: null }], true);
  window.record([{ key: bytes(keyOf(3)), value: bytes("new") }]);
  const rows = [{ key: keyOf(3), value: "new" }];
  expect(window.take(() => rows)).toEqual([
    ...rows,
    { key: keyOf(1), value: null },
    { key: keyOf(2), value: null },
  ]);
  expect(window.take(() => rows)).toEqual([]);
});

test("an observer sees the first rows in byte order if labels are shortened or escaped", () => {
  const random = createRandom(7);
  const { set, take, first, shown } = setUp(0);
  const pick = <Item>(items: Item[]): Item => items[random.integer(0, items.length - 1)]!;
  const stems = ["\n", "A", "B".repeat(90), "C", "\x7f"];
  const texts = (rows: readonly RowView[] = []) =>
    rows.map(({ key, value }) => `${key}=${value}`).toSorted();
  for (let round = 0; round < 400; round += 1) {
    const value = pick([null, `${round}`, `${round}`, `${"v".repeat(90)}${round}`]);
    set(pick(stems) + random.integer(0, 40), value);
    take();
    expect(texts(shown())).toEqual(texts(first()));
  }
  expect(shown()).toHaveLength(ROWS_IN_VIEW_MAX);
});
