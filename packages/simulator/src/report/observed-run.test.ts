/** Tests running a seed with an observer. */
import { createFold } from "@raftarium/observer";
import { expect, test } from "vitest";
import { simulate } from "../fuzz/simulation.ts";
import { hasty } from "../testing/hasty.ts";
import { watchLife } from "./observed-run.ts";

test("an observed run has the same trace hash as an unobserved one, and emits its violation", () => {
  const life = { seed: 1, nodeCount: 3, seconds: 10, sabotage: { wrapStorage: hasty } };
  const fold = createFold();
  let cuts = 0;
  const watched = watchLife(life, (observation) => {
    fold.apply(observation);
    if (observation.body.kind === "links-changed") cuts += 1;
  });
  expect(watched.traceHash).toBe(simulate(life).traceHash);
  const view = fold.snapshot();
  expect(watched.violation).not.toBeNull();
  expect(view.violations).toMatchObject([
    { invariant: watched.violation?.invariant, atUs: watched.simulatedUs },
  ]);
  expect(view.nodes.length).toBeGreaterThanOrEqual(3);
  expect(view.receivedCount).toBeGreaterThan(50);
  expect(cuts).toBeGreaterThan(0);
});
