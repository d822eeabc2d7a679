/** Tests that the offered repair ends the wait of a write. */
import type { ClusterAction } from "@raftarium/faults";
import { ObservedCluster } from "@raftarium/sim-cluster/testing";
import { expect, test } from "vitest";
import { REQUEST_DEFAULTS } from "../../commands/types.ts";
import { remedyFor } from "./remedy.ts";

const PUT = {
  ...REQUEST_DEFAULTS,
  operation: "put",
  key: "k",
  requestId: "put",
  nodeId: 1,
} as const;
const SPLIT: ClusterAction = { kind: "partition", groups: [[1], [2]] };
const CRASH: ClusterAction = { kind: "crash", nodeId: 2 };

test.each<readonly [string, readonly ClusterAction[]]>([
  ["Heal the partition", [SPLIT]],
  ["Bring back node 2", [CRASH]],
  ["Bring back node 1", [{ kind: "pause", nodeId: 1 }]],
  ["Heal the links and nodes", [SPLIT, CRASH]],
])("'%s' lets a waiting write commit", (label, faults) => {
  const sim = new ObservedCluster(1, 2).run(1);
  for (const fault of faults) sim.act(fault);
  const outcomes: string[] = [];
  sim.run(1.5).cluster.ask(PUT, ({ outcome }) => void outcomes.push(outcome));
  const remedy = remedyFor(sim.run(0.1).view, [1]);
  expect([remedy?.label, outcomes]).toEqual([label, []]);
  for (const action of remedy!.actions) sim.act(action);
  expect(remedyFor(sim.run(1.5).view, [1])).toBeNull();
  expect(outcomes).toEqual(["ok"]);
});

test("'Repair the disks' lets a write commit after full disks have failed one", () => {
  const sim = new ObservedCluster(1, 2).run(1);
  for (const nodeId of [1, 2])
    sim.act({ kind: "disk", nodeId, disk: { delayMs: 0, fail: false, full: true } });
  const outcomes: string[] = [];
  sim.run(1.5).cluster.ask(PUT, ({ outcome }) => void outcomes.push(outcome));
  const remedy = remedyFor(sim.run(1).view, []);
  expect(remedy?.label).toBe("Repair the disks");
  for (const action of remedy!.actions) sim.act(action);
  sim
    .run(2)
    .cluster.ask({ ...PUT, requestId: "again" }, ({ outcome }) => void outcomes.push(outcome));
  sim.run(1);
  expect(outcomes).toEqual(["failed", "ok"]);
});
