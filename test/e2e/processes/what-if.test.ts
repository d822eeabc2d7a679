/**
 * A simulation that goes on from a live cluster begins as exactly that, under load, with nodes down:
 * compared field by field. WHAT_IF_TIMES=100 looks so often.
 */
import { createClient } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { copiedClusterFrom } from "@raftarium/protocol/cluster-copy";
import { PlaygroundService } from "@raftarium/protocol/playground";
import { COPY_BEGINS_US, SimulatedCluster } from "@raftarium/simulator/cluster";
import type { ClusterCopy, CopiedMessage, CopiedProcess } from "@raftarium/simulator/cluster";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startPlayground, type Playground } from "./playground.ts";

const TIMES = Number(process.env["WHAT_IF_TIMES"] ?? 3);

let playground: Playground;

beforeAll(async () => {
  playground = await startPlayground(["--nodes", "5", "--speed", "1"]);
});

afterAll(() => playground.close());

/** Without what a start writes to disk, and the moments of sending, which are on another clock. */
function comparable({ nodes, messages }: ClusterCopy) {
  return {
    nodes: nodes.map(({ nodeId, incarnation, running }) => ({ nodeId, incarnation, running })),
    messages: messages.map(({ envelope: { sentAtUs: _sentAtUs, ...envelope }, leftUs }) => ({
      envelope,
      leftUs,
    })),
  };
}

test(`begins as the cluster was, ${TIMES} times`, { timeout: 100_000 * TIMES }, async () => {
  const transport = createConnectTransport({ baseUrl: playground.url, httpVersion: "1.1" });
  const service = createClient(PlaygroundService, transport);
  const copied = async (): Promise<ClusterCopy> =>
    copiedClusterFrom<CopiedProcess, CopiedMessage>(await service.copyCluster({}));
  await service.setLoad({ requestsPerSecond: 500 });
  for (let time = 0; time < TIMES; time += 1) {
    const nodeId = BigInt(1 + (time % 5));
    // One node is down, paused, or has just campaigned.
    if (time % 3 === 0) await service.crashNode({ nodeId });
    else if (time % 3 === 1) await service.pauseNode({ nodeId });
    else await service.campaign({ nodeId });
    await service.freeze({});
    const copy = await copied();

    const broken: string[] = [];
    const simulated = new SimulatedCluster({
      seed: 1,
      nodeCount: 5,
      copy,
      onObservation: ({ body }) => {
        if (body.kind === "invariant-violated") broken.push(body.explanation);
      },
    });
    simulated.run(COPY_BEGINS_US);
    const again = simulated.copy();
    expect(again).not.toBeNull();
    expect(comparable(again!)).toEqual(comparable(copy));
    simulated.run(1_000_000);
    expect(broken).toEqual([]);

    // Nobody has touched the real one.
    expect(await copied()).toEqual(copy);
    await service.thaw({});
    if (time % 3 === 0) await service.restartNode({ nodeId });
    else if (time % 3 === 1) await service.resumeNode({ nodeId });
    await playground.leader();
  }
});
