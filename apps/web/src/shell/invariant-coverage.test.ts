/** Tests that a pass of the safety checks names what they could not observe. */
import { clusterOf, configured, health, type ObservationSpec } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { describeUnchecked, formatPass } from "./invariant-coverage.ts";

function textsAfter(...observations: ObservationSpec[]): readonly string[] {
  const view = clusterOf(3, observations);
  return [formatPass(view), ...describeUnchecked(view)];
}

test("a crashed node, or events that only the browser missed, leave a pass unqualified", () => {
  expect(textsAfter([2, health("crashed")], [0, { kind: "gap", droppedCount: 9 }])).toEqual([
    "Safety checks: passing",
  ]);
});

test("a pass names the members that refuse the observer or were not discovered", () => {
  expect(
    textsAfter(
      [1, configured([1, 2, 3, 4])],
      [1, { kind: "attached", clockErrorUs: 5 }],
      [2, health("silent", { cause: "wrong token" })],
    ),
  ).toEqual([
    "Safety checks: passing on 2 of 4 nodes",
    "Nodes 2 and 4 cannot be observed.",
    'The error for node 2 is "wrong token".',
  ]);
});

test("a pass names the nodes whose events were lost", () => {
  expect(textsAfter([3, { kind: "gap", droppedCount: 9 }])).toEqual([
    "Safety checks: passing, with gaps",
    "Some events of node 3 were lost, and were not checked.",
  ]);
});
