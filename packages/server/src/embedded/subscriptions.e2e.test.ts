/** Tests `node.subscribe` on real nodes. */
import { defineStateMachine } from "@raftarium/state-machine";
import { expect, test, vi } from "vitest";
import {
  EXPECT_POLL_OPTIONS,
  SLOW_HOST_TIMING,
  expectRaftError,
  singleNodeOptions,
} from "../testing/embedded.ts";
import { startCluster, startNode } from "./index.ts";

type Command = { key: string; value: number; delayMs?: number };

const stateMachine = defineStateMachine({
  name: "values",
  initial: () => new Map<string, number>(),
  apply(state, { key, value, delayMs }: Command, context) {
    if (delayMs === undefined) state.set(key, value);
    else context.schedule(key, context.timeMs + delayMs, { key, value });
  },
  query(state, key: string) {
    if (state.get(key) === -1) throw new Error("the value is hidden");
    return state.get(key);
  },
});

const settings = { stateMachine, timing: SLOW_HOST_TIMING };
const answerOf = (value: unknown) => ({ done: false, value });

test("a subscription yields the current answer, and then only changed ones, including a timer's", async () => {
  await using node = await startNode({ ...singleNodeOptions(), stateMachine });
  const answers = node.subscribe("a");
  expect(await answers.next()).toEqual(answerOf(undefined));
  await node.propose({ key: "a", value: 1 });
  expect(await answers.next()).toEqual(answerOf(1));

  const next = answers.next();
  const others = node.subscribe("b");
  await others.next();
  await node.propose({ key: "a", value: 1 });
  await node.propose({ key: "b", value: 5 });
  // This round has also repeated the first query.
  expect(await others.next()).toEqual(answerOf(5));
  await node.propose({ key: "a", value: 2, delayMs: 20 });
  expect(await next).toEqual(answerOf(2));
});

test("a slow consumer causes no queries, and skips to the latest answer", async () => {
  const query = vi.fn((state: Map<string, number>) => state.get("a"));
  const counted = defineStateMachine({ ...stateMachine, query });
  await using node = await startNode({ ...singleNodeOptions(), stateMachine: counted });
  const answers = node.subscribe();
  await answers.next();
  query.mockClear();
  for (let value = 1; value <= 20; value += 1) await node.propose({ key: "a", value });
  expect(await answers.next()).toEqual(answerOf(20));
  expect(query).toHaveBeenCalledOnce();
});

test("more subscriptions than one turn serves share a signal, and all see a change", async () => {
  await using node = await startNode({ ...singleNodeOptions(), stateMachine });
  const { signal } = new AbortController();
  const all = Array.from({ length: 600 }, () => node.subscribe("a", { signal }));
  await Promise.all(all.map((answers) => answers.next()));
  const next = Promise.all(all.map((answers) => answers.next()));
  await node.propose({ key: "a", value: 1 });
  expect(await next).toEqual(all.map(() => answerOf(1)));
});

test("a follower's subscription sees a snapshot, and continues after the leader has crashed", async () => {
  await using cluster = await startCluster({ ...settings, limits: { trailingEntries: 0 } });
  const leader = await cluster.leader();
  const follower = cluster.nodes.find((node) => node !== leader)!;
  await leader.propose({ key: "a", value: 1 });
  const answers = follower.subscribe("a");
  expect(await answers.next()).toEqual(answerOf(1));

  let next = answers.next();
  cluster.partition([follower]);
  await leader.propose({ key: "a", value: 2 });
  for (const node of cluster.nodes.filter((each) => each !== follower)) {
    await node.query("a");
    await node.snapshot();
  }
  cluster.heal();
  expect(await next).toEqual(answerOf(2));
  await expect.poll(() => follower.status().snapshotIndex, EXPECT_POLL_OPTIONS).toBeGreaterThan(0);

  next = answers.next();
  await cluster.restart(leader);
  await follower.propose({ key: "a", value: 3 });
  expect(await next).toEqual(answerOf(3));
});

test("a subscription ends when its node is removed", async () => {
  await using cluster = await startCluster({ ...settings, nodes: 2 });
  const leader = await cluster.leader();
  const answers = cluster.node(3 - leader.id).subscribe("a");
  await answers.next();
  const error = expectRaftError(answers.next());
  await leader.removeMember(3 - leader.id);
  expect(await error).toMatchObject({ code: "refused" });
});

test("a leader's subscription never shows a command that is not committed", async () => {
  await using cluster = await startCluster(settings);
  const leader = await cluster.leader();
  await leader.propose({ key: "a", value: 1 });
  const answers = leader.subscribe("a");
  await answers.next();
  const next = answers.next();
  cluster.partition([leader]);
  await expectRaftError(leader.propose({ key: "a", value: 2 }, { timeoutMs: 50 }));
  await cluster.nodes.find((node) => node !== leader)!.propose({ key: "a", value: 3 });
  cluster.heal();
  expect(await next).toEqual(answerOf(3));
});

test("a subscription sees a migration", async () => {
  const second = defineStateMachine({
    ...stateMachine,
    version: 2,
    previous: stateMachine,
    migrate: (state) => new Map([...state].map(([key, value]) => [key, 10 * value])),
  });
  await using cluster = await startCluster({ ...settings, nodes: 2 });
  await cluster.node(1).propose({ key: "a", value: 1 });
  const answers = (await cluster.restart(1, { stateMachine: second })).subscribe("a");
  expect(await answers.next()).toEqual(answerOf(1));
  const next = answers.next();
  await cluster.restart(2, { stateMachine: second });
  expect(await next).toEqual(answerOf(10));
});

test("a waiting subscription ends with its signal, its return(), its query's error and the node", async () => {
  const node = await startNode({ ...singleNodeOptions(), stateMachine });
  const controller = new AbortController();
  const subscriptions = {
    aborted: node.subscribe("a", { signal: controller.signal }),
    returned: node.subscribe("a"),
    rejected: node.subscribe("b"),
    stopped: node.subscribe("a"),
    slow: node.subscribe("a"),
  };
  const { aborted, returned, rejected, stopped, slow } = subscriptions;
  for (const answers of Object.values(subscriptions)) await answers.next();
  const errors = [aborted, rejected, stopped].map((answers) => expectRaftError(answers.next()));
  const pending = returned.next();

  await node.propose({ key: "b", value: -1 });
  expect(await errors[1]).toMatchObject({ code: "rejected" });
  controller.abort("enough");
  expect(await errors[0]).toMatchObject({ code: "aborted", cause: "enough" });
  await returned.return!();
  expect(await pending).toEqual({ done: true, value: undefined });
  await node.stop();
  expect(await errors[2]).toMatchObject({ code: "stopped" });
  for (const answers of [slow, node.subscribe("a")])
    expect(await expectRaftError(answers.next())).toMatchObject({ code: "stopped" });
});

test("subscribe refuses invalid arguments at once", async () => {
  await using node = await startNode({ ...singleNodeOptions(), stateMachine });
  expect(() => node.subscribe(Symbol("a") as never)).toThrow("cannot subscribe");
  expect(() => node.subscribe("a", { signal: 7 as never })).toThrow("an AbortSignal");
});
