/** Tests the steps of a pod that joins a cluster or is scaled down. */
import { membersOf } from "@raftarium/raft";
import { expect, test } from "vitest";
import { AddressCluster, type AddressClusterNode } from "@raftarium/node/testing/address-cluster";
import { podOf } from "./pod.ts";
import { nextJoinStep, nextLeaveStep, podRecord } from "./reconcile.ts";

const PEERS = { 1: "db-0.db:1", 2: "db-1.db:1", 3: "db-2.db:1" };

function found() {
  const cluster = new AddressCluster();
  for (const id of [1, 2, 3]) cluster.start(id, PEERS);
  cluster.settle();
  const { leader } = cluster;
  const stepOf = (host: AddressClusterNode, address = host.address) => {
    const { configuration } = leader.raft.committedConfiguration();
    const members = membersOf(configuration).map((id) => ({
      id,
      address: configuration.addresses[id]!,
    }));
    return nextLeaveStep(address, host.raft, members);
  };
  return { cluster, leader, stepOf };
}

test("a pod forgets its id only once its removal is committed", () => {
  const { cluster, leader, stepOf } = found();
  cluster.partition(leader);
  const change = { kind: "remove", nodeId: leader.id } as const;
  cluster.step(leader, { kind: "change-configuration", id: 1, change });
  expect(stepOf(leader)).toBe("remove");
  cluster.partition();
  cluster.settle();
  expect(stepOf(leader)).toBe("forget");
});

test.each(["db-3.db:1", "db-0.staging:1"])("a copy at %s does not remove the original", (at) => {
  const { cluster, leader, stepOf } = found();
  const copy = cluster.start(leader.id, { [leader.id]: at }, { directory: cluster.copy(leader) });
  cluster.settle();
  expect(stepOf(copy)).toBe("keep");
});

test("a pod removes its member if the log spells the pod's address differently", () => {
  const { leader, stepOf } = found();
  expect(stepOf(leader, leader.address.replace(":", ".default.svc:"))).toBe("remove");
});

test.each([false, true])(
  "a new volume replaces the pod's member at another spelling (addition requested: %s)",
  (hasRequestedAddition) => {
    const members = [
      { id: 1, address: "db-10.db:1" },
      { id: 2, address: "db-1.db:1" },
    ];
    const step = nextJoinStep("db-1.db.default.svc:1", members, hasRequestedAddition);
    expect(step).toEqual({ kind: "remove", id: 2 });
  },
);

test("a founder gets its record only once its log has a durable entry", () => {
  const { leader } = found();
  const peers = [{ id: leader.id, address: leader.address }];
  const pod = podOf(`db-${leader.id - 1}`, peers);
  const status = leader.raft.status();
  expect(podRecord(pod, { ...status, durableIndex: 0 }, null, peers)).toBeNull();
  expect(podRecord(pod, status, null, peers)).toEqual({ id: leader.id, peers, isFounder: true });
});

test("a new volume replaces the pod's member if that has several addresses", () => {
  const members = [{ id: 2, address: "10.0.0.5:1,db-1.db:1" }];
  expect(nextJoinStep("db-1.db:1", members, false)).toEqual({ kind: "remove", id: 2 });
});
