/** Tests timers on real nodes. The simulator's ledger tests them under faults. */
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

test("a timer survives a snapshot and a restart, and one that throws is logged", async () => {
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
});
