/** Tests the checker for watch responses. */
import { expect, test } from "vitest";
import { WatchChecker, type WatchedEvent } from "./watch-checker.ts";

const WRITTEN = [
  [],
  [],
  [{ key: "a", value: "1" }],
  [
    { key: "b", value: "2" },
    { key: "a", value: null },
  ],
  [{ key: "a", value: "3" }],
];

const checkerAt = (next: number) =>
  new WatchChecker(
    next,
    (revision) => WRITTEN[revision] ?? [],
    () => true,
  );
const events = (...revisions: number[]): WatchedEvent[] =>
  revisions.flatMap((revision) => WRITTEN[revision]!.map((written) => ({ ...written, revision })));

test("the watch checker reports skipped, duplicated, partial and reordered revisions", () => {
  const good = checkerAt(2);
  expect([
    good.checkEvents(events(2)),
    good.checkEvents(events(3, 4)),
    good.checkProgress(4),
  ]).toEqual([null, null, null]);
  const detail = (problem: string | null) => problem?.replace(/^.* revision \d+ (?=received)/, "");
  expect(detail(checkerAt(2).checkEvents(events(3)))).toBe(
    "received b = 2 at revision 3, where a = 1 at revision 2 comes next",
  );
  expect(detail(checkerAt(2).checkEvents(events(2, 2)))).toBe(
    "received a = 1 at revision 2, where nothing comes next",
  );
  expect(detail(checkerAt(3).checkEvents(events(3).slice(0, 1)))).toBe(
    "received nothing, where the deletion of a at revision 3 comes next",
  );
  expect(detail(checkerAt(3).checkEvents(events(3).toReversed()))).toBe(
    "received the deletion of a at revision 3, where b = 2 at revision 3 comes next",
  );
  expect(detail(checkerAt(4).checkProgress(4))).toBe(
    "received a progress notification at 4, but a = 3 at revision 4 was not delivered",
  );
});

test("a compaction error is valid only if the watch's next revision was compacted", () => {
  const late = checkerAt(2);
  expect(late.checkCompaction(4)).toBeNull();
  expect(late.checkEvents(events(4))).toBeNull();
  expect(late.checkCompaction(4)).toContain("expected revision 5");
});
