/** Runs the loop over `node.commands` of the embedding guide as it is written. */
import { expect, test, vi } from "vitest";
import { defineStateMachine, startCluster } from "../../../apps/raftarium/libraries/server.ts";
import { runExample } from "./examples.ts";

test("the loop over the commands reloads its view, and then updates it", async () => {
  const stateMachine = defineStateMachine({
    name: "counter",
    initial: () => ({ total: 1 }),
    apply: (state, add: number) => (state.total += add),
    query: (state) => state.total,
  });
  const timing = { requestTimeoutMs: 120_000 };
  await using cluster = await startCluster({ nodes: 1, stateMachine, timing });
  const node = cluster.node(1);
  const controller = new AbortController();
  const view = {
    replace: vi.fn(() => void node.propose(2)),
    update: vi.fn(() => controller.abort()),
  };
  const scope = { node, view, after: null, signal: controller.signal };
  await expect(runExample("feed", scope)).rejects.toMatchObject({ code: "aborted" });
  expect([view.replace.mock.calls, view.update.mock.calls]).toEqual([[[1]], [[3]]]);
});
