/** Tests the long-lived watch and lock clients of an interactive cluster. */
import { NO_LINK_FAULT } from "@raftarium/faults";
import type { ClientFaultAction, ClusterAction, LongLivedClient } from "@raftarium/faults";
import { clientById, createFold, locksOf } from "@raftarium/observer";
import { expect, test } from "vitest";
import { SimulatedCluster } from "./index.ts";

const SECOND = 1_000_000;

function createCluster(nodeCount = 3) {
  const fold = createFold();
  const notifications: string[] = [];
  const cluster = new SimulatedCluster({
    seed: 7,
    nodeCount,
    onObservation(observation) {
      fold.apply(observation);
      const { nodeId, body } = observation;
      if (body.kind === "watcher-notified") {
        notifications.push(`${body.client.agent} at ${nodeId}: ${body.count}, ${body.description}`);
      }
    },
  });
  const run = (seconds: number): void => cluster.run(cluster.nowUs + seconds * SECOND);
  const client = (
    name: string,
    does: LongLivedClient["does"],
    key = "",
    nodeId: number | null = null,
  ) => cluster.act({ kind: "client", client: { name, does, key, nodeId } });
  const put = (value: string): void =>
    cluster.ask({
      operation: "put",
      key: "fruit",
      value,
      nodeId: null,
      serializable: false,
      once: false,
      requestId: value,
      timeoutMs: 5000,
    });
  const fault = (clientId: string, kind: ClientFaultAction): void =>
    cluster.act({ kind: "client-fault", clientId, fault: kind });
  const stateOf = (clientId: string) => clientById(fold.snapshot(), clientId)!;
  /** Returns the lock's holder, followed by its waiters. */
  const queue = () =>
    locksOf(fold.snapshot().leases?.leases ?? []).flatMap(({ positions }) =>
      positions.map(({ lease }) => lease.client?.id),
    );
  run(3);
  return { cluster, fold, notifications, run, client, put, fault, stateOf, queue };
}

test("a watch resumes on another node after a crash without missing events", () => {
  const { cluster, notifications, run, client, put } = createCluster();
  const nodeId = cluster.nodeIds.find((id) => id !== cluster.leaderId)!;
  client("reader", "watch", "fruit", nodeId);
  run(1);
  put("apple");
  run(1);
  cluster.act({ kind: "crash", nodeId });
  put("pear");
  put("plum");
  run(2);
  const other = cluster.leaderId;
  expect(notifications).toEqual([
    `reader at ${nodeId}: 1, fruit=apple`,
    `reader at ${other}: 2, fruit=plum`,
  ]);
});

test("a lock passes to the next waiter when its holder pauses for longer than the lease TTL", () => {
  const { fold, run, client } = createCluster();
  const holders = (): string[] =>
    (fold.snapshot().leases?.leases ?? [])
      .flatMap(({ client: by, keys }) => keys.map((key) => ({ ...key, by: by?.agent ?? "" })))
      .toSorted((left, right) => left.revision - right.revision)
      .map(({ by }) => by);
  client("first", "lock", "jobs");
  run(1);
  client("second", "lock", "jobs");
  run(6);
  expect(holders()).toEqual(["first", "second"]);
  client("first", "pause");
  run(7);
  expect(holders()).toEqual(["second"]);
  client("second", "leave");
  run(1);
  expect(holders()).toEqual([]);
});

test.each([
  [0, "paused"],
  [100, "paused"],
  [200, "running"],
  [200, "paused"],
])("contenders keep their leases with a delay of %i ms and a %s leader", (delayMs, health) => {
  const { cluster, run, client, queue } = createCluster(5);
  for (const source of cluster.nodeIds)
    for (const target of cluster.nodeIds.filter((id) => id !== source))
      cluster.act({ kind: "link", link: { ...NO_LINK_FAULT, source, target, delayMs } });
  const names = ["first", "second", "third"];
  for (const [at, name] of names.entries()) {
    client(name, "lock", "jobs", at + 1);
    run(0.5);
  }
  run(2);
  if (health === "paused") cluster.act({ kind: "pause", nodeId: cluster.leaderId! });
  run(7);
  expect(queue()).toEqual(names);
});

test("a lock client's requests carry its name, and its renewals carry its lease ID", () => {
  const { fold, run, client } = createCluster();
  client("first", "lock", "jobs");
  run(3);
  const requests = [...fold.snapshot().requests.values()];
  expect(new Set(requests.map((request) => request.client?.agent))).toEqual(new Set(["first"]));
  const renewals = requests.filter(({ description }) => description.startsWith("renew"));
  expect(renewals.length).toBeGreaterThan(1);
  expect(new Set(renewals.map(({ intent }) => intent?.leaseId))).toEqual(new Set(["1"]));
});

test.each(["cut", "hold-responses"] as const)(
  "with the fault %s, a watch receives its events only after the fault has ended",
  (kind) => {
    const { fold, run, client, put, fault, stateOf } = createCluster();
    client("reader", "watch", "fruit");
    run(1);
    fault("reader", kind);
    put("apple");
    run(2);
    expect(stateOf("reader")).toMatchObject({ fault: kind, watches: [{ revision: 1 }] });
    fault("reader", "restore");
    run(1);
    expect(stateOf("reader").watches).toMatchObject([{ streamId: 1, revision: 2 }]);
    expect(fold.snapshot().outages).toEqual([
      { clientId: "reader", cause: { kind: "fault", fault: kind }, fromUs: 4e6, toUs: 6e6 },
    ]);
  },
);

