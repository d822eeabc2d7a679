/** Tests embedded nodes and test clusters on real sockets and disks. */
import { once } from "node:events";
import { mkdirSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { connectNodes } from "@raftarium/client/connect";
import { createReplica, defineStateMachine, type StateMachine } from "@raftarium/state-machine";
import { describe, expect, expectTypeOf, onTestFinished, test, vi } from "vitest";
import type { NodeConfig } from "../config/load.ts";
import { PeerConnection } from "../rpc/peer-connection.ts";
import {
  singleNodeOptions,
  expectRaftError,
  EXPECT_POLL_OPTIONS,
  SLOW_HOST_TIMING,
} from "../testing/embedded.ts";
import {
  RaftError,
  startCluster,
  startNode,
  type Follower,
  type StartOptions,
  type EmbeddedNode,
  type ResultOf,
} from "./index.ts";

const counter = defineStateMachine({
  name: "counter",
  initial: () => ({ total: 0 }),
  apply(state, command: { add: number }) {
    state.total += command.add;
    if (state.total < 0) throw Object.assign(new RangeError("overdrawn"), { code: "E_FUNDS" });
    return state.total;
  },
  query: (state) => state.total,
});

test("the type of the options has every key of the configuration file", () => {
  type Missing<Config, Options> = Exclude<keyof NonNullable<Config>, keyof NonNullable<Options>>;
  type Section = "timing" | "limits" | "features" | "tls" | "peerTls" | "jwt" | "attach";
  type MissingInSections = { [Key in Section]: Missing<NodeConfig[Key], StartOptions[Key]> };
  expectTypeOf<Missing<NodeConfig, StartOptions>>().toEqualTypeOf<"stateMachine" | "foundsAlone">();
  expectTypeOf<MissingInSections[Section]>().toBeNever();
});

describe("a single node", () => {
  test("a single node applies proposals made before the election, and keeps its state across a restart", async () => {
    const options = {
      ...singleNodeOptions(),
      stateMachine: counter,
      limits: { snapshotEntries: 100 },
    };
    await using first = await startNode(options);
    expectTypeOf<(typeof first)["propose"]>().parameter(0).toEqualTypeOf<{ add: number }>();
    expectTypeOf<(typeof first)["query"]>().returns.resolves.toEqualTypeOf<number>();
    const totals = Array.from({ length: 5000 }, (_, at) => at + 1);
    const { signal } = new AbortController();
    expect(await Promise.all(totals.map(() => first.propose({ add: 1 }, { signal })))).toEqual(
      totals,
    );
    await first.stop();
    await using second = await startNode(options);
    expect(await second.query()).toBe(5000);
  });

  test("a command that throws or cannot be sent fails and changes nothing", async () => {
    await using node = await startNode({ ...singleNodeOptions(), stateMachine: counter });
    const applied = vi.fn();
    node.on("applied", applied);
    const rejected = await expectRaftError(node.propose({ add: -1 }));
    expect(rejected).toBeInstanceOf(RaftError);
    expect(rejected).toMatchObject({ code: "rejected", outcome: "failed" });
    expect(rejected.cause).toMatchObject({
      name: "RangeError",
      message: "overdrawn",
      code: "E_FUNDS",
    });
    for (const add of [() => 1, "x".repeat(2 ** 21)]) {
      const error = await expectRaftError(node.propose({ add } as never));
      expect(error).toMatchObject({ code: "invalid", outcome: "failed" });
    }
    expect(await node.propose({ add: 2 })).toBe(2);
    expect(applied.mock.calls).toEqual([
      [{ index: expect.any(Number), command: { add: 2 }, result: 2 }],
    ]);
  });

  test("after a restart, a node emits a restored event for the commands that were applied before listeners could be added", async () => {
    const options = { ...singleNodeOptions(), stateMachine: counter };
    await using first = await startNode(options);
    await first.propose({ add: 1 });
    const index = await first.snapshot();
    expect(index).toBeGreaterThan(2);
    expect(first.status().snapshotIndex).toBe(index);
    await first.stop();
    await using second = await startNode(options);
    await new Promise((resolve) => second.once("restored", resolve));
    expect(await second.query()).toBe(1);
  });

  test.each(["stop", "crash"])(
    "after a %s, the only voter starts with its whole log applied, and then reports its leadership",
    async (end) => {
      await using cluster = await startCluster({
        nodes: 1,
        stateMachine: counter,
        timing: SLOW_HOST_TIMING,
      });
      await Promise.all(Array.from({ length: 2000 }, () => cluster.node(1).propose({ add: 1 })));
      if (end === "stop") await cluster.node(1).stop();
      const node = await cluster.restart(1);
      const applied = vi.fn();
      node.on("applied", applied);
      const leadership = new Promise((resolve) => node.once("leadership", resolve));
      expect(await node.query(undefined, { serializable: true })).toBe(2000);
      await node.propose({ add: 1 });
      expect(applied.mock.calls).toMatchObject([[{ result: 2001 }]]);
      expect(await leadership).toMatchObject({ isLeader: true });
    },
  );

  test("the type of a result follows the type of its command", () => {
    type Result = { type: "add"; total: number } | { type: "name"; name: string } | null;
    expectTypeOf<ResultOf<{ type: "name" }, Result>>().toEqualTypeOf<{
      type: "name";
      name: string;
    } | null>();
    expectTypeOf<ResultOf<{ type: "other" }, Result>>().toEqualTypeOf<Result>();
    expectTypeOf<ResultOf<{ type: "add" }, number>>().toEqualTypeOf<number>();
    expectTypeOf<() => Promise<number>>().toExtend<EmbeddedNode<unknown, number>["propose"]>();
  });

  test("a result and an answer keep the cases that name no other request", () => {
    type Request = { type: "user" } | { type: "count" };
    type Kept = { type: "user"; name: string } | { type: "notFound" } | { type: "count" | "busy" };
    type Node = EmbeddedNode<Request, Kept | { type: "count" }, Request, Kept | { type: "count" }>;
    const request = async (node: Node) => ({
      result: await node.propose({ type: "user" }),
      answer: await node.query({ type: "user" }),
      answers: node.subscribe({ type: "user" }),
    });
    expectTypeOf(request).returns.resolves.toEqualTypeOf<{
      result: Kept;
      answer: Kept;
      answers: AsyncIterableIterator<Kept>;
    }>();
    expectTypeOf<ResultOf<{ type: "user" }, Kept, { type: string }>>().toEqualTypeOf<Kept>();
  });

  test("a program may choose between definitions whose states differ", async () => {
    const other = defineStateMachine({ name: "other", initial: () => [0], apply: () => 0 });
    const stateMachine = [counter, other][0]!;
    await using node = await startNode({ ...singleNodeOptions(), stateMachine });
    expect(await node.propose({ add: 2 })).toBe(2);
    expectTypeOf(() => startCluster({ stateMachine })).returns.resolves.toHaveProperty("leader");
  });

  test("a burst of large commands waits in the node, and keeps its order", async () => {
    const limits = { inflightRequestBytesMax: 65_536, uncommittedBytesMax: 250_000 };
    await using node = await startNode({ ...singleNodeOptions(), stateMachine: counter, limits });
    const totals = Array.from({ length: 60 }, (_, at) => at + 1);
    const commands = totals.map((at) => ({ add: 1, padding: "x".repeat((at % 3) * 50_000) }));
    expect(await Promise.all(commands.map((command) => node.propose(command)))).toEqual(totals);
  });

  test("a proposal without a leader fails definitely on a timeout, an abort or a stop", async () => {
    await using node = await startNode({
      ...singleNodeOptions(),
      join: true,
      stateMachine: counter,
    });
    const controller = new AbortController();
    const propose = (options = {}) => expectRaftError(node.propose({ add: 1 }, options));
    const errors = [propose({ timeoutMs: 1 }), propose({ signal: controller.signal }), propose()];
    controller.abort("enough");
    await errors[0];
    await node.stop();
    expect(await Promise.all([...errors, propose()])).toMatchObject([
      { outcome: "failed", code: "no-leader" },
      { outcome: "failed", code: "aborted", cause: "enough" },
      { outcome: "failed", code: "stopped" },
      { outcome: "failed", code: "stopped" },
    ]);
  });

  test("a start that fails releases what it had opened", async () => {
    const [taken, free] = [singleNodeOptions(), singleNodeOptions()];
    await using node = await startNode({ ...taken, stateMachine: counter });
    await node.propose({ add: 1 });
    await expect(startNode(taken)).rejects.toThrow("give this node a directory of its own");
    await expect(startNode({ ...free, listen: node.address })).rejects.toHaveProperty(
      "code",
      "EADDRINUSE",
    );
    await expect(startNode({ ...free, id: 1n, datadir: "" } as never)).rejects.toThrow(
      /id: expected a whole number .* got 1n\n.*Did you mean dataDir/,
    );
    await node.stop();
    const foreign = startNode({ ...taken, cluster: "other", stateMachine: counter });
    await expect(foreign).rejects.toBeInstanceOf(Error);
    await expect(foreign).rejects.toHaveProperty("code", "FOREIGN_DATA");
    await expect(startNode(taken)).rejects.toThrow("custom:counter");
    await (await startNode(free)).stop();
    await (await startNode({ ...taken, stateMachine: counter })).stop();
  });

  test("stop closes a connection that has sent nothing", async () => {
    await using node = await startNode(singleNodeOptions());
    const socket = connect(Number(node.address.split(":")[1]), "127.0.0.1");
    const closed = new Promise((resolve) => socket.on("error", () => {}).once("close", resolve));
    await once(socket, "connect");
    await node.stop();
    await closed;
    expect(node.status()).toMatchObject({ state: "stopped", isLeader: false });
  });

  test("a blocked event loop is reported", async () => {
    const logger = { info() {}, warn: vi.fn(), error() {} };
    await using node = await startNode({ ...singleNodeOptions(), logger });
    const stall = new Promise<{ durationMs: number }>((resolve) => node.once("stall", resolve));
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 310);
    expect((await stall).durationMs).toBeGreaterThanOrEqual(300);
    expect(logger.warn).toHaveBeenCalledWith(
      expect.objectContaining({ nodeId: 1 }),
      expect.stringContaining("the event loop was blocked"),
    );
  });

  test("a disk failure stops the node and is reported", async () => {
    const options = {
      ...singleNodeOptions(),
      stateMachine: counter,
      limits: { snapshotEntries: 10 },
    };
    await using node = await startNode(options);
    const failure = new Promise<RaftError>((resolve) => node.once("error", resolve));
    await node.propose({ add: 1 });
    // The first proposal starts a snapshot, which uses the path that this test then blocks.
    await node.snapshot();
    mkdirSync(join(options.dataDir, "snapshot-local.tmp"));
    const error = await expectRaftError(
      (async () => {
        for (;;) await node.propose({ add: 1 });
      })(),
    );
    expect(error).toMatchObject({ code: "stopped", cause: await failure });
    expect((await failure).message).toContain("EEXIST");
    expect(node.status().state).toBe("failed");
  });

  test("a node that failed remains failed if its error listener stops it", async () => {
    const create = (): StateMachine => ({
      ...createReplica(counter),
      apply: () => expect.fail("bug"),
    });
    await using node = await startNode({
      ...singleNodeOptions(),
      stateMachine: { name: "bytes", create },
    });
    const stopped = new Promise((resolve) => node.once("error", () => resolve(node.stop())));
    await expectRaftError(node.propose(Uint8Array.of(1)));
    await stopped;
    expect(node.status().state).toBe("failed");
  });

  test("a byte-level state machine that throws stops only its node", async () => {
    const create = (): StateMachine => ({
      ...createReplica(counter),
      apply: (command) =>
        command.length > 0 ? { result: command, changes: [] } : expect.fail("bug"),
    });
    await using node = await startNode({
      ...singleNodeOptions(),
      stateMachine: { name: "bytes", create },
    });
    expect(await node.propose(Uint8Array.of(0, 1))).toEqual(Uint8Array.of(0, 1));
    const error = await expectRaftError(node.propose(new Uint8Array(0)));
    expect(error).toMatchObject({
      code: "stopped",
      outcome: "unknown",
      cause: { cause: { message: "bug" } },
    });
  });
});

