/** Runs the production code under faults for a few seeds. `pnpm test:sim` runs many more. */
import { nodeCountOf, simulate } from "@raftarium/simulator";
import { expect, test } from "vitest";

test("20 simulated runs commit entries and violate no invariant", () => {
  let committed = 0;
  for (let seed = 1; seed <= 20; seed += 1) {
    const result = simulate({ seed, nodeCount: nodeCountOf(seed), seconds: 10 });
    expect(result.violation, `pnpm simulate --seed ${seed} --seconds 10 --explain`).toBeNull();
    committed += result.committedCount;
  }
  expect(committed).toBeGreaterThan(400);
});
