/** Tests where a restored cluster begins. */
import { expect, test } from "vitest";
import {
  MissingBumpError,
  firstNumberAfterRecovery,
  restoreStartOf,
  type StartOptions,
} from "./restore-start.ts";

const TAKEN_AT = "2026-02-01T00:00:00Z";
const TAKEN_US = 31 * 86_400e6;
const HOUR_US = 3600e6;

function startOf(afterUs: number, saved = {}, options: StartOptions = {}, isPartial = false) {
  const metadata = { cluster: "old", stateMachine: "kv", takenAt: TAKEN_AT } as const;
  const nowMs = Date.parse(TAKEN_AT) + afterUs / 1000;
  return restoreStartOf(
    { ...metadata, index: 7, revision: 5, ...saved },
    { ...options, isPartial },
    nowMs,
  );
}

test("a restore begins at the clock's microseconds, skips terms, and keeps the time", () => {
  const start = startOf(HOUR_US, { term: 3, timeMs: 5 });
  expect(start).toEqual({ index: TAKEN_US + HOUR_US, term: 1003, timeMs: 5 });
});

test.each(["index", "revision"])(
  "each restore of a backup whose %s is ahead of the clock begins higher",
  (name) => {
    const indexes = [-HOUR_US, 0, 1000].map((afterUs) => startOf(afterUs, { [name]: 1e15 }).index);
    expect(indexes).toEqual([1e15 + 1e9, 1e15 + 1e9, 1e15 + 1e9 + 1000]);
  },
);

test.each([
  ["1970-01-01T00:00:00Z", 1e9 + 5 + TAKEN_US],
  ["not a date", TAKEN_US],
  [TAKEN_AT, TAKEN_US + 1e9],
  ["9999-01-01T00:00:00Z", 2 ** 52 + 1e9],
])("a backup without an index that is dated %s begins at a safe index", (takenAt, index) => {
  expect(startOf(0, { takenAt, index: undefined }).index).toBe(index);
});

test("--bump-revision only raises the number, up to a limit", () => {
  expect([1e9, 1e15].map((bump) => startOf(0, {}, { bump }).index)).toEqual([TAKEN_US, 1e15 + 5]);
  expect(() => startOf(0, {}, { bump: 2 ** 52 })).toThrow(`at most ${2 ** 52 - 5}`);
});

test("several hosts need the proposed bump, with which they agree for a day", () => {
  const bump = TAKEN_US - 5;
  for (const options of [{}, { bump: 1e9 }])
    expect(() => startOf(0, {}, options, true)).toThrow(expect.objectContaining({ bump }));
  for (const hours of [0, 23])
    expect(startOf(hours * HOUR_US, {}, { bump }, true).index).toBe(TAKEN_US);
  expect(() => startOf(25 * HOUR_US, {}, { bump }, true)).toThrow(MissingBumpError);
  expect(startOf(HOUR_US, {}, { keepsRevisions: true }, true).index).toBe(1e9 + 7);
});

test("a bump that was proposed before the node's last restore is refused, also for a newer backup", () => {
  const bump = TAKEN_US - 5;
  const { usedNumber: lastUsedNumber = 0 } = startOf(1e6, {}, { bump }, true);
  for (const revision of [5, 500]) {
    expect(() => startOf(HOUR_US, { revision }, { bump, lastUsedNumber }, true)).toThrow(
      expect.objectContaining({ bump: TAKEN_US + HOUR_US - revision }),
    );
  }
});

test("a used bump is accepted only to repeat the interrupted restore that has recorded it", () => {
  const options = { bump: TAKEN_US - 5, lastUsedNumber: TAKEN_US };
  expect(startOf(0, {}, { ...options, unfinishedIndex: TAKEN_US }, true).index).toBe(TAKEN_US);
  expect(() => startOf(0, {}, { ...options, unfinishedIndex: 7 }, true)).toThrow(MissingBumpError);
});

test("a restore of all nodes begins above a number that a bump has chosen before", () => {
  const { usedNumber: lastUsedNumber = 0 } = startOf(0, {}, { bump: 1e15 });
  for (const bump of [1e15, undefined]) {
    const index = 1e15 + 5 + 1e9;
    expect(startOf(0, {}, { bump, lastUsedNumber })).toMatchObject({ index, usedNumber: index });
  }
});

test("each recovery of a recently restored log begins higher, until the clock decides", () => {
  const numbers = [0, 2000, 4000, 3_600_000].map(
    (afterMs) => firstNumberAfterRecovery(TAKEN_US, Date.parse(TAKEN_AT) + afterMs) - TAKEN_US,
  );
  expect(numbers).toEqual([1e9, 1e9 + 1e6, 1e9 + 2e6, HOUR_US]);
});

test("an older backup begins above the restore of a recently restored cluster's backup", () => {
  const { index, usedNumber: lastUsedNumber = 0 } = startOf(0, { index: TAKEN_US });
  expect(startOf(1e6, {}, { lastUsedNumber }).index).toBeGreaterThan(index);
});

test("a restore leaves a gap above a recorded number that the clock has just passed", () => {
  const lastUsedNumber = startOf(HOUR_US).index - 1;
  expect(startOf(HOUR_US, {}, { lastUsedNumber }).index).toBe(lastUsedNumber + 1e9);
});
