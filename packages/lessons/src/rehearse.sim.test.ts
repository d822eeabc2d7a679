/** Tests that actions from real processes have the same effect in a simulation. */
import type { ClusterAction } from "@raftarium/faults";
import { expect, test } from "vitest";
import { ObservedRun } from "./challenges/observed-run.ts";
import { rehearse } from "./rehearse.ts";

const crashLeader = (nodeId: number): ClusterAction => ({
  kind: "crash",
  nodeId,
  leaderId: nodeId,
});
const inTurn = (...actions: ClusterAction[]) =>
  actions.map((action, at) => ({ atUs: at * 1000, action }));

test("each crash hits the leader, and a restart reaches the node that crashed", () => {
  const recorded = inTurn(crashLeader(7), crashLeader(2), { kind: "restart", nodeId: 7 });
  const { run, differences } = rehearse(recorded, [1, 2, 4, 5, 7]);
  const { cluster } = new ObservedRun(run);
  const [first, second] = run.actions.map(({ atUs, action }) => {
    cluster.run(atUs);
    const { leaderId } = cluster;
    cluster.act(action);
    return leaderId;
  });
  expect(run.actions).toMatchObject(
    [first, second, first].map((nodeId) => ({ action: { nodeId } })),
  );
  expect(differences).toEqual([]);
});

test("a step, a missing leader and a rejected action are reported as differences", () => {
  const step = { kind: "step", step: { what: "next" } } as const;
  const recorded = inTurn(step, crashLeader(1), crashLeader(2), { kind: "restart", nodeId: 2 });
  expect(rehearse(recorded, [1, 2]).differences).toEqual([
    expect.stringContaining("Manual steps"),
    expect.stringContaining("needs a leader"),
    expect.stringContaining("Cannot start"),
  ]);
});
