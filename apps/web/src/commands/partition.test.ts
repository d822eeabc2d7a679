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
