/** Tests how a cluster in one process waits for a leader, and that it can grow. */
import { expect, onTestFinished, test, vi } from "vitest";
import { defineStateMachine } from "@raftarium/state-machine";
import { startCluster } from "./index.ts";

const stateMachine = defineStateMachine({ name: "empty", initial: () => ({}), apply() {} });

test("leader() waits for 30 seconds by default", async () => {
  const cluster = await startCluster({ nodes: 1, stateMachine });
  onTestFinished(() => cluster.stop());
  await cluster.crash(1);
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const onError = vi.fn();
  void cluster.leader().catch(onError);
  await vi.advanceTimersByTimeAsync(29_999);
  expect(onError).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1);
  expect(onError.mock.calls).toMatchObject([[{ code: "no-leader" }]]);
});

test("a cluster of one node gets another member, and restarts with it", async () => {
  await using cluster = await startCluster({ nodes: 1, stateMachine });
  await cluster.node(1).addLearner({ id: 2, address: "127.0.0.2:1" });
  expect((await cluster.restart(1)).status().members).toHaveLength(2);
});
