/** Tests `whileLeader` on real nodes. */
import { once } from "node:events";
import { setImmediate, setTimeout as sleep } from "node:timers/promises";
import { defineStateMachine } from "@raftarium/state-machine";
import { expect, test, vi } from "vitest";
import { EXPECT_POLL_OPTIONS, SLOW_HOST_TIMING, singleNodeOptions } from "../testing/embedded.ts";
import { startCluster, startNode } from "./index.ts";

const stateMachine = defineStateMachine({
  name: "counter",
  initial: () => ({ total: 0 }),
  apply: (state, add: number) => (state.total += add),
  query: (state) => state.total,
});

const recordingLogger = () => ({ info() {}, warn() {}, error: vi.fn() });

test("after the leader crashes, its task is aborted, and its successor's task sees every command", async () => {
  await using cluster = await startCluster({ stateMachine, timing: SLOW_HOST_TIMING });
  const first = await cluster.leader();
  const runs: { id: number; total: number; signal: AbortSignal }[] = [];
  for (const node of cluster.nodes) {
    node.whileLeader(async (signal) => {
      runs.push({
        id: node.id,
        total: await node.query(undefined, { serializable: true }),
        signal,
      });
    });
  }
  await expect.poll(() => runs, EXPECT_POLL_OPTIONS).toMatchObject([{ id: first.id, total: 0 }]);
  // The followers have not learned that this command is committed.
  await first.propose(5);
  expect(runs[0]!.signal.aborted).toBe(false);
  await cluster.crash(first);
  expect(runs[0]!.signal.aborted).toBe(true);
  await expect.poll(() => runs.length, EXPECT_POLL_OPTIONS).toBeGreaterThan(1);
  expect(runs[1]).toMatchObject({ total: 5 });
});

test("a node that leads again starts its task only after the earlier run has ended", async () => {
  await using cluster = await startCluster({ nodes: 2, stateMachine, timing: SLOW_HOST_TIMING });
  const leader = await cluster.leader();
  const other = cluster.node(3 - leader.id);
  const signals: AbortSignal[] = [];
  let endRun!: () => void;
  leader.whileLeader(async (signal) => {
    if (signals.push(signal) === 1) await new Promise<void>((resolve) => (endRun = resolve));
  });
  await expect.poll(() => signals.length, EXPECT_POLL_OPTIONS).toBe(1);
  await leader.transferLeadership(other.id);
  await other.transferLeadership(leader.id);
  await leader.propose(1);
  expect(signals.map(({ aborted }) => aborted)).toEqual([true]);
  endRun();
  await expect
    .poll(() => signals.map(({ aborted }) => aborted), EXPECT_POLL_OPTIONS)
    .toEqual([true, false]);
});

test("a restarted sole voter runs its task once, and its replay emits no applied events", async () => {
  const options = { ...singleNodeOptions(), stateMachine };
  for (let start = 0; start < 3; start += 1) {
    const events: string[] = [];
    {
      await using node = await startNode(options);
      node.on("applied", () => events.push("applied"));
      await new Promise((resolve) => node.whileLeader(() => resolve(events.push("task"))));
      await node.propose(1);
    }
    expect(events).toEqual(["task", "applied"]);
  }
});

test("a task that throws is logged, aborted and restarted with a growing backoff", async () => {
  const logger = recordingLogger();
  await using node = await startNode({ ...singleNodeOptions(), logger });
  const [err, signals] = [new Error("no mail server"), [] as AbortSignal[]];
  node.whileLeader((signal) => {
    if (signals.push(signal) < 3) throw err;
  });
  await expect.poll(() => signals.length, EXPECT_POLL_OPTIONS).toBe(3);
  expect(signals.map(({ aborted }) => aborted)).toEqual([true, true, false]);
  expect(logger.error.mock.calls).toEqual(
    [100, 200].map((ms) => [
      { nodeId: 1, err, warning: "RAFTARIUM_EXCEPTION" },
      `a leader task threw, and restarts in ${ms} ms`,
    ]),
  );
});

test("without a logger, a task's exception becomes a process warning with its stack", async () => {
  using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  await using node = await startNode(singleNodeOptions());
  node.whileLeader(function sendMail() {
    throw new Error("no mail server");
  });
  await expect
    .poll(() => JSON.stringify(warn.mock.calls), EXPECT_POLL_OPTIONS)
    .toMatch(/RAFTARIUM_EXCEPTION.*sendMail/);
});

test("stop() aborts the tasks and lets them clean up, and logs no cancellation", async () => {
  const logger = recordingLogger();
  const node = await startNode({ ...singleNodeOptions(), stateMachine, logger });
  const steps: string[] = [];
  node.whileLeader((signal) => sleep(2 ** 30, steps.push("started"), { signal }));
  node.whileLeader(async (signal) => {
    steps.push("started");
    await once(signal, "abort");
    await setImmediate();
    steps.push(`cleaned up as ${node.status().role}`);
    await node.propose(1);
  });
  await expect.poll(() => steps.length, EXPECT_POLL_OPTIONS).toBe(2);
  await node.stop();
  node.whileLeader(() => steps.push("started after the stop"));
  await setImmediate();
  expect(steps).toEqual(["started", "started", "cleaned up as leader"]);
  expect(logger.error).not.toHaveBeenCalled();
  expect(() => node.whileLeader(Promise.resolve() as never)).toThrow("expected a function");
});
