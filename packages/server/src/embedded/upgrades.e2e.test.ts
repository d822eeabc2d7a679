/** Tests upgrades of a state machine and the detection of divergence, on real sockets and disks. */
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { defineStateMachine } from "@raftarium/state-machine";
import { Replica, ReplicaCoordinator } from "@raftarium/state-machine/replica";
import { describe, expect, test, vi } from "vitest";
import {
  singleNodeOptions,
  expectRaftError,
  EXPECT_POLL_OPTIONS,
  SLOW_HOST_TIMING,
} from "../testing/embedded.ts";
import { startCluster, startNode, type EmbeddedNode } from "./index.ts";

/**
 * Returns a wallet state machine whose behavior varies while its version stays 1. With a bonus of
 * 0, it lacks the `bonus` command.
 */
const wallet = ({ deposit = 1, bonus = 0 } = {}) =>
  defineStateMachine({
    name: "wallet",
    initial: () => ({ balance: 0 }),
    apply(state, type: string) {
      if (type === "bonus" && bonus === 0) throw new Error("unknown command");
      state.balance += type === "bonus" ? bonus : deposit;
      return state.balance;
    },
    query: (state) => state.balance,
  });

const [DEPOSIT, BONUS, BALANCE] = [Uint8Array.of(1), Uint8Array.of(2), Uint8Array.of(3)];

/** Returns a byte-level wallet. Every node runs its `apply`, so different amounts make replicas differ. */
const byteWallet = ({ deposit = 1, bonus = 0 } = {}) => ({
  name: "wallet",
  create() {
    let balance = 0;
    return {
      apply([type]: Uint8Array) {
        balance += type === BONUS[0] ? bonus : deposit;
        return { result: Uint8Array.of(balance), changes: [] };
      },
      query: () => Uint8Array.of(balance),
      stateHash: () => balance,
      snapshot: () => [Buffer.from(`balance ${balance}`)].values(),
      restore() {
        let text = "";
        return {
          write: (chunk: Uint8Array) => void (text += Buffer.from(chunk).toString()),
          end: () => void (balance = Number(text.split(" ")[1])),
        };
      },
      describe: () => "deposit",
      rows: () => [],
    };
  },
});

const inCents = {
  name: "wallet",
  version: 2,
  initial: () => ({ cents: 0 }),
  apply: (state: { cents: number }, type: string) => (state.cents += type === "bonus" ? 5 : 100),
  query: (state: { cents: number }) => state.cents,
};
const second = defineStateMachine({
  ...inCents,
  previous: wallet(),
  migrate: ({ balance }) => ({ cents: 100 * balance }),
});

const versionsOf = (nodes: readonly Pick<EmbeddedNode, "status">[]) => () =>
  nodes.map((node) => node.status().version);
const statusErrorsOf = async ({ address }: { address: string }): Promise<unknown> => {
  const response = await fetch(`http://${address}/v3/maintenance/status`, { method: "POST" });
  return ((await response.json()) as { errors?: string[] }).errors;
};
const silent = () => ({ info() {}, warn: vi.fn(), error: vi.fn() });
const logged = (text: string) => [expect.anything(), expect.stringContaining(text)];

