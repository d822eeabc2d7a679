/** Tests timers on real nodes. The simulator's ledger tests them under faults. */
import { join } from "node:path";
import { defineStateMachine } from "@raftarium/state-machine";
import { expect, test, vi } from "vitest";
import { EXPECT_POLL_OPTIONS, SLOW_HOST_TIMING, singleNodeOptions } from "../testing/embedded.ts";
import { startCluster, startNode } from "./index.ts";

type Command =
  | { type: "set"; key: string; delayMs: number }
  | { type: "ring"; key: string; atMs: number };

const stateMachine = defineStateMachine({
  name: "alarms",
  initial: () => ({ rung: [] as string[] }),
  apply(state, command: Command, context) {
    const { key } = command;
    if (command.type === "set") {
      const atMs = context.timeMs + command.delayMs;
      // @ts-expect-error -- A timer's command has the type of the definition's commands.
      context.schedule(key, atMs, { type: "unknown" });
      context.schedule(key, atMs, { type: "ring", key, atMs });
    } else if (key === "broken") throw new Error("cannot ring");
    else state.rung.push(context.timeMs < command.atMs ? "too early" : key);
  },
  query: (state) => state.rung,
});

test("the timers of a new cluster's first commands fire once and in order after the leader crashes", async () => {
  await using cluster = await startCluster({ stateMachine, timing: SLOW_HOST_TIMING });
  const leader = await cluster.leader();
  await leader.propose({ type: "set", key: "first", delayMs: 500 });
  await leader.propose({ type: "set", key: "second", delayMs: 600 });
  await cluster.crash(leader);
  await expect
    .poll(() => cluster.nodes[0]!.query(), EXPECT_POLL_OPTIONS)
    .toEqual(["first", "second"]);
});

test("a timer survives a snapshot and a restart, and one that throws is logged and kept", async () => {
  const logger = { info() {}, warn: vi.fn(), error: vi.fn() };
  const options = { ...singleNodeOptions(), stateMachine, logger };
  {
    await using node = await startNode(options);
    await node.propose({ type: "set", key: "broken", delayMs: 0 });
    await node.propose({ type: "set", key: "kept", delayMs: 1000 });
    await node.snapshot();
  }
  await using node = await startNode(options);
  await expect.poll(() => node.query(), EXPECT_POLL_OPTIONS).toEqual(["kept"]);
  expect(JSON.stringify(logger.warn.mock.calls)).toMatch(/"key":"broken".*cannot ring/);
  expect(await node.timers()).toMatchObject([{ key: "broken", error: "Error: cannot ring" }]);
});

test("any node lists a failing timer, which is warned of, survives a restore, and resumes with corrected code", async () => {
  using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  await using cluster = await startCluster({ stateMachine, timing: SLOW_HOST_TIMING });
  const leader = await cluster.leader();
  const follower = cluster.nodes.find((node) => node !== leader)!;
  await leader.propose({ type: "set", key: "later", delayMs: 1e9 });
  await leader.propose({ type: "set", key: "broken", delayMs: 0 });
  const failing = { key: "broken", command: { type: "ring" }, error: "Error: cannot ring" };
  await expect
    .poll(() => follower.timers({ prefix: "b" }), EXPECT_POLL_OPTIONS)
    .toMatchObject([failing]);
  expect(warn.mock.calls).toContainEqual([
    expect.stringMatching(/timer "broken" threw Error: cannot ring.*return instead/),
    { code: "RAFTARIUM_FAILING_TIMER" },
  ]);
  expect(await follower.metrics()).toMatch(
    /raftarium_timers_pending 2\n[^]*raftarium_timers_failing 1\n/,
  );
  await expect(follower.timers({ limit: -1 })).rejects.toMatchObject({ code: "invalid" });
  const restoreFrom = join(singleNodeOptions().dataDir, "backup");
  await follower.backup(restoreFrom);
  for (const node of cluster.nodes) if (node !== follower) await cluster.crash(node);
  {
    // A node's own clock, which may be wrong, makes no timer overdue.
    using _now = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 2e9);
    expect(await follower.metrics()).toContain("raftarium_timers_overdue 0\n");
  }
  await cluster.stop();

  const apply: typeof stateMachine.apply = (state, { key }) => void state.rung.push(key);
  const corrected = defineStateMachine({ ...stateMachine, apply });
  await using node = await startNode({
    ...singleNodeOptions(),
    stateMachine: corrected,
    restoreFrom,
  });
  await expect.poll(() => node.query(), EXPECT_POLL_OPTIONS).toEqual(["broken"]);
  expect(await node.timers()).toMatchObject([{ key: "later", attempts: 0, error: null }]);
});

test("resetTime names the timers that were set under the wrong time, and no others", async () => {
  const logger = { info() {}, warn: vi.fn(), error: vi.fn() };
  await using node = await startNode({ ...singleNodeOptions(), stateMachine, logger });
  await node.propose({ type: "set", key: "far", delayMs: 2e10 });
  using clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 1e10);
  await node.propose({ type: "set", key: "wrong", delayMs: 1000 });
  clock.mockRestore();
  expect(await node.resetTime()).toMatchObject([{ key: "wrong" }]);
  expect(logger.warn.mock.calls.join()).toContain('will fire late: "wrong";');
});
