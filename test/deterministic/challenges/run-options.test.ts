/** Tests the options of an interactive run: a missing rule and starting logs. */
import { expect, test } from "vitest";
import { SessionDriver } from "@raftarium/sim-cluster/testing";

const RUN = { seed: 1, nodeCount: 3, actions: [], basicElections: true };

test("nodes start with the given logs, and the logs converge once a leader is elected", () => {
  const logs = [[1, 1, 3], [1, 2], []];
  const driver = new SessionDriver().begin({ ...RUN, logs }, 10_000);
  const terms = () => driver.view.nodes.map(({ entries }) => entries.map(({ term }) => term));
  expect(terms()).toEqual(logs);
  expect(driver.view.nodes.map(({ term }) => term)).toEqual([3, 3, 3]);
  driver.send({ kind: "act", id: 1, action: { kind: "campaign", nodeId: 1 } }).wait(5);
  expect(terms().map((log) => log.slice(0, 4).join())).toEqual(logs.map(() => "1,1,3,4"));
  expect(driver.view.violations).toEqual([]);
});

test("every node of a run with a missing rule reports its bug", () => {
  const driver = new SessionDriver();
  const run = { ...RUN, missingRule: "deduplicate" } as const;
  const bugs = driver.begin(run, "leader").view.nodes.map(({ bug }) => bug);
  expect(bugs).toEqual(Array.from({ length: 3 }, () => "a retry is executed again"));
});
