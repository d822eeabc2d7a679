/** Tests the calls that a state machine makes to its own node. */
import { CLUSTER_VERSION } from "@raftarium/node";
import { ReplicaCoordinator } from "@raftarium/state-machine/replica";
import { defineStateMachine } from "@raftarium/state-machine";
import { expect, test, vi } from "vitest";
import {
  EXPECT_POLL_OPTIONS,
  SLOW_HOST_TIMING,
  holdAtClusterVersion4,
  singleNodeOptions,
} from "../testing/embedded.ts";
import { startCluster, startNode, type EmbeddedNode } from "./index.ts";

const LOCAL = { serializable: true };

/** Returns a bank that calls `hook` in the middle of a transfer. */
const bank = (hook: () => unknown) =>
  defineStateMachine({
    name: "bank",
    initial: () => ({ alice: 100, bob: 0 }),
    apply(state, amount: number) {
      state.alice -= amount;
      if (amount > 0) hook();
      state.bob += amount;
    },
    query: ({ alice, bob }) => [alice, bob],
  });

type BankNode = EmbeddedNode<number, void, void, number[]>;

test.each([
  ["a serializable query", (node: BankNode) => node.query(undefined, LOCAL), [100, 0]],
  ["a linearizable query", (node: BankNode) => node.query(), [100, 0]],
  ["a proposal", (node: BankNode) => node.propose(0), undefined],
  ["a repair", (node: BankNode) => node.repair({ from: 1 }), undefined],
  ["a stop", (node: BankNode) => node.stop(), undefined],
])("%s from apply sees nothing of the command, which stays atomic", async (_, call, result) => {
  const options = singleNodeOptions();
  let called: Promise<unknown> | undefined;
  const stateMachine = bank(() => (called = call(node)));
  await using node: BankNode = await startNode({ ...options, stateMachine });
  await node.propose(30);
  await expect(called).resolves.toEqual(result);
  await node.stop();
  await using restarted = await startNode({ ...options, stateMachine: bank(() => {}) });
  expect(await restarted.query()).toEqual([70, 30]);
});

test("at cluster version 4, a snapshot from apply includes the command", async () => {
  holdAtClusterVersion4();
  let saved: Promise<number> | undefined;
  const stateMachine = bank(() => (saved = node.snapshot()));
  await using node: BankNode = await startNode({ ...singleNodeOptions(), stateMachine });
  await node.propose(0);
  await node.snapshot();
  const applied = new Promise<{ index: number }>((resolve) => node.once("applied", resolve));
  await node.propose(30);
  expect(await saved).toBeGreaterThanOrEqual((await applied).index);
});

test("a query from apply has the effect that it had in 0.4.0, until every member is upgraded", async () => {
  using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  // oxlint-disable-next-line typescript/unbound-method -- the mock passes the receiver
  const { poll } = ReplicaCoordinator.prototype;
  using oldRelease = vi.spyOn(ReplicaCoordinator.prototype, "poll");
  oldRelease.mockImplementation(function (this: ReplicaCoordinator, request, reply) {
    const clusterVersion = CLUSTER_VERSION.stateHashes;
    poll.call(this, request, (report) => reply(Object.assign(report, { clusterVersion })));
  });
  const stateMachine = bank((): unknown =>
    cluster.nodes.map((node) => node.query(undefined, LOCAL)),
  );
  await using cluster = await startCluster({ nodes: 2, stateMachine, timing: SLOW_HOST_TIMING });
  const leader = await cluster.leader();
  await leader.propose(30);
  expect(await leader.query()).toEqual([100, 30]);
  oldRelease.mockRestore();
  await expect.poll(() => leader.status().switchObstacle, EXPECT_POLL_OPTIONS).toBeNull();
  await leader.propose(5);
  expect(await leader.query()).toEqual([95, 35]);
  expect(warn).not.toHaveBeenCalled();
});
