/** Tests the calls that a state machine makes to its own node. */
import { CLUSTER_VERSION } from "@raftarium/node";
import { Replica } from "@raftarium/state-machine/replica";
import { defineStateMachine, encodeValue } from "@raftarium/state-machine";
import { expect, test, vi } from "vitest";
import { singleNodeOptions } from "../testing/embedded.ts";
import { startNode, type EmbeddedNode } from "./index.ts";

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

test.each([
  [CLUSTER_VERSION.stateHashes, [100, 30]],
  [CLUSTER_VERSION.deferredQueries, [70, 30]],
])(
  "in a replay of cluster version %i, a query from apply leaves the state %j",
  async (clusterVersion, state) => {
    using inspect = vi.spyOn(Replica.prototype, "inspect");
    const stateMachine = bank(() => node.query(undefined, LOCAL));
    await using node: BankNode = await startNode({ ...singleNodeOptions(), stateMachine });
    await node.query();
    const replica = inspect.mock.contexts[0] as Replica;
    replica.state.clusterVersion = clusterVersion;
    replica.replicated.apply(encodeValue(30), 100);
    expect(await node.query(undefined, LOCAL)).toEqual(state);
  },
);