describe("versions", () => {
  test("the cluster switches to a new version once every member has it, and then no longer needs the old version", async () => {
    await using cluster = await startCluster({ stateMachine: wallet(), timing: SLOW_HOST_TIMING });
    await cluster.node(1).propose("deposit");
    await cluster.restart(1, { stateMachine: second });
    await cluster.restart(2, { stateMachine: second });
    const early = await expectRaftError(cluster.node(1).propose("bonus"));
    expect(early).toMatchObject({ code: "rejected", outcome: "failed" });
    expect(await cluster.node(2).propose("deposit")).toBe(2);

    await cluster.restart(3, { stateMachine: second });
    await expect.poll(versionsOf(cluster.nodes), EXPECT_POLL_OPTIONS).toEqual([2, 2, 2]);
    expect(await cluster.node(3).propose("bonus")).toBe(205);
    await cluster.node(3).snapshot();
    await expect(cluster.restart(3, { stateMachine: wallet() })).rejects.toThrow(
      "expected version 2 of the state machine, found only version 1",
    );
    await cluster.restart(3, { stateMachine: defineStateMachine(inCents) });
    expect(await Promise.all(cluster.nodes.map((node) => node.query()))).toEqual([205, 205, 205]);
  });

  test("a node whose migration differs has diverged, and takes its snapshot once it is repaired", async () => {
    await using cluster = await startCluster({ stateMachine: wallet(), timing: SLOW_HOST_TIMING });
    await cluster.node(1).propose("deposit");
    await cluster.restart(1, { stateMachine: second });
    await cluster.restart(2, { stateMachine: second });
    const migrate = () => ({ cents: 0 });
    const stateMachine = defineStateMachine({ ...inCents, previous: wallet(), migrate });
    const odd = await cluster.restart(3, { stateMachine });
    await expect.poll(() => odd.status().divergedIndex, EXPECT_POLL_OPTIONS).not.toBeNull();
    const repaired = await cluster.restart(3, { stateMachine: second });
    await expect
      .poll(() => repaired.status().snapshotIndex, EXPECT_POLL_OPTIONS)
      .toBeGreaterThanOrEqual(odd.status().divergedIndex!);
    const later = await cluster.restart(3, { stateMachine: defineStateMachine(inCents) });
    expect(await later.query()).toBe(100);
  });

  test("version 0.2.0 cannot open a directory once the switch is applied, even before the snapshot", async () => {
    const options = { ...singleNodeOptions(), stateMachine: wallet() };
    const record = () => readFileSync(join(options.dataDir, "state-machine"), "utf8");
    await using first = await startNode(options);
    expect(record()).toBe("custom:wallet\n");
    await first.propose("deposit");
    // That version refuses a well-formed record of another identity.
    expect(record()).toMatch(/^custom:wallet\S+\n$/);
    await first.stop();
    await using again = await startNode(options);
    expect(await again.query()).toBe(1);
    expect(record()).toMatch(/^custom:wallet\S+\n$/);
  });

  test("a new cluster begins at the latest version, even if a member has never started", async () => {
    await using cluster = await startCluster({
      stateMachine: defineStateMachine(inCents),
      timing: SLOW_HOST_TIMING,
    });
    await cluster.crash(3);
    expect(await cluster.node(2).propose("bonus")).toBe(5);
    expect(await (await cluster.restart(3)).query()).toBe(5);
  });

  test("until the cluster can switch, a proposal at any node fails with the reason", async () => {
    // oxlint-disable-next-line typescript/unbound-method -- the mock passes the receiver
    const { poll } = ReplicaCoordinator.prototype;
    using oldRelease = vi.spyOn(ReplicaCoordinator.prototype, "poll");
    oldRelease.mockImplementation(function (this: ReplicaCoordinator, request, reply) {
      poll.call(this, request, (report) => reply(Object.assign(report, { clusterVersion: 4 })));
    });
    await using cluster = await startCluster({
      nodes: 2,
      stateMachine: wallet(),
      timing: SLOW_HOST_TIMING,
    });
    const waiting = cluster.node(2).propose("deposit");
    for (const node of cluster.nodes) {
      await expect.poll(() => node.status().switchObstacle, EXPECT_POLL_OPTIONS).not.toBeNull();
      expect(await expectRaftError(node.propose("deposit", { timeoutMs: 100 }))).toMatchObject({
        code: "refused",
        outcome: "failed",
        message: expect.stringMatching(/expected cluster version 5, found 0.* lacks it/),
      });
    }
    oldRelease.mockRestore();
    expect(await waiting).toBe(1);
  });

  test("a migration that throws leaves the cluster at its version", async () => {
    const [options, logger] = [singleNodeOptions(), silent()];
    await using first = await startNode({ ...options, stateMachine: wallet() });
    await first.propose("deposit");
    await first.stop();
    const stateMachine = defineStateMachine({ ...inCents, previous: wallet() });
    await using node = await startNode({ ...options, stateMachine, logger });
    await expect
      .poll(() => logger.error.mock.calls, EXPECT_POLL_OPTIONS)
      .toEqual([logged("found no cents")]);
    await expect
      .poll(() => node.status().switchObstacle, EXPECT_POLL_OPTIONS)
      .toContain("found no cents");
    expect(await node.propose("deposit")).toBe(2);
  });

  test("apply gets the leader's time, which never decreases, and the same random numbers everywhere", async () => {
    const stateMachine = defineStateMachine({
      name: "dice",
      initial: () => ({ rolls: [] as number[][] }),
      apply: ({ rolls }, _: null, { timeMs, term, random }) =>
        rolls.push([timeMs, term, random.fraction()]),
    });
    await using cluster = await startCluster({ stateMachine, timing: SLOW_HOST_TIMING });
    using clock = vi.spyOn(Date, "now");
    const laterMs = Date.now() + 1000;
    for (const nowMs of [laterMs, laterMs - 500, laterMs + 1]) {
      clock.mockReturnValue(nowMs);
      await cluster.node(2).propose(null);
    }
    clock.mockRestore();
    await cluster.restart(3);
    const [{ rolls }, ...others] = await Promise.all([
      cluster.node(1).query(),
      cluster.node(3).query(),
    ]);
    expect(others).toEqual([{ rolls }]);
    expect(rolls.map(([timeMs]) => timeMs)).toEqual([laterMs, laterMs, laterMs + 1]);
    expect(rolls[0]![1]).toBeGreaterThan(0);
    expect(new Set(rolls.map((roll) => roll[2])).size).toBe(3);
  });
});

