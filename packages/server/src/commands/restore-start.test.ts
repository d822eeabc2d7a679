/** Tests where a restored cluster begins, in particular with a backup that has no index. */
import { expect, test } from "vitest";
import { restoreStartOf } from "./restore-start.ts";

const startOf = (takenAt: string, saved = {}) =>
  restoreStartOf({ cluster: "old", stateMachine: "custom", takenAt, ...saved });

test("a restore skips indexes and terms after the saved ones, and keeps the time", () => {
  const saved = { index: 7, term: 3, timeMs: 5 };
  expect(startOf("2026-06-01T00:00:00Z", saved)).toEqual({ index: 1e9 + 7, term: 1003, timeMs: 5 });
});

test("a later backup without an index begins a million indexes higher for each second", () => {
  expect(startOf("2026-01-01T00:00:01Z")).toEqual({ index: 1e9 + 1e6, term: 1000, timeMs: 0 });
  expect(startOf("2026-01-01T00:00:03Z").index).toBe(1e9 + 3e6);
});

test.each([
  ["1970-01-01T00:00:00Z", 1e9],
  ["not a date", 1e9],
  ["9999-01-01T00:00:00Z", 2 ** 52 + 1e9],
])("a backup that is dated %s begins at a safe index", (takenAt, index) => {
  expect(startOf(takenAt).index).toBe(index);
});
