/** Tests when a node's value for a key is known. */
import { clusterOf } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { appliedValueOf } from "./outcomes.ts";

test("a node that has lost its data does not know that a key is missing", () => {
  const { nodes } = clusterOf([{}, { exclusion: "forgotten" }]);
  expect(nodes.map((node) => appliedValueOf(node, "k"))).toEqual([null, undefined]);
});
