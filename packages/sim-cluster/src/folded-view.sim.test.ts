/** Compares the view that a page folds from observations with the nodes' real state after a fault. */
import type { ClusterAction } from "@raftarium/faults";
import { createFold, type ClusterNode } from "@raftarium/observer";
import { expect, test } from "vitest";
import { ObservedCluster, PUT_REQUEST } from "./testing/observed-cluster.ts";

const ISOLATE: ClusterAction = { kind: "partition", groups: [[1], [2, 3]] };

/** Each fault hits node 1, and is followed by its repair. */
const FAULTS: readonly (readonly [string, fault: ClusterAction, repair: ClusterAction])[] = [
  ["a partition", ISOLATE, { kind: "heal" }],
  ["a crash", { kind: "crash", nodeId: 1 }, { kind: "restart", nodeId: 1 }],
  ["a pause", { kind: "pause", nodeId: 1 }, { kind: "resume", nodeId: 1 }],
];
const CASES = FAULTS.flatMap(([name, fault, repair]) =>
  ["follower", "leader"].flatMap((role) =>
    // A paused node finds the entries in its socket, so it needs no snapshot.
    (fault.kind === "pause" ? ["entries"] : ["entries", "a snapshot"]).map((means) => ({
      name,
      fault,
      repair,
      role,
      means,
    })),
  ),
);

function pickState(node: ClusterNode) {
  const { role, term, votedFor, leaderId, configuration, rows } = node;
  const { firstIndex, lastIndex, commitIndex, appliedIndex, snapshotIndex } = node;
  const indexes = { firstIndex, lastIndex, commitIndex, appliedIndex, snapshotIndex };
  const entries = node.entries.map((entry) => [entry.index, entry.term, entry.description]);
  return { role, term, votedFor, leaderId, configuration, rows, entries, ...indexes };
}

test.each(CASES)(
  "the view equals the nodes' state once a $role has caught up by $means after $name",
  ({ fault, repair, role, means }) => {
    const sim = new ObservedCluster(1, 3).run(2);
    const write = (operation: "put" | "delete", key: string, value = "") =>
      expect(sim.ask({ ...PUT_REQUEST, operation, key, value, nodeId: 2 })?.outcome).toBe("ok");
    sim.act({ kind: "transfer-leadership", nodeId: role === "leader" ? 1 : 2 });
    for (const key of ["changed", "deleted", "kept"]) write("put", key, "old");
    sim.run(0.2).act(fault);
    // An isolated leader appends this write, and must drop it later.
    if (fault === ISOLATE)
      sim.cluster.ask({ ...PUT_REQUEST, key: "lost", nodeId: 1, timeoutMs: 500 }, () => {});
    sim.run(2);
    write("delete", "deleted");
    for (const key of ["added", "changed"]) write("put", key, "new");
    sim.run(0.2);
    if (means === "a snapshot") for (const nodeId of [2, 3]) sim.act({ kind: "snapshot", nodeId });
    sim.act(repair);
    sim.run(3);

    expect(sim.node(1).snapshotIndex > 0).toBe(means === "a snapshot");
    const rows = sim.node(1).rows.map(({ key, value }) => `${key} = ${value}`);
    expect(rows).toEqual(["added = new", "changed = new", "kept = old"]);
    const present = createFold();
    for (const observation of sim.cluster.present()) present.apply(observation);
    expect(sim.view.nodes.map(pickState)).toEqual(present.snapshot().nodes.map(pickState));
  },
);
