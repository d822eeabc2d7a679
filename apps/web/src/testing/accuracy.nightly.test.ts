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

test("commits have a quorum after four nodes are added to a cluster at real time", () => {
  const run = new Run(42, 5, 1);
  for (let step = 0; step < 80; step += 1) {
    if (step < 48 && step % 12 === 0) run.act({ kind: "add-node" });
    if (step >= 48 && step % 4 === 0) run.ask("put");
    run.step();
  }
  expect([...run.problems]).toEqual([]);
});