describe("a test cluster", () => {
  test("every proposal is applied exactly once while leaders crash and are partitioned", async () => {
    await using cluster = await startCluster({ stateMachine: counter, timing: SLOW_HOST_TIMING });
    const results: number[] = [];
    for (const fault of ["crash", "partition"]) {
      const leader = await cluster.leader();
      const followers = cluster.nodes.filter((node) => node !== leader);
      const applied = new Promise((resolve) => leader.once("applied", resolve));
      const proposals = followers.flatMap((node) =>
        Array.from({ length: 300 }, () => node.propose({ add: 1 })),
      );
      // The leader has now applied proposals whose results will never reach their proposers.
      await applied;
      if (fault === "crash") await cluster.crash(leader);
      else cluster.partition([leader]);
      results.push(...(await Promise.all(proposals)));
      cluster.heal();
      await cluster.restart(leader);
    }
    expect(results.toSorted((a, b) => a - b)).toEqual(
      Array.from({ length: 1200 }, (_, at) => at + 1),
    );
    expect(await Promise.all(cluster.nodes.map((node) => node.query()))).toEqual([
      1200, 1200, 1200,
    ]);
  });

  // With these timeouts, only a leadership transfer can change the leader.
  const stable = {
    ...SLOW_HOST_TIMING,
    electionTimeoutMinMs: 60_000,
    electionTimeoutMaxMs: 90_000,
  };

  test("an isolated leader reports unknown outcomes, and answers only serializable queries", async () => {
    await using cluster = await startCluster({ stateMachine: counter, timing: stable });
    const leader = await cluster.leader();
    await leader.propose({ add: 1 });
    cluster.partition([leader]);
    const brief = { timeoutMs: 50 };
    expect(await expectRaftError(leader.propose({ add: 1 }, brief))).toMatchObject({
      code: "timeout",
      outcome: "unknown",
    });
    expect(await expectRaftError(leader.query(undefined, brief))).toMatchObject({
      outcome: "failed",
    });
    expect(await leader.query(undefined, { serializable: true })).toBe(1);
  });

  test("a request with invalid options fails before it takes effect", async () => {
    await using cluster = await startCluster({ stateMachine: counter, timing: stable });
    const leader = await cluster.leader();
    const { term } = leader.status();
    for (const options of [{ timeoutMs: 0 }, { signal: new AbortController() }, 5000] as never[]) {
      const requests = [
        leader.transferLeadership(2, options),
        leader.propose({ add: 1 }, options),
        leader.query(undefined, options),
        cluster.leader(options),
      ];
      for (const error of await Promise.all(requests.map(expectRaftError))) {
        expect(error).toMatchObject({ code: "invalid", outcome: "failed" });
      }
    }
    expect(await leader.propose({ add: 1 })).toBe(1);
    expect(leader.status()).toMatchObject({ isLeader: true, term });
  });

  test("proposals at an isolated follower report that no leader is reachable", async () => {
    await using cluster = await startCluster({ stateMachine: counter, timing: stable });
    const follower = cluster.node(2);
    await follower.waitForLeader();
    cluster.partition([follower]);
    // The second proposal waits behind the first, which waits for a session.
    const propose = (timeoutMs: number) =>
      expectRaftError(follower.propose({ add: 1 }, { timeoutMs }));
    const errors = [propose(200), propose(1)];
    for (const error of await Promise.all(errors)) {
      expect(error).toMatchObject({ code: "no-leader", outcome: "failed" });
    }
  });

  test("a follower forwards a proposal on the peer stream instead of in its own call", async () => {
    await using cluster = await startCluster({ stateMachine: counter, timing: stable });
    const leader = await cluster.leader();
    const follower = cluster.nodes.find((node) => node !== leader)!;
    await follower.propose({ add: 1 });
    using call = vi.spyOn(PeerConnection.prototype, "call");
    expect(await follower.propose({ add: 1 })).toBe(2);
    expect(call.mock.calls.map(([{ path }]) => path).join()).not.toContain("/Propose");
  });

  test("the metrics count each failed proposal once, whether it was proposed, forwarded or queued", async () => {
    await using cluster = await startCluster({ stateMachine: counter, timing: stable });
    const failedCounts = () =>
      Promise.all(
        cluster.nodes.map(async ({ address }) => {
          const text = await (await fetch(`http://${address}/metrics`)).text();
          return Number(/^etcd_server_proposals_failed_total (\d+)/m.exec(text)?.[1]);
        }),
      );
    // Only node 2 opens a session, so a proposal at node 3 waits for one.
    await cluster.node(2).propose({ add: 1 });
    expect(await failedCounts()).toEqual([0, 0, 0]);
    cluster.partition([await cluster.leader()]);
    const options = { timeoutMs: 300 };
    const requests = cluster.nodes.flatMap((node) => [
      node.propose({ add: 1 }, options),
      node.query(undefined, options),
    ]);
    await Promise.all(requests.map(expectRaftError));
    expect(await failedCounts()).toEqual([1, 1, 1]);
  });

  test("a leader that stops hands leadership over", async () => {
    await using cluster = await startCluster({ stateMachine: counter, timing: stable });
    await (await cluster.leader()).transferLeadership(2);
    await cluster.node(2).propose({ add: 1 });
    await Promise.all(cluster.nodes.map((node) => node.query()));
    const next = new Promise((resolve) => {
      cluster
        .node(3)
        .on(
          "leadership",
          ({ leaderId }) => leaderId !== null && leaderId !== 2 && resolve(leaderId),
        );
    });
    await cluster.node(2).stop();
    expect((await cluster.leader()).id).toBe(await next);
  });

  test("a node joins as a learner, is promoted and is removed", async () => {
    await using cluster = await startCluster({
      nodes: 1,
      stateMachine: counter,
      timing: stable,
      cluster: "c",
    });
    const first = cluster.node(1);
    await first.propose({ add: 7 });
    const peers = [{ id: 1, address: first.address }];
    await using second = await startNode({
      ...singleNodeOptions(),
      id: 2,
      cluster: "c",
      join: true,
      timing: stable,
      peers,
      stateMachine: counter,
    });
    const membership = vi.fn();
    first.on("membership", (members) => membership(members.map(({ isLearner }) => isLearner)));
    await first.addLearner({ id: 2, address: second.address });
    await second.promote(2);
    expect(await second.propose({ add: 1 })).toBe(8);
    expect(await expectRaftError(first.removeMember(9))).toMatchObject({
      code: "refused",
      outcome: "failed",
      message: "cannot remove node 9: member not found",
    });
    await first.removeMember(2);
    expect(membership.mock.calls.flat()).toEqual([[false, true], [false, false], [false]]);
  });

  test("a node joins with one call, and is still a voter after a restart", async () => {
    await using cluster = await startCluster({
      nodes: 1,
      stateMachine: counter,
      timing: stable,
      cluster: "c",
    });
    const first = cluster.node(1);
    await first.propose({ add: 7 });
    const { peers: _peers, ...own } = singleNodeOptions();
    const options = { ...own, id: 5, cluster: "c", join: first.address, stateMachine: counter };
    await expect(
      startNode({ ...options, dataDir: singleNodeOptions().dataDir, id: 6, cluster: "d" }),
    ).rejects.toThrow('expected the cluster "d"');
    await using second = await startNode(options);
    await expect
      .poll(() => first.status().members.map(({ isLearner }) => isLearner), EXPECT_POLL_OPTIONS)
      .toEqual([false, false]);
    expect(await second.propose({ add: 1 })).toBe(8);
    await second.stop();
    await using again = await startNode({ ...options, listen: second.address });
    expect(await again.propose({ add: 1 })).toBe(9);
  });

  test("unused ids are accepted in any order, and a removed one is refused", async () => {
    const settings = { stateMachine: counter, timing: SLOW_HOST_TIMING, cluster: "c" };
    await using cluster = await startCluster({ nodes: 1, ...settings });
    const first = cluster.node(1);
    const joiner = (id: number) => {
      const { peers: _peers, ...own } = singleNodeOptions();
      return { ...own, ...settings, id, join: first.address };
    };
    await using ninth = await startNode(joiner(9));
    await expect.poll(() => ninth.status().role, EXPECT_POLL_OPTIONS).toBe("follower");
    await using second = await startNode(joiner(2));
    expect(await second.propose({ add: 1 })).toBe(1);
    await expect
      .poll(() => first.status().members.map(({ isLearner }) => isLearner), EXPECT_POLL_OPTIONS)
      .toEqual([false, false, false]);
    await first.removeMember(2);
    await expect(startNode(joiner(2))).rejects.toThrow("a removed node may have had this id");
  });

  test("the leader reports a follower that is unreachable and lags", async () => {
    await using cluster = await startCluster({ stateMachine: counter, timing: SLOW_HOST_TIMING });
    const followers: Follower[] = [];
    for (const node of cluster.nodes) node.on("follower", (follower) => followers.push(follower));
    await cluster.crash(3);
    await cluster.node(1).propose({ add: 1 });
    const down = expect.objectContaining({ id: 3, isReachable: false });
    await expect.poll(() => followers, EXPECT_POLL_OPTIONS).toContainEqual(down);
    const third = async () =>
      (await cluster.leader()).status().followers.find(({ id }) => id === 3);
    expect((await third())?.lag).toBeGreaterThan(0);
    await cluster.restart(3);
    await expect
      .poll(third, EXPECT_POLL_OPTIONS)
      .toEqual({ id: 3, isReachable: true, lag: 0, isLagging: false });
  });

  test("fake timers are refused instead of hanging", async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    await expect(startCluster({ stateMachine: counter })).rejects.toThrow("found fake ones");
  });

  test("a test cluster without a stateMachine option serves etcd's API", async () => {
    await using cluster = await startCluster({ timing: SLOW_HOST_TIMING });
    const { client, close } = connectNodes(cluster.endpoints, { timeoutMs: 120_000 });
    onTestFinished(close);
    expect(await client.range({ key: Uint8Array.of(1) })).toMatchObject({ outcome: "ok" });
  });
});

