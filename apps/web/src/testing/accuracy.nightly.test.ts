/** Checks the web UI's statements against the simulator's state, for 200 seeds. */
import { expect, test } from "vitest";
import { Run, accuracyCases } from "./accuracy-run.ts";

test.each(accuracyCases(200))(
  "every claim is true for seed $seed with $nodeCount nodes at speed $speed",
  ({ seed, nodeCount, speed }) => {
    const run = new Run(seed, nodeCount, speed).play();
    expect([...run.problems].slice(0, 5)).toEqual([]);
    expect(run.checkedCount).toBeGreaterThan(120);
  },
);
