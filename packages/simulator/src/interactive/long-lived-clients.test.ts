/** Tests the long-lived watch and lock clients of an interactive cluster. */
import type { LongLivedClient } from "@raftarium/faults";
import { createFold } from "@raftarium/observer";
import { expect, test } from "vitest";
import { SimulatedCluster } from "./cluster.ts";

const SECOND = 1_000_000;

function createCluster() {
  const fold = createFold();
  const notifications: string[] = [];
  const cluster = new SimulatedCluster({
    seed: 7,
    nodeCount: 3,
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
  run(3);
  return { cluster, fold, notifications, run, client, put };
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
