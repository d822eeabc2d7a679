/** Tests that a copied cluster has the same state as the original and continues from it. */
import { leaderOf, nodeById } from "@raftarium/observer";
import { describe, expect, test } from "vitest";
import { createRng } from "@raftarium/sim-environment/base/rng";
import { SessionDriver } from "./testing/session-driver.ts";
import { SimulatedCluster } from "./index.ts";
import { clusterOptionsOf } from "./branch.ts";
import { sabotageOf } from "./variant-code.ts";
import { COPY_RESTORED_US, type ClusterCopy } from "./copy.ts";

/** Creates a cluster and collects the explanations of its invariant violations. */
function createCluster(copy?: ClusterCopy) {
  const violations: string[] = [];
  const cluster = new SimulatedCluster({
    seed: 7,
    nodeCount: 5,
    onObservation: ({ body }) => {
      if (body.kind === "invariant-violated") violations.push(body.explanation);
    },
    ...(copy !== undefined && { copy }),
  });
  return { cluster, violations };
}

/**
 * Strips the fields that may legitimately differ between a cluster and its copy: the files, which a
 * node modifies at startup, and the send times of messages.
 */
function comparable({ nodes, messages }: ClusterCopy) {
  return {
    nodes: nodes.map(({ files: _files, ...rest }) => rest),
    messages: messages.map(({ envelope: { sentAtUs: _sentAtUs, ...envelope }, leftUs }) => ({
      envelope,
      leftUs,
    })),
  };
}

function copyOf(cluster: SimulatedCluster): ClusterCopy {
  for (let tries = 0; tries < 1000; tries += 1) {
    const copy = cluster.copy();
    if (copy !== null) return copy;
    cluster.run(cluster.nowUs + 50);
  }
  throw new Error("expected a time with no write in flight, found none");
}

describe("a copied cluster", () => {
  test("a copied cluster has the same state as the original under load, crashes and elections", () => {
    const rng = createRng(1);
    const { cluster, violations } = createCluster();
    cluster.act({ kind: "load", requestsPerSecond: 60 });
    for (let round = 0; round < 6; round += 1) {
      const nodeId = rng.integer(1, 5);
      const kind = rng.happens(0.5) ? "crash" : "campaign";
      cluster.act({ kind, nodeId });
      cluster.run(cluster.nowUs + rng.integer(1000, 1_500_000));
      const copy = copyOf(cluster);
      const other = createCluster(copy);
      other.cluster.run(COPY_RESTORED_US);
      expect(comparable(copyOf(other.cluster))).toEqual(comparable(copy));
      other.cluster.run(1_500_000);
      expect(other.violations).toEqual([]);
      if (kind === "crash") cluster.act({ kind: "restart", nodeId });
    }
    expect(violations).toEqual([]);
  });

  test("a copy continues with its original's delay, load and steady writes, under today's rules", () => {
    const { cluster } = createCluster();
    cluster.run(2_000_000);
    const settings = { extraDelayMs: 20, requestsPerSecond: 100, hasSteadyWrites: true };
    const run = { seed: 1, nodeCount: 5, actions: [], copy: { ...copyOf(cluster), ...settings } };
    const { view } = new SessionDriver().begin(run, 0, { speed: 1, frozen: false }).wait(1);
    expect(view).toMatchObject({
      extraDelayMs: 20,
      load: { requestsPerSecond: 100 },
      hasSteadyWrites: true,
    });
    // A write needs two hops.
    expect(view.load?.latencyMs).toBeGreaterThan(2 * (12 + 20));
    expect(clusterOptionsOf(run, null, sabotageOf)).toMatchObject({
      endsStaleCalls: true,
      finishesLateChanges: true,
    });
  });

  test("a session can start from a copied cluster, but cannot branch before the time of the copy", () => {
    const { cluster } = createCluster();
    cluster.run(2_000_000);
    const leaderId = cluster.leaderId!;
    const run = { seed: 1, nodeCount: 5, actions: [], copy: copyOf(cluster) };
    const driver = new SessionDriver().begin(run, 0, { speed: 1, frozen: false });
    expect(leaderOf(driver.view)?.nodeId).toBe(leaderId);
    driver.wait(1);
    driver.send({ kind: "part", shownUs: 0, speed: { speed: 1, frozen: false } });
    driver.send({ kind: "act", id: 1, action: { kind: "crash", nodeId: leaderId } }).wait(3);
    expect(nodeById(driver.view, leaderId)?.health).toBe("crashed");
    expect(leaderOf(driver.view)?.nodeId).not.toBe(leaderId);
    expect(leaderOf(driver.view)).toBeDefined();
  });
});
