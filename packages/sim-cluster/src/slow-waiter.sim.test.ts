/** Tests when a follower whose reads time out sends a lock's waiter to another node. */
import { NO_LINK_FAULT, type ClusterAction } from "@raftarium/faults";
import { Lease } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import { REQUIRE_LEADER } from "@raftarium/client-core";
import { expect, test } from "vitest";
import { VirtualClient, onceAt } from "@raftarium/sim-environment/clients/virtual-client";
import { GET_REQUEST } from "./testing/observed-cluster.ts";
import { createClientSide } from "./client-side.ts";
import { InteractiveCluster } from "./cluster.ts";

const ignore = (): void => undefined;

/** Starts a cluster that node 1 leads, with a holder at node 1 and a waiter at node 2. */
function start({ headers = REQUIRE_LEADER, endsStaleCalls = true, electionMs = 1000 } = {}) {
  let client!: VirtualClient;
  const options = { seed: 1, nodeCount: 3, onObservation: null, endsStaleCalls };
  const cluster = new InteractiveCluster(options, (ports, emit) => {
    client = new VirtualClient(ports, "waiter");
    return createClientSide(ports, emit);
  });
  const act = (action: ClusterAction) => cluster.act(action, ignore);
  /** The reads of another client keep node 2 current, even if they complete after their timeout. */
  const run = (seconds: number) => {
    for (let half = 0; half < 2 * seconds; half += 1) {
      cluster.ask({ ...GET_REQUEST, nodeId: 2 }, ignore);
      cluster.run(cluster.nowUs + 500_000);
    }
  };
  const delay = (delayMs: number, source = 1, target = 2) =>
    act({ kind: "link", link: { ...NO_LINK_FAULT, delayMs, source, target } });
  const replies: string[] = [];
  const join = (lease: bigint, nodeId: number) => {
    const plan = { ...onceAt(nodeId, "write", 600_000), headers };
    client.call(Lock.method.lock, { name: Uint8Array.of(1), lease }, plan, ({ outcome }) => {
      if (lease === 2n) replies.push(`${outcome} at ${nodeId}`);
      if (outcome !== "ok") join(lease, 3);
    });
  };
  const release = () =>
    client.call(Lease.method.leaseRevoke, { ID: 1n }, onceAt(1, "write"), ignore);

  run(2);
  act({ kind: "transfer-leadership", nodeId: 1 });
  run(1);
  const timeouts = { electionTimeoutMinMs: electionMs, electionTimeoutMaxMs: electionMs + 1000 };
  act({ kind: "timing", timing: { heartbeatMs: 100, ...timeouts } });
  for (const ID of [1n, 2n]) {
    client.call(Lease.method.leaseGrant, { ID, TTL: 600n }, onceAt(1, "write"), ignore);
    run(0.5);
    join(ID, Number(ID));
  }
  run(1);
  return { act, run, delay, release, replies };
}

function repliesAfterRelease(delayMs: number, options: Parameters<typeof start>[0] = {}) {
  const { run, delay, release, replies } = start(options);
  // A sudden delay would make the follower lose its leader.
  for (let ms = 250; ms <= delayMs; ms += 250) {
    delay(ms);
    run(0.5);
  }
  release();
  run(30);
  return replies;
}

test.each([500, 3000])("a waiter gets its turn at a follower that is %i ms behind", (delayMs) => {
  expect(repliesAfterRelease(delayMs)).toEqual(["ok at 2"]);
});

test.each([4000, 5500, 7000, 10_000])(
  "a waiter leaves a follower that is %i ms behind",
  (delayMs) => {
    expect(repliesAfterRelease(delayMs)).toEqual(["unknown at 2", "ok at 3"]);
  },
);

test.each([
  ["without hasleader", { headers: { hasleader: "false" } }],
  ["in a released run", { endsStaleCalls: false }],
])("a waiter %s stays at a slow follower", (_title, options) => {
  expect(repliesAfterRelease(5500, options)).toEqual([]);
});

test("a waiter whose read coincides with the leader's crash outlasts a long election timeout", () => {
  const { act, run, delay, release, replies } = start({ electionMs: 20_000 });
  delay(1000, 2, 1);
  release();
  run(0.5);
  act({ kind: "crash", nodeId: 1 });
  run(18);
  expect(replies).toEqual([]);
  run(10);
  expect(replies).toEqual(["ok at 2"]);
});
