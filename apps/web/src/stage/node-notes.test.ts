/** Tests that a status which several nodes share becomes one note. */
import { clusterOf, cut, links } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { groupReasonsIntoNotes, blockedNodeReasons } from "./node-notes.ts";

test("after a partition, each side has one note, and each blocked node keeps its own description", () => {
  const nodes = [1, 2, 3, 4, 5].map((nodeId) => ({
    role: nodeId === 1 ? ("leader" as const) : ("follower" as const),
    term: 1,
    leaderId: 1,
  }));
  const cuts = [1, 2].flatMap((a) => [3, 4, 5].flatMap((b) => [cut(a, b), cut(b, a)]));
  const reasons = blockedNodeReasons(clusterOf(nodes, [[0, links(...cuts)]]));
  expect(reasons.map(({ nodeId }) => nodeId)).toEqual(expect.arrayContaining([1, 3, 4, 5]));
  const [minority, ...others] = groupReasonsIntoNotes(reasons);
  expect(minority?.text).toContain("reaches 2 of 5");
  expect(others).toEqual([{ nodeIds: [3, 4, 5], text: "this side does not hear node 1" }]);
});
