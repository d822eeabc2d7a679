/** Tests acknowledgments while a release that has not raised its version runs on some members. */
import { ReplicaCoordinator } from "@raftarium/node";
import { defineStateMachine } from "@raftarium/node/machine";
import { expect, test, vi } from "vitest";
import { SLOW_HOST_TIMING, expectRaftError } from "../testing/embedded.ts";
import { startCluster } from "./index.ts";

const older = defineStateMachine({
  name: "bank",
  initial: () => ({ total: 0 }),
  apply(state, type: string) {
    if (type !== "deposit") throw new Error("unknown command");
    return (state.total += 1);
  },
});
const newer = defineStateMachine({
  name: older.name,
  initial: older.initial,
  apply: (state, type: string) => (state.total += type === "bonus" ? 100 : 1),
});

/** Starts a cluster in which only node 1, the leader, has the given definition. */
async function startRollout(nodes: number, stateMachine: typeof older) {
  const cluster = await startCluster({ nodes, stateMachine: older, timing: SLOW_HOST_TIMING });
  await cluster.restart(1, { stateMachine });
  await cluster.node(1).propose("deposit");
  await (await cluster.leader()).transferLeadership(1);
  await cluster.node(1).waitForLeader();
  return cluster;
}

test("a leader with newer code does not acknowledge a command that the majority rejects", async () => {
  using _warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  await using cluster = await startRollout(3, newer);
  expect(await cluster.node(1).propose("deposit")).toBe(2);
  expect(await expectRaftError(cluster.node(1).propose("bonus"))).toMatchObject({
    code: "diverged",
    outcome: "unknown",
  });
  expect(await cluster.node(2).query()).toEqual({ total: 2 });
});

test("a leader with newer code does not acknowledge a command on which the voters are tied", async () => {
  using _warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  await using cluster = await startRollout(2, newer);
  const controller = new AbortController();
  cluster.node(1).once("tied", () => controller.abort());
  const proposal = cluster.node(1).propose("bonus", { signal: controller.signal });
  expect(await expectRaftError(proposal)).toMatchObject({ outcome: "unknown" });
});

test("a leader with the same code as the others acknowledges without their outcomes", async () => {
  await using cluster = await startRollout(3, defineStateMachine({ ...older }));
  await cluster.node(1).propose("deposit");
  using _poll = vi.spyOn(ReplicaCoordinator.prototype, "poll").mockReturnValue();
  expect(await cluster.node(1).propose("deposit")).toBe(3);
});