test.each([
  ["cut", ["second"]],
  ["refuse", ["second"]],
  // The renewals still reach the leader, but the client gives up when none is answered.
  ["hold-responses", ["second"]],
  ["reset", ["first", "second"]],
] as const)("8 s after the fault %s strikes a lock's holder, the queue is %j", (kind, expected) => {
  const { run, client, fault, queue } = createCluster();
  client("first", "lock", "jobs");
  run(1);
  client("second", "lock", "jobs");
  run(1);
  fault("first", kind);
  run(8);
  expect(queue()).toEqual(expected);
});

test("a watch that is disconnected during a compaction is rejected once and then recreated", () => {
  const { cluster, run, client, put, fault, stateOf } = createCluster();
  client("reader", "watch", "fruit");
  run(1);
  fault("reader", "refuse");
  for (const value of ["apple", "pear", "plum"]) put(value);
  run(1);
  expect(stateOf("reader")).toMatchObject({ connections: [], watches: [] });
  cluster.act({ kind: "compact", revision: 0 });
  run(1);
  cluster.act({ kind: "heal" });
  run(2);
  expect(stateOf("reader")).toMatchObject({
    rejected: [{ method: "Watch", code: "COMPACTED", count: 1 }],
    watches: [{ revision: 4 }],
  });
});

test("after a connection reset, a client has no watch until the hold-watches fault ends", () => {
  const { run, client, fault, stateOf } = createCluster();
  client("reader", "watch", "fruit");
  run(1);
  fault("reader", "hold-watches");
  fault("reader", "reset");
  run(2);
  expect(stateOf("reader").watches).toEqual([]);
  fault("reader", "restore");
  run(1);
  expect(stateOf("reader").watches).toHaveLength(1);
});

test("a client retries Lock after its response is lost, and the fault then clears itself", () => {
  const { fold, run, client, fault, stateOf, queue } = createCluster();
  fault("first", "lose-response");
  client("first", "lock", "jobs");
  run(2);
  expect(stateOf("first").fault).toBeUndefined();
  expect(queue()).toEqual(["first"]);
  const [outage] = fold.snapshot().outages ?? [];
  expect(outage).toMatchObject({ cause: { kind: "reset" }, toUs: expect.any(Number) });
});

test("revoking a lease releases its lock, and revoking it again is refused", () => {
  const { cluster, run, client, stateOf, queue } = createCluster();
  client("first", "lock", "jobs");
  run(1);
  const results: string[] = [];
  const revoke: ClusterAction = { kind: "revoke-lease", leaseId: stateOf("first").leaseIds[0]! };
  for (let count = 0; count < 2; count += 1) {
    cluster.act(revoke, ({ message }) => results.push(message));
    run(1);
  }
  expect(queue()).toEqual([]);
  expect(results).toEqual(["", expect.stringContaining("lease not found")]);
  expect(stateOf("first").rejected).toMatchObject([{ method: "LeaseKeepAlive" }]);
});

test("a named client can be addressed by its name, and has no connection after it leaves", () => {
  const { cluster, run, client, fault, stateOf } = createCluster();
  client("reader", "watch", "fruit");
  cluster.act({ kind: "name-client", clientId: "reader", name: "orders" });
  fault("orders", "hold-watches");
  run(1);
  expect(stateOf("reader")).toMatchObject({ name: "orders", fault: "hold-watches" });
  client("reader", "leave");
  run(1);
  expect(stateOf("reader")).toMatchObject({ connections: [], watches: [] });
});

test("the outage of a client that leaves during a fault ends with that fault", () => {
  const { fold, run, client, fault } = createCluster();
  for (const name of ["leaves", "stays"]) client(name, "watch", "fruit");
  run(1);
  for (const name of ["leaves", "stays"]) fault(name, "refuse");
  client("leaves", "leave");
  run(1);
  for (const name of ["leaves", "stays"]) fault(name, "restore");
  run(3);
  const [left, stayed] = fold.snapshot().outages!;
  expect(left).toMatchObject({ clientId: "leaves", toUs: 5e6, isUnserved: true });
  expect(stayed).not.toHaveProperty("isUnserved");
  expect(stayed!.toUs).toBeGreaterThan(5e6);
});

test("a crash of a watch's node is reported as an outage until the watch reconnects elsewhere", () => {
  const { cluster, fold, run, client } = createCluster();
  const nodeId = cluster.nodeIds.find((id) => id !== cluster.leaderId)!;
  client("reader", "watch", "fruit", nodeId);
  run(1);
  cluster.act({ kind: "crash", nodeId });
  run(1);
  const cause = { kind: "node", nodeId, health: "crashed" };
  expect(fold.snapshot().outages).toMatchObject([{ cause, fromUs: 4e6, toUs: 4.2e6 }]);
});