describe("a release that has not raised its version", () => {
  test("a rejected command still has no effect when changed code that would accept it replays the log", async () => {
    const options = singleNodeOptions();
    await using first = await startNode({ ...options, stateMachine: wallet() });
    await first.propose("deposit");
    await first.snapshot();
    expect(await expectRaftError(first.propose("bonus"))).toMatchObject({ outcome: "failed" });
    await first.stop();
    await using node = await startNode({ ...options, stateMachine: wallet({ bonus: 100 }) });
    expect(await node.query()).toBe(1);
    expect(await node.propose("bonus")).toBe(101);
  });

  test("a node has diverged if changed code replays the log differently, and the original code still finds its data", async () => {
    const options = { ...singleNodeOptions(), stateMachine: byteWallet() };
    await using first = await startNode(options);
    await first.propose(DEPOSIT);
    await first.snapshot();
    await first.propose(DEPOSIT);
    await first.stop();
    const changed = { stateMachine: byteWallet({ deposit: 2 }), limits: { snapshotEntries: 1 } };
    await using wrong = await startNode({ ...options, ...changed });
    expect(await expectRaftError(wrong.query(BALANCE))).toMatchObject({ code: "diverged" });
    expect(await expectRaftError(wrong.propose(DEPOSIT))).toMatchObject({ code: "diverged" });
    expect(await expectRaftError(wrong.snapshot())).toMatchObject({ code: "diverged" });
    await wrong.stop();
    await using right = await startNode(options);
    expect(await right.query(BALANCE)).toEqual(Uint8Array.of(2));
    await right.stop();

    await using forced = await startNode({
      ...options,
      ...changed,
      features: { stopOnDivergence: false },
    });
    expect(await forced.query(BALANCE)).toEqual(Uint8Array.of(3));
    await forced.snapshot();
    await forced.stop();
    await using accepted = await startNode({ ...options, ...changed });
    expect(await accepted.query(BALANCE)).toEqual(Uint8Array.of(3));
  });

  test("a warning is logged if initial() has a field that the stored state lacks", async () => {
    const [options, logger] = [singleNodeOptions(), silent()];
    await using first = await startNode({ ...options, stateMachine: wallet() });
    await first.propose("deposit");
    await first.snapshot();
    await first.stop();
    // Like a restored backup, this directory has no record of its fields.
    rmSync(join(options.dataDir, "initial-fields"));
    const stateMachine = defineStateMachine({
      ...wallet(),
      initial: () => ({ balance: 0, tags: [] }),
    });
    await (await startNode({ ...options, stateMachine, logger })).stop();
    expect(logger.warn).toHaveBeenCalledWith(...logged("found no tags"));
  });
});