test("under a fake Date, the dates of a command and of apply are stored", async () => {
  vi.useFakeTimers({ toFake: ["Date"] });
  onTestFinished(() => void vi.useRealTimers());
  const stateMachine = defineStateMachine({
    name: "dates",
    initial: (): Date[] => [],
    apply: (dates, date: Date | null, { timeMs }) => dates.push(date ?? new Date(timeMs)),
  });
  await using node = await startNode({ ...singleNodeOptions(), stateMachine });
  await node.propose(new Date(5));
  await node.propose(null);
  await node.snapshot();
  expect((await node.query()).map(Number)).toEqual([5, expect.any(Number)]);
});

test("after an edit of initial() without a new version, a warning says how to start with fresh data", async () => {
  using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  const options = singleNodeOptions();
  await using first = await startNode({ ...options, stateMachine: counter });
  await first.propose({ add: 1 });
  await first.snapshot();
  await first.stop();
  // Like a restored backup, this directory has no record of its fields.
  rmSync(join(options.dataDir, "initial-fields"));
  const stateMachine = defineStateMachine({ ...counter, initial: () => ({ total: 0, added: 0 }) });
  await using _ = await startNode({ ...options, stateMachine });
  await expect
    .poll(() => warn.mock.calls, EXPECT_POLL_OPTIONS)
    .toEqual([
      [expect.stringContaining("delete its dataDir"), { code: "RAFTARIUM_MISSING_FIELD" }],
    ]);
});
