/** Tests injected disk and clock faults on real node processes. */
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { isDiskErrorExit, nodeById, type ClusterNode } from "@raftarium/observer";
import { NodeClient } from "./node-client.ts";
import { base64Of, type NodeStatus } from "./playground.ts";
import { eventually, retryOn } from "./spawn.ts";
import { startStablePlayground, type StablePlayground } from "./stable-playground.ts";

let playground: StablePlayground;

beforeAll(async () => {
  playground = await startStablePlayground(["--nodes", "3", "--speed", "1"]);
});

afterAll(() => playground.close());

afterEach(async () => expect(await playground.violations()).toEqual([]));

/** Returns a node's current state according to the playground's observations. */
async function observedNode(id: string): Promise<ClusterNode> {
  const node = nodeById(await playground.view(), Number(id));
  if (node === undefined) throw new Error(`expected observations of node ${id}, found none`);
  return node;
}

async function waitForNode(id: string, condition: (node: ClusterNode) => boolean): Promise<void> {
  await eventually(`node ${id} satisfies ${String(condition)}`, async () =>
    condition(await observedNode(id)),
  );
}

async function follower(): Promise<NodeStatus> {
  const leader = await playground.leader();
  const found = (await playground.nodes()).find(({ id }) => id !== leader.id);
  if (found === undefined) throw new Error("expected a follower");
  return found;
}

/**
 * Puts a key at a node's own port. A new leader with a full disk holds writes for one election timeout
 * before it transfers leadership, which is longer than the playground waits for a response.
 */
async function putAt({ address }: NodeStatus, key: string, value: string): Promise<void> {
  const client = new NodeClient(address);
  const request = { key: base64Of(key), value: base64Of(value) };
  await client.kv("Put", request, { timeoutMs: 60_000 }).finally(() => client.close());
}

test("an injected disk delay slows fsync until the fault is cleared", async () => {
  const { id } = await follower();
  await playground.call("SetDisk", { nodeId: id, delayMs: 200 });
  await waitForNode(id, ({ disk }) => disk.delayMs === 200 && !disk.fail && !disk.full);
  await eventually("a slow fsync", async () => {
    await playground.put("slow", "yes");
    return (await observedNode(id)).lastSyncUs >= 200_000;
  });
  await playground.call("SetDisk", { nodeId: id });
  await eventually("a fast fsync", async () => {
    await playground.put("slow", "no");
    return (await observedNode(id)).lastSyncUs < 200_000;
  });
});

test("an injected disk failure crashes the node, and the restarted node has a healthy disk", async () => {
  const leader = await playground.leader();
  await playground.put("before", "kept");
  await playground.call("SetDisk", { nodeId: leader.id, fail: true });
  // The write that hits the disk failure has an unknown outcome.
  await playground.put("during", "perhaps").catch(() => {});
  const ended = await eventually("the node has crashed", async () => {
    const node = await observedNode(leader.id);
    return node.health === "crashed" ? node : undefined;
  });
  expect(ended.lastWords).toContain("EIO");
  expect(isDiskErrorExit(ended)).toBe(true);
  // The web UI needs the entry's index to tell whether the followers committed the write.
  const requests = [...(await playground.view()).requests.values()];
  const write = requests.find(({ description }) => description.includes("during"));
  expect(write?.index).toBeGreaterThan(0);
  await playground.electLeader([leader.id]);
  await playground.call("RestartNode", { nodeId: leader.id });
  await waitForNode(leader.id, ({ disk }) => !disk.fail);
  await playground.put("after", "kept");
  expect(await playground.get("before", leader.id)).toBe("kept");
  expect(await playground.get("after", leader.id)).toBe("kept");
});

test("a leader with an injected full disk transfers leadership, and writes continue", async () => {
  const leader = await playground.leader();
  await playground.call("SetDisk", { nodeId: leader.id, full: true });
  await eventually("the leader steps down without a write", async () =>
    (await playground.nodes()).some(({ term }) => term !== leader.term),
  );
  const next = await playground.successor();
  expect(next.id).not.toBe(leader.id);
  await playground.put("after", "taken");
  expect(await playground.get("after", next.id)).toBe("taken");
  await playground.call("SetDisk", { nodeId: leader.id });
  expect(await playground.get("after", leader.id)).toBe("taken");
});

test("the cluster rejects writes while all disks are full and accepts them once space is available", async () => {
  const leader = await playground.leader();
  await putAt(leader, "key", "kept");
  const ids = ["1", "2", "3"];
  const fill = (nodeId: string) => playground.call("SetDisk", { nodeId, full: true });
  for (const nodeId of ids) if (nodeId !== leader.id) await fill(nodeId);
  // The leader learns of the full disks from the followers' next responses.
  const errorMessage = await eventually("a write is rejected", () =>
    putAt(leader, "key", "kept").then(
      () => undefined,
      (error: Error) => error.message,
    ),
  );
  expect(errorMessage).toContain("space exceeded");
  await fill(leader.id);
  await expect(putAt(leader, "key", "lost")).rejects.toThrow("space exceeded");
  expect(await playground.get("key")).toBe("kept");
  for (const nodeId of ids) await playground.call("SetDisk", { nodeId });
  await retryOn(/space exceeded/, "writes succeed again", async () => {
    await putAt(leader, "key", "new");
    return true;
  });
  expect(await playground.get("key")).toBe("new");
  // The leader transfers leadership if its disk is the last to recover.
  await playground.electLeader();
});

test("doubling a node's clock rate halves the tick duration of its election timer, even after a restart", async () => {
  const { id } = await follower();
  const tickUs = async () => (await observedNode(id)).timer?.tickUs;
  const normalTickUs = await eventually("the election timer runs", tickUs);
  await playground.call("SetClock", { nodeId: id, rate: 2 });
  await waitForNode(id, ({ clockRate }) => clockRate === 2);
  await eventually(
    "the tick duration is halved",
    async () => (await tickUs()) === normalTickUs / 2,
  );
  await playground.call("CrashNode", { nodeId: id });
  await playground.call("RestartNode", { nodeId: id });
  await eventually(
    "the tick duration is still halved after a restart",
    async () => (await tickUs()) === normalTickUs / 2,
  );
  await playground.call("SetClock", { nodeId: id, rate: 1 });
  await eventually(
    "the tick duration is back to normal",
    async () => (await tickUs()) === normalTickUs,
  );
});