test("a node that differs from the majority reports the first unverified command, and a restart repairs it", async () => {
  const logger = silent();
  const limits = { snapshotEntries: 2 };
  await using cluster = await startCluster({
    stateMachine: byteWallet({ bonus: 1 }),
    timing: SLOW_HOST_TIMING,
    logger,
    limits,
  });
  const deposit = new Promise<{ index: number }>((resolve) =>
    cluster.node(1).once("applied", resolve),
  );
  await cluster.node(1).propose(DEPOSIT);
  const odd = await cluster.restart(3, { stateMachine: byteWallet({ bonus: 2 }) });
  const { index: depositIndex } = await deposit;
  await expect
    .poll(() => odd.status().verifiedIndex ?? 0, EXPECT_POLL_OPTIONS)
    .toBeGreaterThan(depositIndex);
  const indexes: number[] = [];
  cluster
    .node(2)
    .on("applied", ({ index, command }) => command[0] === BONUS[0] && indexes.push(index));
  const diverged = new Promise((resolve) => odd.once("diverged", resolve));
  for (const type of [BONUS, DEPOSIT, DEPOSIT]) await cluster.node(2).propose(type);
  const event = await diverged;
  expect(await cluster.node(2).query(BALANCE)).toEqual(Uint8Array.of(4));
  expect(event).toMatchObject({ index: indexes[0] });
  expect(cluster.nodes.map((node) => node.status().divergedIndex)).toEqual([
    null,
    null,
    indexes[0],
  ]);
  expect(logger.error.mock.calls).toEqual([logged("node 3 has diverged")]);
  expect(await expectRaftError(odd.query(BALANCE, { serializable: true }))).toMatchObject({
    code: "diverged",
  });
  for (const path of ["health", "readyz"]) {
    const response = await fetch(`http://${odd.address}/${path}`);
    expect([response.status, await response.text()]).toEqual([
      503,
      expect.stringContaining("diverged"),
    ]);
  }
  for (const { address, id } of [cluster.node(2), odd]) {
    const metrics = await (await fetch(`http://${address}/metrics`)).text();
    expect(metrics).toContain(`\nraftarium_is_diverged ${Number(id === odd.id)}\n`);
  }
  expect(await statusErrorsOf(odd)).toEqual([expect.stringContaining("node 3 has diverged")]);
  const backup = await fetch(`http://${odd.address}/v3/maintenance/snapshot`, { method: "POST" });
  expect(await backup.text()).toContain("node 3 has diverged");
  const repaired = await cluster.restart(3, { stateMachine: byteWallet({ bonus: 1 }) });
  expect(await repaired.query(BALANCE)).toEqual(Uint8Array.of(4));
});

