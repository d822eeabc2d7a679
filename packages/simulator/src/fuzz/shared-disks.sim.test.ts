/** Tests that nodes on disks of a fixed capacity recover once another program returns their space. */
import { expect, test } from "vitest";
import { simulate } from "./simulation.ts";

test.each([2, 3, 10])("a node whose disk was full recovers by itself in seed %i", (seed) => {
  const { violation, faults } = simulate({ seed, nodeCount: 3, seconds: 5, sharesDisks: true });
  expect(violation).toBeNull();
  expect(faults).toContainEqual(["space returned to a full disk", 1]);
});
