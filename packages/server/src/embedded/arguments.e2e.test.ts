/** Tests that no method of an embedded node ignores an argument. */
import { errorMonitor, once } from "node:events";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { defineStateMachine } from "@raftarium/state-machine";
import { afterAll, expect, test } from "vitest";
import { SLOW_HOST_TIMING, singleNodeOptions } from "../testing/embedded.ts";
import { startCluster, startNode } from "./index.ts";
import { HostedNode } from "./node.ts";

const stateMachine = defineStateMachine({
  name: "counter",
  initial: () => ({ count: 0 }),
  apply: (state) => (state.count += 1),
  query: ({ count }) => count,
});
const ignore = () => {};

/** The arguments of each method that takes options, without those. */
const WITH_OPTIONS: Record<string, unknown[]> = {
  propose: [{}],
  query: [null],
  subscribe: [null],
  commands: [],
  timers: [],
  jobs: [],
  work: ["mail", ignore],
  backup: [join(tmpdir(), "refused.backup")],
  snapshot: [],
  repair: [],
  resetTime: [],
  waitForLeader: [],
  transferLeadership: [1],
  addLearner: [{ id: 2, address: "127.0.0.1:1" }],
  promote: [2],
  removeMember: [2],
  stop: [],
};
const WITHOUT_OPTIONS: Record<string, unknown[]> = {
  status: [],
  metrics: [],
  whileLeader: [ignore],
  on: ["close", ignore],
  once: ["close", ignore],
  off: ["close", ignore],
};

const cluster = await startCluster({ nodes: 1, stateMachine, timing: SLOW_HOST_TIMING });
const node = cluster.node(1);
afterAll(() => cluster.stop());

const call = async (name: string, args: unknown[], on: object = node): Promise<unknown> =>
  Reflect.apply(Reflect.get(on, name), on, args);

test("these tests have every method of a node", () => {
  expect(Object.getOwnPropertyNames(HostedNode.prototype).toSorted()).toEqual(
    ["constructor", ...Object.keys({ ...WITH_OPTIONS, ...WITHOUT_OPTIONS })].toSorted(),
  );
});

test.each(Object.entries(WITH_OPTIONS))(
  "%s refuses what it would ignore, and has no effect",
  async (name, args) => {
    const slips: [unknown[], RegExp][] = [
      [[{ idempotencyKey: "a" }], /expected only the options .*, got "idempotencyKey"/],
      [[{ timeout: 5000 }], /expected only the options .*, got "timeout"/],
      [[AbortSignal.abort()], /expected options such as .*, got an AbortSignal/],
      [[5000], /expected options such as .*, got 5000/],
      [[{}, 5000], /expected no further argument, got 5000/],
    ];
    for (const [slip, message] of slips)
      await expect(call(name, [...args, ...slip])).rejects.toThrow(message);
    expect([await node.query(), node.status().members.length]).toEqual([0, 1]);
  },
);

test.each(Object.entries(WITHOUT_OPTIONS))("%s refuses an extra argument", async (name, args) => {
  await expect(call(name, [...args, { signal: AbortSignal.abort() }])).rejects.toThrow(
    "expected no further argument",
  );
});

test.each([
  ["subscribe", [null, { timeoutMs: 1 }], '"timeoutMs"'],
  ["commands", [{ timeoutMs: 1 }], '"timeoutMs"'],
  ["stop", [{ signal: AbortSignal.abort() }], '"signal"'],
  ["propose", [{}, { serializable: true }], '"serializable"'],
  ["propose", [{}, null], "options such as"],
  ["propose", [{}, { timeoutMs: 0 }], "a number above 0"],
  ["propose", [{}, { signal: true }], "an AbortSignal"],
  ["query", [null, { serializable: "true" }], "true or false"],
])("%s refuses the options %j, which it cannot follow", async (name, args, text) => {
  await expect(call(name, args)).rejects.toMatchObject({
    code: "invalid",
    outcome: "failed",
    message: expect.stringContaining(text),
  });
});

test.each(["on", "once", "off"])("%s refuses an unknown event", async (name) => {
  await expect(call(name, ["leader", ignore])).rejects.toThrow("one of the events leadership, ");
  await expect(call(name, [errorMonitor, ignore])).resolves.toBe(node);
});

test.each([[["SIGINT", 2]], [[new Event("abort")]]])(
  "stop can be a listener that gets %j",
  async (args) => {
    const stopping = await startNode({ ...singleNodeOptions(), stateMachine });
    await Promise.all([once(stopping as never, "close"), call("stop", args, stopping)]);
    expect(stopping.status().state).toBe("stopped");
  },
);
