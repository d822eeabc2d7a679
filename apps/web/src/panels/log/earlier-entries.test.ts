/** Tests that entries which have left the view are found in the recorded history. */
import { ENTRIES_IN_VIEW_MAX, createFold, type ClusterView } from "@raftarium/observer";
import { appended, committed, entry, nodeView } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { fillArchive, withEarlierEntries, type EntryArchive } from "./earlier-entries.ts";
import { logTableOf } from "./log-model.ts";

const COUNT = 5 * ENTRIES_IN_VIEW_MAX;
const STEP_US = 10_000;

/** Node 1 commits one entry per step. Node 2 appends as many of another term, and commits none. */
function record(): readonly ClusterView[] {
  const fold = createFold();
  const stamp = { incarnation: 1, sequence: 0, timeUs: 0 };
  for (const nodeId of [1, 2]) fold.apply({ ...stamp, nodeId, body: nodeView(nodeId) });
  const views = [fold.snapshot()];
  for (let index = 1; index <= COUNT; index += 1) {
    fold.apply({ ...stamp, nodeId: 1, body: appended(entry(index, 2)) });
    fold.apply({ ...stamp, nodeId: 1, body: committed(index) });
    fold.apply({ ...stamp, nodeId: 2, body: appended(entry(index, 1)) });
    views.push(fold.snapshot());
  }
  return views;
}

const views = record();
const present = views.at(-1)!;
const history = {
  fromUs: 0,
  toUs: COUNT * STEP_US,
  viewAt: (timeUs: number) => Promise.resolve(views[Math.floor(timeUs / STEP_US)]!),
};

test("the table begins at the first entry of the log", () => {
  expect(logTableOf(present).firstIndex).toBe(1);
});

test.each([1, 195, 500, COUNT - ENTRIES_IN_VIEW_MAX - 5])(
  "the entries from index %i on are found, and are not shown in a log that conflicts",
  async (from) => {
    const range = { from, to: from + 15 };
    const archive: EntryArchive = new Map();
    await fillArchive(archive, history, range);
    const [first, second] = withEarlierEntries(present, archive, range).nodes;
    const expected = Array.from({ length: 16 }, (_, at) => entry(from + at, 2));
    expect(first?.entries.slice(0, 16)).toEqual(expected);
    expect(second).toBe(present.nodes[1]);
  },
);
