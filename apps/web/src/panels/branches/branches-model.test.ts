/** Tests for the comparison of simulation branches. */
import type { Branch } from "@raftarium/sim-cluster";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { divergedAtUs, formatDifference } from "./branches-model.ts";

/** Generates a tree of branches, each forking from an earlier one at a random time. */
const tree = fc
  .array(fc.tuple(fc.nat(), fc.integer({ min: 1, max: 1000 })), { minLength: 1, maxLength: 7 })
  .map((forks) => [
    { id: 1, parentId: null, partedUs: 0, begunBy: null, endUs: 0 },
    ...forks.map(([from, partedUs], at): Branch => {
      const parentId = 1 + (from % (at + 1));
      return { id: at + 2, parentId, partedUs, begunBy: null, endUs: 0 };
    }),
  ]);

/**
 * Returns a branch's history as a list of segments. Each is a pair of its start time and the id of
 * the branch that produced it.
 */
function segmentsOf(
  branches: readonly Branch[],
  id: number,
  untilUs = Infinity,
): [number, number][] {
  const branch = branches.find((each) => each.id === id)!;
  const { parentId, partedUs } = branch;
  const fromUs = parentId === null ? 0 : partedUs;
  const own: [number, number][] = untilUs > fromUs ? [[fromUs, id]] : [];
  return parentId === null
    ? own
    : [...segmentsOf(branches, parentId, Math.min(untilUs, partedUs)), ...own];
}

function branchAt(segments: readonly [number, number][], atUs: number): number {
  return segments.findLast(([fromUs]) => fromUs <= atUs)![1];
}

test("two branches share their history exactly until the divergence time", async () => {
  await fc.assert(
    fc.property(tree, fc.nat(), fc.nat(), (branches, left, right) => {
      const here = 1 + (left % branches.length);
      const other = 1 + (right % branches.length);
      fc.pre(here !== other);
      const atUs = divergedAtUs(branches, here, other);
      expect(divergedAtUs(branches, other, here)).toBe(atUs);
      const histories = [segmentsOf(branches, here), segmentsOf(branches, other)] as const;
      for (let us = 0; us < atUs; us += 1) {
        expect(branchAt(histories[0], us)).toBe(branchAt(histories[1], us));
      }
      expect(branchAt(histories[0], atUs)).not.toBe(branchAt(histories[1], atUs));
    }),
    { numRuns: 50 },
  );
});

test("log and leader differences between branches are formatted as table rows", () => {
  const entry = { term: 2, description: "x=1" };
  expect(
    formatDifference({ kind: "log", nodeIds: [1, 3], index: 7, here: entry, there: null }),
  ).toEqual(["Logs of nodes 1 and 3, from index 7", "x=1 (term 2)", "it ends before"]);
  expect(formatDifference({ kind: "leader", here: null, there: 2 })).toEqual([
    "Leader",
    "none",
    "node 2",
  ]);
});