describe("a repair", () => {
  test("a diverged node copies a healthy member's state, keeps its own, and stays repaired", async () => {
    const logger = silent();
    await using cluster = await startCluster({
      stateMachine: byteWallet({ bonus: 1 }),
      timing: SLOW_HOST_TIMING,
      logger,
    });
    const odd = await cluster.restart(3, { stateMachine: byteWallet({ bonus: 70 }) });
    await cluster.node(1).propose(BONUS);
    await expect.poll(() => odd.status().divergedIndex, EXPECT_POLL_OPTIONS).not.toBeNull();
    await odd.repair();
    expect(await odd.query(BALANCE)).toEqual(Uint8Array.of(1));
    const [, kept] = /saved this node's state in (.*?);/.exec(logger.warn.mock.calls.join())!;
    expect(readFileSync(kept!, "utf8")).toContain("balance 70");
    expect(await (await cluster.restart(3)).query(BALANCE)).toEqual(Uint8Array.of(1));
  });

  test("with stopOnTie off, a tie only causes warnings, and it ends when the operator names a source", async () => {
    using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
    await using cluster = await startCluster({
      nodes: 2,
      stateMachine: byteWallet({ bonus: 1 }),
      features: { stopOnTie: false },
      timing: SLOW_HOST_TIMING,
    });
    const other = await cluster.restart(2, { stateMachine: byteWallet({ bonus: 70 }) });
    const applied = new Promise<{ index: number }>((resolve) => other.once("applied", resolve));
    await other.propose(BONUS);
    const { index } = await applied;
    const answers = () =>
      Promise.all(cluster.nodes.map(async (node) => (await node.query(BALANCE))[0]));
    await expect.poll(() => other.status().tiedIndex, EXPECT_POLL_OPTIONS).not.toBeNull();
    expect(await answers()).toEqual([1, 70]);
    await expect
      .poll(() => warn.mock.calls.map(([text]) => /^node (\d): .* a tie/.exec(String(text))?.[1]))
      .toEqual(expect.arrayContaining(["1", "2"]));
    expect(await statusErrorsOf(other)).toEqual([expect.stringContaining("found a tie")]);
    expect((await fetch(`http://${other.address}/readyz`)).status).toBe(200);
    await expect(other.repair()).rejects.toThrow("found a tie");
    const diverged = new Promise<{ message: string }>((resolve) =>
      cluster.node(1).once("diverged", resolve),
    );
    await cluster.node(1).repair({ from: 2 });
    expect((await diverged).message).toContain("the operator has named another node's state");
    expect(await answers()).toEqual([70, 70]);
    expect(other.status()).toMatchObject({
      tiedIndex: null,
      disputes: [{ firstIndex: index, lastIndex: index }],
    });
  });

  test("tied nodes refuse requests until the missing voter decides the tie", async () => {
    using _ = vi.spyOn(process, "emitWarning").mockReturnValue();
    await using cluster = await startCluster({
      stateMachine: byteWallet({ bonus: 1 }),
      timing: { ...SLOW_HOST_TIMING, electionTimeoutMinMs: 60_000, electionTimeoutMaxMs: 90_000 },
    });
    await cluster.restart(2, { stateMachine: byteWallet({ bonus: 70 }) });
    await cluster.crash(3);
    const tied = cluster.nodes.map((node) => new Promise((resolve) => node.once("tied", resolve)));
    await cluster.node(1).propose(BONUS);
    await Promise.all(tied);
    const message: unknown = expect.stringContaining("found a tie");
    const refusal = { code: "diverged", outcome: "failed", message };
    for (const node of cluster.nodes) {
      await expect(node.query(BALANCE)).rejects.toMatchObject(refusal);
      await expect(node.propose(DEPOSIT, { timeoutMs: 100 })).rejects.toMatchObject(refusal);
      expect((await fetch(`http://${node.address}/readyz`)).status).toBe(503);
    }
    expect(await cluster.node(2).query(BALANCE, { serializable: true })).toEqual(Uint8Array.of(70));
    const waiting = cluster.node(1).propose(DEPOSIT);
    await cluster.restart(3);
    expect(await waiting).toEqual(Uint8Array.of(2));
  });

  test("during a tie, a follower's proposal waits for its own timeout, and not the default", async () => {
    using _ = vi.spyOn(process, "emitWarning").mockReturnValue();
    const elections = { electionTimeoutMinMs: 60_000, electionTimeoutMaxMs: 90_000 };
    await using cluster = await startCluster({
      stateMachine: byteWallet({ bonus: 1 }),
      timing: { ...SLOW_HOST_TIMING, ...elections, requestTimeoutMs: 1000 },
    });
    await cluster.restart(2, { stateMachine: byteWallet({ bonus: 70 }) });
    await cluster.crash(3);
    const follower = cluster.node(2);
    const tied = new Promise((resolve) => follower.once("tied", resolve));
    await follower.propose(BONUS, { timeoutMs: Infinity });
    await tied;
    const waiting = follower.propose(DEPOSIT, { timeoutMs: Infinity }).catch(String);
    const expired = follower.propose(DEPOSIT, { timeoutMs: 1500 });
    await expect(expired).rejects.toMatchObject({ code: "diverged", outcome: "failed" });
    await cluster.restart(3);
    expect(await waiting).toEqual(Uint8Array.of(2));
  });

  test("resetTime lowers a time that the only voter's clock has frozen", async () => {
    const stateMachine = defineStateMachine({
      name: "clock",
      initial: () => ({}),
      apply: (_state, _: null, { timeMs }) => timeMs,
    });
    await using node = await startNode({ ...singleNodeOptions(), stateMachine });
    const futureMs = Date.now() + 1e10;
    using clock = vi.spyOn(Date, "now").mockReturnValue(futureMs);
    await node.propose(null);
    clock.mockRestore();
    expect(await node.propose(null)).toBe(futureMs);
    await node.resetTime();
    expect(await node.propose(null)).toBeLessThanOrEqual(Date.now());
  });
});

test("a node that waits to be added refuses a backup", async () => {
  await using node = await startNode({
    ...singleNodeOptions(),
    stateMachine: wallet(),
    join: true,
  });
  const backup = await fetch(`http://${node.address}/v3/maintenance/snapshot`, { method: "POST" });
  expect(await backup.text()).toContain("has not caught up");
});

test("a joining node becomes a voter without waiting for an election timeout", async () => {
  const timing = {
    ...SLOW_HOST_TIMING,
    electionTimeoutMinMs: 500_000,
    electionTimeoutMaxMs: 600_000,
  };
  await using cluster = await startCluster({
    nodes: 1,
    stateMachine: wallet(),
    timing,
    cluster: "join",
  });
  await cluster.node(1).propose("deposit");
  await cluster.node(1).snapshot();
  const { listen, dataDir } = singleNodeOptions();
  const own = { id: 2, listen, dataDir, join: cluster.endpoints[0], cluster: "join" };
  await using node = await startNode({
    ...own,
    stateMachine: wallet(),
    timing,
  });
  await expect.poll(() => node.status().members[1]?.isLearner, EXPECT_POLL_OPTIONS).toBe(false);
});

