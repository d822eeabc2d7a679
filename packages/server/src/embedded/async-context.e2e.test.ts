/** Tests that the program's code never runs in the async context of a request. */
import { AsyncLocalStorage } from "node:async_hooks";
import { once } from "node:events";
import { defineStateMachine } from "@raftarium/state-machine";
import { expect, test } from "vitest";
import { EXPECT_POLL_OPTIONS, singleNodeOptions } from "../testing/embedded.ts";
import { startNode } from "./index.ts";

test("each callback runs in the context of its registration, or else of startNode", async () => {
  const storage = new AsyncLocalStorage<string>();
  const seen: Record<string, Set<unknown>> = {};
  const note = (place: string): void => void (seen[place] ??= new Set()).add(storage.getStore());
  const stateMachine = defineStateMachine({
    name: "tenants",
    initial: () => ({}),
    apply(_state, { type, key }: { type: string; key: string }, context) {
      note("apply");
      if (type === "order") context.enqueue(key, { type: "mail", key });
    },
  });
  const log = (): void => note("logger");
  const logger = { info: log, warn: log, error: log };
  const node = await storage.run("start", () =>
    startNode({ ...singleNodeOptions(), stateMachine, logger }),
  );
  const awaitAbort = (place: string, signal: AbortSignal) => {
    signal.addEventListener("abort", () => note(place));
    return once(signal, "abort");
  };
  storage.run("work", () =>
    node.work("mail", async ({ key }, { signal }) => {
      note("handler");
      if (key === "hangs") await awaitAbort("handler's signal", signal);
    }),
  );
  storage.run("whileLeader", () =>
    node.whileLeader((signal) => {
      note("task");
      return awaitAbort("task's signal", signal);
    }),
  );
  for (const name of ["applied", "leadership", "close"] as const) node.on(name, () => note(name));
  for (const keys of [["hangs"], ["ann", "bob"], ["cy"]])
    await Promise.all(
      keys.map((key) => storage.run(key, () => node.propose({ type: "order", key }))),
    );
  await expect.poll(() => node.jobs(), EXPECT_POLL_OPTIONS).toHaveLength(1);
  await storage.run("stop", () =>
    Promise.all([once(node as never, "close"), node.stop({ timeoutMs: 0 })]),
  );
  const [start, work, task] = ["start", "work", "whileLeader"].map((store) => new Set([store]));
  expect(seen).toEqual({
    apply: start,
    logger: start,
    applied: start,
    leadership: start,
    close: start,
    handler: work,
    "handler's signal": work,
    task,
    "task's signal": task,
  });
});
