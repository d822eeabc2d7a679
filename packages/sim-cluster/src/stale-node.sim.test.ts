/** Tests which nodes of an interactive cluster keep a watch, and which of them read to find out. */
import { CUT, NO_DISK_FAULT, NO_LINK_FAULT, type ClusterAction } from "@raftarium/faults";
import { expect, test } from "vitest";
import { GET_REQUEST, ObservedCluster, PUT_REQUEST } from "./testing/observed-cluster.ts";
import type { ClusterOptions } from "./options.ts";

/** Starts a cluster that node 1 leads, with a watch at `nodeId`. */
function start(nodeId: number, nodeCount = 3, options: Partial<ClusterOptions> = {}) {
  const sim = new ObservedCluster(1, nodeCount, {}, options).run(2);
  sim.act({ kind: "transfer-leadership", nodeId: 1 });
  sim.act({ kind: "client", client: { name: "ann", does: "watch", key: "fruit", nodeId } });
  sim.run(1);
  const put = (at: number) => sim.ask({ ...PUT_REQUEST, nodeId: at })?.outcome;
  const nodesWith = (kind: string): number[] => [
    ...new Set(sim.observations.filter(({ body }) => body.kind === kind).map((one) => one.nodeId)),
  ];
  return { sim, put, nodesWith };
}

test.each([1, 2])("a watch at node %i of a healthy cluster causes no read", (nodeId) => {
  const { sim, put, nodesWith } = start(nodeId);
  for (let count = 0; count < 5; count += 1) {
    put(1);
    sim.run(4);
  }
  expect(nodesWith("read-confirmed")).toEqual([]);
  expect(nodesWith("watcher-notified")).toEqual([nodeId]);
});

test("a busy follower reads, and keeps its watch", () => {
  const { sim, put, nodesWith } = start(2);
  sim.act({ kind: "load", requestsPerSecond: 20 });
  sim.run(12);
  put(1);
  sim.run(1);
  expect(nodesWith("read-confirmed")).toEqual([1]);
  expect(nodesWith("watcher-notified")).toEqual([2]);
});

test.each([
  [400, 300, 600],
  [1000, 300, 300],
  [3500, 1000, 1000],
])(
  "a follower %i ms away keeps its watch with timeouts of %i to %i ms",
  (delayMs, minMs, maxMs) => {
    const { sim, put, nodesWith } = start(2);
    const timing = { heartbeatMs: 50, electionTimeoutMinMs: minMs, electionTimeoutMaxMs: maxMs };
    sim.act({ kind: "timing", timing });
    sim.act({ kind: "link", link: { ...NO_LINK_FAULT, delayMs, source: 2, target: 1 } });
    for (let count = 0; count < 40; count += 1) {
      put(1);
      sim.run(0.2);
    }
    expect(nodesWith("watcher-notified")).toEqual([2]);
  },
);

test.each<[string, ClusterAction]>([
  [
    "request timed out",
    { kind: "link", link: { ...NO_LINK_FAULT, delayMs: 6000, source: 2, target: 1 } },
  ],
  ["no leader", { kind: "partition", groups: [[2], [1, 3]] }],
])("a read that gets no read index in time fails with its cause: %s", (message, fault) => {
  const { sim } = start(1);
  sim.act(fault);
  expect(sim.ask({ ...GET_REQUEST, nodeId: 2 })?.message).toContain(message);
});

test("a follower keeps its watch while it waits out a lengthened election timeout", () => {
  const { sim, put, nodesWith } = start(2);
  const timing = { heartbeatMs: 100, electionTimeoutMinMs: 9000, electionTimeoutMaxMs: 11_000 };
  sim.act({ kind: "timing", timing });
  sim.run(1).act({ kind: "crash", nodeId: 1 });
  sim.run(12);
  put(3);
  sim.run(1);
  expect(nodesWith("watcher-notified")).toEqual([2]);
});

const FAULTS: [string, ClusterAction][] = [
  ["a slow disk", { kind: "disk", nodeId: 2, disk: { ...NO_DISK_FAULT, delayMs: 60_000 } }],
  ["a full disk", { kind: "disk", nodeId: 2, disk: { ...NO_DISK_FAULT, full: true } }],
  ["lost responses", { kind: "link", link: { ...CUT, source: 2, target: 1 } }],
];

test.each(FAULTS)("a watch leaves a follower with %s, except in a released run", (_name, fault) => {
  for (const endsStaleCalls of [true, false]) {
    const { sim, put, nodesWith } = start(2, 3, { endsStaleCalls });
    sim.act(fault);
    // These puts fill the leader's window for the follower, and a WAL segment.
    for (let count = 0; count < 300; count += 1) {
      sim.cluster.ask({ ...PUT_REQUEST, key: "other", value: "x".repeat(1000), nodeId: 1 });
      sim.run(0.005);
    }
    put(1);
    sim.run(9);
    expect(nodesWith("watcher-notified")).toEqual(endsStaleCalls ? [1] : []);
  }
});

test.each([1, 2])("without CheckQuorum, a watch leaves node %i of a minority", (nodeId) => {
  const { sim, nodesWith } = start(nodeId, 5, { basicElections: true });
  const groups = [
    [1, 2],
    [3, 4, 5],
  ];
  sim.act({ kind: "partition", groups });
  sim.run(2).ask({ ...PUT_REQUEST, nodeId: 3 });
  sim.run(8);
  expect(nodesWith("watcher-notified")).toEqual([sim.leaderId]);
});

test("a single node with a slow disk neither reads nor ends its watch", () => {
  const { sim, nodesWith } = start(1, 1);
  sim.act({ kind: "disk", nodeId: 1, disk: { ...NO_DISK_FAULT, delayMs: 60_000 } });
  sim.ask(PUT_REQUEST);
  const before = sim.node(1).watching;
  expect(sim.run(20).node(1).watching).toBe(before);
  expect(nodesWith("read-confirmed")).toEqual([]);
});