describe("a state machine on disk", () => {
  /** Returns a sum whose `disk` outlives the node. Each command adds `step`. */
  const sumOn = (disk: { sum: number; index: number }, step = 1) => ({
    name: "sum",
    create: () => ({
      storedIndex: () => disk.index,
      stateHash: () => disk.sum,
      apply(_command: Uint8Array, index: number) {
        Object.assign(disk, { sum: disk.sum + step, index });
        return { result: Uint8Array.of(disk.sum), changes: [] };
      },
      query: () => Uint8Array.of(disk.sum),
      snapshot: () => [Uint8Array.of(disk.sum)].values(),
      restore: (index = 0) => ({
        write: ([sum]: Uint8Array) => void Object.assign(disk, { sum, index }),
        end() {},
      }),
      describe: () => "add",
      rows: () => [],
    }),
  });
  const ANY = Uint8Array.of(1);

  test("an on-disk state machine remains diverged across restarts, until its state is deleted", async () => {
    const options = singleNodeOptions();
    await using first = await startNode({ ...options, stateMachine: sumOn({ sum: 0, index: 0 }) });
    await first.propose(ANY);
    await first.snapshot();
    await first.propose(ANY);
    await first.stop();
    const disk = { sum: 0, index: 0 };
    await using wrong = await startNode({ ...options, stateMachine: sumOn(disk, 5) });
    const error = await expectRaftError(wrong.query(ANY));
    expect(error).toMatchObject({
      code: "diverged",
      message: expect.stringContaining("copy both"),
    });
    expect(error.message).not.toContain("delete");
    await wrong.stop();
    await using corrected = await startNode({ ...options, stateMachine: sumOn(disk) });
    expect(await expectRaftError(corrected.query(ANY))).toMatchObject({ code: "diverged" });
    await corrected.stop();
    await using rebuilt = await startNode({
      ...options,
      stateMachine: sumOn({ sum: 0, index: 0 }),
    });
    expect(await rebuilt.query(ANY)).toEqual(Uint8Array.of(2));
    expect(existsSync(join(options.dataDir, "diverged"))).toBe(false);
  });

  test("an on-disk state that is ahead of the cluster's log counts as diverged, and skipped commands are not acknowledged", async () => {
    const [options, disk] = [singleNodeOptions(), { sum: 0, index: 0 }];
    await using first = await startNode({ ...options, stateMachine: sumOn(disk) });
    await first.propose(ANY);
    await first.stop();
    // The node's own check races the proposal, so it is held back until the command was skipped.
    // oxlint-disable-next-line typescript/unbound-method -- The mock calls it with its own `this`.
    const { checkStartIndex } = Replica.prototype;
    using check = vi.spyOn(Replica.prototype, "checkStartIndex");
    check.mockImplementation(function (this: Replica, readIndex) {
      if (this.state.commandIndex > disk.index) checkStartIndex.call(this, readIndex);
    });
    // The stored index is beyond the end of the log, as after a recovery or with an older data
    // directory.
    await using node = await startNode({ ...options, stateMachine: sumOn({ sum: 9, index: 100 }) });
    const error = await expectRaftError(node.propose(ANY));
    expect(error).toMatchObject({ outcome: "unknown" });
    expect(await expectRaftError(node.query(ANY))).toMatchObject({ code: "diverged" });
  });

  test("the advice for a database that is ahead of its log keeps both, also after a restart", async () => {
    const options = singleNodeOptions();
    const startOn = (sum: number, index: number) =>
      startNode({ ...options, stateMachine: sumOn({ sum, index }) });
    await using first = await startOn(0, 0);
    const sum = await first.propose(ANY);
    await first.stop();
    for (const serializable of [false, true]) {
      await using node = await startOn(9, 100);
      const { message } = await expectRaftError(node.query(ANY, { serializable }));
      expect(message).toMatch(/index 100.*ahead of the log.*copy both.*move it aside/);
      expect(message).not.toMatch(/deterministic|repair|delete/);
    }
    await using rebuilt = await startOn(0, 0);
    expect(await rebuilt.query(ANY)).toEqual(sum);
  });
});
