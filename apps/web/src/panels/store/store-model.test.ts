/** Tests for the store table's model. */
import type { EntryView } from "@raftarium/observer";
import { describe, expect, test } from "vitest";
import { clusterOf, entry, intentTo } from "@raftarium/observer/testing";
import { storeTableOf } from "./store-model.ts";

const row = (key: string, value: string) => ({ key, value });
/** Returns a log entry that puts a value, or deletes the key if `value` is null. */
const command = (index: number, key: string, value: string | null): EntryView => ({
  ...entry(index),
  intent: intentTo(key, value),
});

describe("store table", () => {
  test("a lagging node's values are marked as older or missing", () => {
    const view = clusterOf([
      { role: "leader", appliedIndex: 9, rows: [row("a", "2"), row("b", "7")] },
      { appliedIndex: 8, rows: [row("a", "1")] },
    ]);
    expect(storeTableOf(view).rows).toMatchObject([
      {
        key: "a",
        cells: [
          { value: "2", state: "same" },
          { value: "1", state: "older" },
        ],
      },
      {
        key: "b",
        cells: [
          { value: "7", state: "same" },
          { value: null, state: "missing" },
        ],
      },
    ]);
  });

  test.each([
    ["another entry is committed at its index", 2, 2, []],
    ["an entry of a later term is committed before it", 1, 2, []],
    ["only an entry of its own term is committed", 1, 1, ["a"]],
  ])("an entry is pending only while it can commit: %s", (_, commitIndex, term, keys) => {
    const view = clusterOf([
      { entries: [entry(commitIndex, term)], lastIndex: commitIndex, commitIndex },
      { entries: [{ ...command(2, "a", "1"), term: 1 }], lastIndex: 2 },
    ]);
    expect(storeTableOf(view).rows.map(({ key }) => key)).toEqual(keys);
  });

  test("a key that a lagging node has not yet deleted is marked as older", () => {
    const view = clusterOf([
      { role: "leader", appliedIndex: 9, rows: [] },
      { appliedIndex: 8, rows: [row("a", "1")] },
    ]);
    expect(storeTableOf(view).rows[0]?.cells.map((cell) => cell.state)).toEqual(["same", "older"]);
  });

  test("different values at the same applied index are marked as differing", () => {
    const view = clusterOf([
      { role: "leader", appliedIndex: 9, rows: [row("a", "2")] },
      { appliedIndex: 9, rows: [row("a", "1")] },
    ]);
    expect(storeTableOf(view).rows[0]?.cells[1]?.state).toBe("differs");
  });

  test("the node with the highest applied index is the reference even if it is not the leader", () => {
    const view = clusterOf([
      { role: "leader", appliedIndex: 3, rows: [row("a", "1")] },
      { appliedIndex: 5, rows: [row("a", "2")] },
    ]);
    expect(storeTableOf(view).rows[0]?.cells.map((cell) => cell.state)).toEqual(["older", "same"]);
  });

  test("the last unapplied write to a key is shown as its pending value", () => {
    const view = clusterOf([
      {
        appliedIndex: 1,
        rows: [row("a", "1"), row("b", "2"), row("c", "3")],
        entries: [
          command(1, "a", "1"),
          command(2, "a", null),
          command(3, "b", "8"),
          command(4, "b", "9"),
          command(5, "new", "5"),
        ],
      },
    ]);
    const pending = storeTableOf(view).rows.map(({ key, cells }) => [key, cells[0]?.pending]);
    expect(pending).toEqual([
      ["a", null],
      ["b", "9"],
      ["c", undefined],
      ["new", "5"],
    ]);
  });

  test("a pending write does not affect a key that is a prefix of the written key", () => {
    const view = clusterOf([
      {
        rows: [row("a", "1"), row("a b", "2")],
        entries: [command(1, "a b", null), command(2, "a b", "3")],
      },
    ]);
    const pending = storeTableOf(view).rows.map(({ key, cells }) => [key, cells[0]?.pending]);
    expect(pending).toEqual([
      ["a", undefined],
      ["a b", "3"],
    ]);
  });

  test("the store table of a cluster without nodes is empty", () => {
    expect(storeTableOf(clusterOf([]))).toEqual({ nodes: [], rows: [] });
  });
});
