/** Tests the optimizations of embedded nodes on real sockets and disks: batches and released memory. */
import { Session } from "node:inspector/promises";
import { Replica } from "@raftarium/state-machine/replica";
import { defineStateMachine } from "@raftarium/state-machine";
import { ForwardedCalls } from "@raftarium/services";
import { expect, onTestFinished, test, vi } from "vitest";
import { EXPECT_POLL_OPTIONS, SLOW_HOST_TIMING, singleNodeOptions } from "../testing/embedded.ts";
import { startCluster, startNode, type RaftError } from "./index.ts";

const stateMachine = defineStateMachine({
  name: "list",
  initial: () => ({ items: [] as number[] }),
  apply(state, item: number) {
    if (item < 0) throw new RangeError("negative");
    state.items.push(item);
    return item;
  },
  query: (state) => state.items,
});

test("a follower's concurrent proposals share requests, and keep their order and outcomes", async () => {
  const timing = {
    ...SLOW_HOST_TIMING,
    electionTimeoutMinMs: 60_000,
    electionTimeoutMaxMs: 90_000,
  };
  await using cluster = await startCluster({ stateMachine, timing });
  const leader = await cluster.leader();
  const follower = cluster.nodes.find((node) => node !== leader)!;
  const propose = (item: number): Promise<number | string> =>
    follower.propose(item).catch(({ code, outcome }: RaftError) => `${code}, ${outcome}`);
  // These proposals open a session, probe the leader, and show that results are small.
  const items = Array.from({ length: 200 }, (_item, at) => at);
  await Promise.all(items.map(() => propose(0)));
  const before = await follower.query();

  using handle = vi.spyOn(ForwardedCalls.prototype, "handle");
  expect(await Promise.all(items.map(propose))).toEqual(items);
  const names = handle.mock.calls.flatMap(([, { method }]) => /Propose.*/.exec(method) ?? []);
  expect(names).toEqual(["ProposeBatch"]);
  expect(await follower.query(undefined, { serializable: true })).toEqual([...before, ...items]);
  expect(await Promise.all([1, 2, -1, 3].map(propose))).toEqual([1, 2, "rejected, failed", 3]);
});

test("a restarted node releases the entries that it replayed once it has compacted them", async () => {
  const options = { ...singleNodeOptions(), stateMachine, limits: { trailingEntries: 0 } };
  {
    await using first = await startNode(options);
    await first.propose(1);
  }
  let replayed: WeakRef<object>[] = [];
  using inspect = vi.spyOn(Replica.prototype, "inspect");
  inspect.mockImplementationOnce(function (this: Replica, recovered, divergedIndex) {
    replayed = recovered.entries.map((entry) => new WeakRef(entry));
    this.inspect(recovered, divergedIndex);
  });
  await using node = await startNode(options);
  inspect.mockClear();
  expect(replayed).not.toHaveLength(0);
  await node.propose(2);
  await node.snapshot();

  const inspector = new Session();
  inspector.connect();
  onTestFinished(() => inspector.disconnect());
  const countRetained = async (): Promise<number> => {
    await inspector.post("HeapProfiler.collectGarbage");
    return replayed.filter((entry) => entry.deref() !== undefined).length;
  };
  await expect.poll(countRetained, EXPECT_POLL_OPTIONS).toBe(0);
  expect(await node.query()).toEqual([1, 2]);
});
