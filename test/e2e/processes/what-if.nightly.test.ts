/**
 * Tests that a simulation branched from a live cluster starts in exactly the cluster's state, under
 * load and with nodes down. Set WHAT_IF_TIMES to change the number of repetitions.
 */
import { createClient } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { copiedClusterFrom } from "@raftarium/protocol/cluster-copy";
import { PlaygroundService } from "@raftarium/protocol/playground";
import { COPY_RESTORED_US, SimulatedCluster } from "@raftarium/sim-cluster";
import type { ClusterCopy, CopiedMessage, CopiedProcess } from "@raftarium/sim-cluster";
import { afterAll, beforeAll, expect, test } from "vitest";
import { eventually } from "./spawn.ts";
import { startStablePlayground, type StablePlayground } from "./stable-playground.ts";

const TIMES = Number(process.env["WHAT_IF_TIMES"] ?? 3);
/** The number of writes that are committed before each fault. */
const WRITES_MIN = 50;

let playground: StablePlayground;

beforeAll(async () => {
  playground = await startStablePlayground(["--nodes", "5", "--speed", "1"]);
});

afterAll(() => playground.close());

/**
 * Returns the fields of a cluster copy that the test compares. Omits the state that startup writes
 * to disk, and the messages' send times, which use a different clock.
 */
function comparable({ nodes, messages }: ClusterCopy) {
  return {
    nodes: nodes.map(({ nodeId, incarnation, running }) => ({ nodeId, incarnation, running })),
    messages: messages.map(({ envelope: { sentAtUs: _sentAtUs, ...envelope }, leftUs }) => ({
      envelope,
      leftUs,
    })),
  };
}

test(
  `a simulation branched from a live cluster starts in the same state (${TIMES} repetitions)`,
  { timeout: 100_000 * TIMES },
  async () => {
    const transport = createConnectTransport({ baseUrl: playground.url, httpVersion: "1.1" });
    const service = createClient(PlaygroundService, transport);
    const copyCluster = async (): Promise<ClusterCopy> =>
      copiedClusterFrom<CopiedProcess, CopiedMessage>(await service.copyCluster({}));
    const commitIndex = async () => Number((await playground.leader()).commitIndex ?? 0);
    for (let time = 0; time < TIMES; time += 1) {
      const goal = (await commitIndex()) + WRITES_MIN;
      await service.setLoad({ requestsPerSecond: 500 });
      await eventually("the load to commit writes", async () => (await commitIndex()) >= goal);
      const nodeId = BigInt(1 + (time % 5));
      // Crash a node, pause it or make it campaign before taking the copy.
      if (time % 3 === 0) await service.crashNode({ nodeId });
      else if (time % 3 === 1) await service.pauseNode({ nodeId });
      else await service.campaign({ nodeId });
      await service.freeze({});
      const copy = await copyCluster();
      expect(copy.requestsPerSecond).toBe(500);

      const violations: string[] = [];
      const simulated = new SimulatedCluster({
        seed: 1,
        nodeCount: 5,
        // The copied load would begin its first write at the instant that is compared.
        copy: { ...copy, requestsPerSecond: 0 },
        onObservation: ({ body }) => {
          if (body.kind === "invariant-violated") violations.push(body.explanation);
        },
      });
      simulated.run(COPY_RESTORED_US);
      const again = simulated.copy();
      expect(again).not.toBeNull();
      expect(comparable(again!)).toEqual(comparable(copy));
      simulated.run(1_000_000);
      expect(violations).toEqual([]);

      // The simulation must not have changed the real cluster.
      expect(await copyCluster()).toEqual(copy);
      // Under load, a slow host would get more work the longer a restart takes.
      await service.setLoad({ requestsPerSecond: 0 });
      await service.thaw({});
      if (time % 3 === 0) await service.restartNode({ nodeId });
      else if (time % 3 === 1) await service.resumeNode({ nodeId });
      await playground.electLeader();
    }
  },
);
