/** Tests for the comparison of simulation branches. */
import type { Future } from "@raftarium/simulator/cluster";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { partedAtUs, rowOf } from "./futures-model.ts";

/** Generates a tree of branches, each forking from an earlier one at a random time. */
const tree = fc
  .array(fc.tuple(fc.nat(), fc.integer({ min: 1, max: 1000 })), { minLength: 1, maxLength: 7 })
  .map((partings) => [
    { id: 1, parentId: null, partedUs: 0, begunBy: null, endUs: 0 },
    ...partings.map(([from, partedUs], at): Future => {
      const parentId = 1 + (from % (at + 1));
      return { id: at + 2, parentId, partedUs, begunBy: null, endUs: 0 };
    }),
  ]);

/**
 * Returns a branch's history as segments of start time and the id of the branch that produced them.
 */
function storyOf(futures: readonly Future[], id: number, untilUs = Infinity): [number, number][] {
  const future = futures.find((each) => each.id === id)!;
  const { parentId, partedUs } = future;
  const fromUs = parentId === null ? 0 : partedUs;
  const own: [number, number][] = untilUs > fromUs ? [[fromUs, id]] : [];
  return parentId === null
    ? own
    : [...storyOf(futures, parentId, Math.min(untilUs, partedUs)), ...own];
}

function whoseAt(story: readonly [number, number][], atUs: number): number {
  return story.findLast(([fromUs]) => fromUs <= atUs)![1];
}

test("two branches share their history exactly until the divergence time", () => {
  fc.assert(
    fc.property(tree, fc.nat(), fc.nat(), (futures, left, right) => {
      const here = 1 + (left % futures.length);
      const other = 1 + (right % futures.length);
      fc.pre(here !== other);
      const atUs = partedAtUs(futures, here, other);
      expect(partedAtUs(futures, other, here)).toBe(atUs);
      const stories = [storyOf(futures, here), storyOf(futures, other)] as const;
      for (let us = 0; us < atUs; us += 1) {
        expect(whoseAt(stories[0], us)).toBe(whoseAt(stories[1], us));
      }
      expect(whoseAt(stories[0], atUs)).not.toBe(whoseAt(stories[1], atUs));
    }),
    { numRuns: 50 },
  );
});

test("log and leader differences between branches are formatted as table rows", () => {
  const entry = { term: 2, description: "x=1" };
  expect(rowOf({ kind: "log", nodeIds: [1, 3], index: 7, here: entry, there: null })).toEqual([
    "Logs of nodes 1 and 3, from index 7",
    "x=1 (term 2)",
    "it ends before",
  ]);
  expect(rowOf({ kind: "leader", here: null, there: 2 })).toEqual(["Leader", "none", "node 2"]);
});
