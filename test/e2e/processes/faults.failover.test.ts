/**
 * Kills and pauses real nodes under load, then checks durability and linearizability.
 * These tests are not deterministic and cover one execution each; the simulator provides the
 * systematic coverage.
 */
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { SharedKeyClients } from "./linearizability.ts";
import { NodeClient } from "./node-client.ts";
import { startPlayground, type Playground } from "./playground.ts";
import { eventually } from "./spawn.ts";
import { Writers } from "./writers.ts";

let playground: Playground;

beforeAll(async () => {
  playground = await startPlayground(["--nodes", "5", "--speed", "1"]);
});

afterAll(() => playground.close());

afterEach(async () => expect(await playground.violations()).toEqual([]));

/** Waits until all nodes are running and have the same applied index. */
function waitForConvergence(): Promise<true> {
  return eventually("all nodes at the same applied index", async () => {
    const nodes = await playground.nodes();
    const [first] = nodes;
    const same = nodes.every(
      (node) => node.health === "HEALTH_RUNNING" && node.appliedIndex === first?.appliedIndex,
    );
    return same;
  });
}

async function startSharedKeyClients(name: string): Promise<SharedKeyClients> {
  const nodes = await playground.nodes();
  return new SharedKeyClients(
    playground,
    name,
    nodes.map(({ id }) => id),
  );
}

describe("durability and linearizability under load", () => {
  test("no acknowledged write is lost and the history is linearizable when the leader is killed repeatedly", async () => {
    const writers = new Writers(playground, "kill", 8, 50);
    const clients = await startSharedKeyClients("kill");
    await writers.waitForWrites(50);
    await clients.waitForOperations(30);
    for (let time = 0; time < 3; time += 1) {
      const leader = await playground.leader();
      const restarted = clients.markFault(`node ${leader.id} killed`);
      await playground.call("CrashNode", { nodeId: leader.id });
      await playground.leader([leader.id]);
      await writers.waitForWrites(50);
      await clients.waitForOperations(20);
      await playground.call("RestartNode", { nodeId: leader.id });
      restarted();
    }
    await Promise.all([writers.stop(), clients.stop()]);
    await waitForConvergence();
    await clients.expectLinearizable();
    await writers.expectNothingLost();
  });

  test("no acknowledged write is lost and the history is linearizable when a deposed leader resumes with reads queued", async () => {
    const writers = new Writers(playground, "pause", 8, 50);
    const clients = await startSharedKeyClients("pause");
    await writers.waitForWrites(50);
    await clients.waitForOperations(30);
    const leader = await playground.leader();
    const oldLeaderClient = new NodeClient(leader.address);
    onTestFinished(() => oldLeaderClient.close());
    expect(await clients.readConcurrently(oldLeaderClient, 1)).toBeGreaterThan(0);
    const resumed = clients.markFault(`node ${leader.id} paused`);
    await playground.call("PauseNode", { nodeId: leader.id });
    const next = await playground.leader([leader.id]);
    await writers.waitForWrites(50);
    await clients.waitForOperations(30);
    // The paused node has stale data and still believes that it is the leader. These reads wait in
    // its socket until it resumes, and it must not serve them without contacting a quorum.
    await clients.overwriteAll(next.id);
    const successfulReads = clients.readConcurrently(oldLeaderClient, 8);
    await playground.call("ResumeNode", { nodeId: leader.id });
    resumed();
    expect(await successfulReads).toBeGreaterThan(0);
    await writers.waitForWrites(50);
    await clients.waitForOperations(30);
    await Promise.all([writers.stop(), clients.stop()]);
    await waitForConvergence();
    await clients.expectLinearizable();
    await writers.expectNothingLost();
  });
});
