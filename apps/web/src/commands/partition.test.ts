/** Tests for the sides that the Partition button chooses. */
import { clusterOf, killed } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { splitWithLeaderInMinority } from "./partition.ts";

const FIVE = [{}, {}, { role: "leader", term: 1 } as const, {}, {}];

test.each([
  { crashed: [], sides: "3,4 | 5,1,2" },
  { crashed: [4], sides: "3,4 | 5,1,2" },
  { crashed: [5], sides: "3 | 4,5,1,2" },
  { crashed: [2], sides: "3 | 4,5,1,2" },
])("with $crashed crashed, the side without the leader has a running majority", (each) => {
  const view = clusterOf(
    FIVE,
    each.crashed.map((nodeId) => [nodeId, killed]),
  );
  expect(splitWithLeaderInMinority(view).join(" | ")).toBe(each.sides);
});

test.each([
  { layout: "123 45", sides: "3,2 | 1,4,5" },
  { layout: "12 345", sides: "3,4 | 5,1,2" },
  { layout: "12 34 5", sides: "3,4 | 1,2,5" },
])("in the sites $layout, the leader is in a minority, and no other site is split", (each) => {
  const groups = each.layout.split(" ").map((ids) => ({ nodeIds: Array.from(ids, Number) }));
  const view = { ...clusterOf(FIVE), sites: { groups, roundTripMs: 80 } };
  expect(splitWithLeaderInMinority(view).join(" | ")).toBe(each.sides);
});
