/** Tests what a program needs to operate its node: joins, metrics, bug reports and final events. */
import { once, type EventEmitter } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import { createReplica, defineStateMachine, type StateMachine } from "@raftarium/state-machine";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import {
  EXPECT_POLL_OPTIONS,
  SLOW_HOST_TIMING,
  expectRaftError,
  singleNodeOptions,
} from "../testing/embedded.ts";
import { startCluster, startNode, type EmbeddedNode, type NodeEvents } from "./index.ts";

const tenantOf = (jobs: { tenant: string }[], at: number): string => jobs[at]!.tenant;
const stateMachine = defineStateMachine({
  name: "jobs",
  initial: () => [{ tenant: "acme" }],
  apply(jobs, at: number) {
    if (at < 0) throw new TypeError("expected a position");
    return tenantOf(jobs, at);
  },
  query: tenantOf,
});
const settings = { stateMachine, timing: SLOW_HOST_TIMING, cluster: "c" };

function joinerOptions(id: number, join: string | readonly string[], listen = "127.0.0.1:0") {
  return { ...settings, dataDir: singleNodeOptions().dataDir, id, join, listen };
}

describe("join", () => {
  test("a node joins through a list that has a silent address, a stopped member and its own address", async () => {
    const silent = createServer((socket) => socket.on("error", () => {}).resume());
    await once(silent.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void silent.close());
    await using cluster = await startCluster(settings);
    await cluster.node(1).removeMember(3);
    await cluster.crash(3);
    const [first, , own] = cluster.endpoints;
    const addresses = [`127.0.0.1:${(silent.address() as AddressInfo).port}`, own!, first!];
    await using node = await startNode(joinerOptions(4, addresses, own));
    expect(await node.propose(0)).toBe("acme");
  });

  test("a join or an addition at a member's address names that member and the remedy", async () => {
    await using cluster = await startCluster(settings);
    await cluster.crash(3);
    const address = cluster.endpoints[2]!;
    const message: unknown = expect.stringMatching(
      `found node 3 at ${address}.*removeMember\\(3\\)`,
    );
    const refusal = { code: "refused", outcome: "failed", message };
    const options = joinerOptions(4, cluster.endpoints, address);
    expect(await expectRaftError(startNode(options))).toMatchObject(refusal);
    expect(await expectRaftError(cluster.node(1).addLearner({ id: 4, address }))).toMatchObject(
      refusal,
    );
    await cluster.node(1).removeMember(3);
    await using node = await startNode(options);
    expect(await node.propose(0)).toBe("acme");
  });

  test.each([[[]], [["127.0.0.1:1", "nonsense"]], [[1]]])("join: %j is refused", async (join) => {
    await expect(startNode(joinerOptions(2, join as string[]))).rejects.toThrow(
      "or a list of them",
    );
  });
});

describe("bugs and metrics", () => {
  test("a bug in apply or query is logged once with its own stack, and is counted each time", async () => {
    const logger = { info() {}, warn() {}, error: vi.fn() };
    await using node = await startNode({ ...singleNodeOptions(), stateMachine, logger });
    for (const at of [7, 7, -1]) await expectRaftError(node.propose(at));
    await expectRaftError(node.query(7));
    const err: unknown = expect.objectContaining({ stack: expect.stringContaining("tenantOf") });
    expect(logger.error.mock.calls).toEqual(
      ["apply", "query"].map((name) => [
        { nodeId: 1, err, warning: "RAFTARIUM_EXCEPTION" },
        expect.stringContaining(`a bug in ${name}: TypeError: Cannot read`),
      ]),
    );
    expect((await node.metrics()).split("\n")).toEqual(
      expect.arrayContaining([
        "raftarium_state_machine_version 1",
        expect.stringMatching(/^raftarium_cluster_version [1-9]/),
        "raftarium_rejected_commands_total 3",
        'raftarium_state_machine_bugs_total{function="apply"} 2',
        'raftarium_state_machine_bugs_total{function="query"} 1',
      ]),
    );
    await node.stop();
    expect(await expectRaftError(node.metrics())).toMatchObject({ code: "stopped" });
  });

  test("without a logger, a bug becomes a process warning with its stack", async () => {
    using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
    await using node = await startNode({ ...singleNodeOptions(), stateMachine });
    await expectRaftError(node.propose(7));
    expect(JSON.stringify(warn.mock.calls)).toMatch(/RAFTARIUM_EXCEPTION.*tenantOf/);
  });

  test("without a logger, a stalled timeMs becomes a process warning", async () => {
    using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
    await using node = await startNode({ ...singleNodeOptions(), stateMachine });
    const { now } = Date;
    {
      using _ = vi.spyOn(Date, "now").mockImplementation(() => now() + 3_600_000);
      await node.propose(0);
    }
    await expect
      .poll(() => JSON.stringify(warn.mock.calls), EXPECT_POLL_OPTIONS)
      .toMatch(/timeMs stands still.*RAFTARIUM_FROZEN_TIME/);
  });

  test("only the leader's metrics have the followers' lag", async () => {
    await using cluster = await startCluster(settings);
    await cluster.crash(3);
    await cluster.node(1).propose(0);
    const leader = await cluster.leader();
    expect(await leader.metrics()).toMatch(
      /^raftarium_follower_lag_entries\{follower="3"\} [1-9]/m,
    );
    await leader.transferLeadership(3 - leader.id);
    expect(await leader.metrics()).not.toContain("raftarium_follower_lag_entries{");
  });
});

describe("the end of a node's lifecycle", () => {
  const NAMES = ["leadership", "membership", "excluded", "error", "close"] as const;

  /** Returns a check that `close` is the last event, and that the last of each kind agrees with the status. */
  function recordEvents(node: Pick<EmbeddedNode, "status">): (state: string) => Promise<void> {
    const emitter = node as unknown as EventEmitter;
    const names: string[] = [];
    const initial = node.status();
    const last: Partial<NodeEvents> = { leadership: initial, membership: initial.members };
    for (const name of NAMES) {
      emitter.on(name, (event: unknown) => {
        names.push(name);
        Object.assign(last, { [name]: event });
      });
    }
    return async (state) => {
      await expect.poll(() => names, EXPECT_POLL_OPTIONS).toContain("close");
      const status = node.status();
      expect(status).toMatchObject({ state, leaderId: null, isLeader: false, followers: [] });
      expect(last.leadership).toMatchObject({ leaderId: null, isLeader: false });
      expect(last.membership).toEqual(status.members);
      expect(last.excluded ?? null).toEqual(status.exclusion);
      expect(names.filter((name) => name === "error")).toHaveLength(Number(state === "failed"));
      expect(names.slice(names.indexOf("close"))).toEqual(["close"]);
    };
  }

  test("the last events agree with the status after a stop or a crash", async () => {
    await using cluster = await startCluster(settings);
    const checks = cluster.nodes.map(recordEvents);
    await (await cluster.leader()).stop();
    await cluster.crash(await cluster.leader());
    await cluster.stop();
    for (const check of checks) await check("stopped");
  });

  test("the last events agree with the status after a failure, which aborts the leader task", async () => {
    const create = (): StateMachine => ({
      ...createReplica(stateMachine),
      apply: () => expect.fail("bug"),
    });
    await using node = await startNode({
      ...singleNodeOptions(),
      stateMachine: { name: "bytes", create },
    });
    const check = recordEvents(node);
    const signal = await new Promise<AbortSignal>((resolve) => node.whileLeader(resolve));
    await expectRaftError(node.propose(Uint8Array.of(1)));
    await check("failed");
    expect(signal.aborted).toBe(true);
  });

  test("a leader that removes itself and stops at once reports its removal", async () => {
    await using cluster = await startCluster(settings);
    const leader = await cluster.leader();
    const check = recordEvents(leader);
    await leader.removeMember(leader.id);
    await leader.stop();
    await check("stopped");
    expect(leader.status().exclusion).toMatchObject({ reason: "removed" });
  });

  test("a follower reports its removal while it runs", async () => {
    await using cluster = await startCluster(settings);
    const leader = await cluster.leader();
    const follower = cluster.nodes.find((node) => node !== leader)!;
    const check = recordEvents(follower);
    const excluded = new Promise((resolve) => follower.once("excluded", resolve));
    await leader.removeMember(follower.id);
    expect(await excluded).toMatchObject({ reason: "removed" });
    expect(leader.status().exclusion).toBeNull();
    await follower.stop();
    await check("stopped");
  });

  test("a member that has lost its directory reports its exclusion", async () => {
    await using cluster = await startCluster(settings);
    for (const node of cluster.nodes) await node.propose(0);
    await cluster.crash(3);
    await using node = await startNode(joinerOptions(3, cluster.endpoints, cluster.endpoints[2]));
    const check = recordEvents(node);
    expect(await new Promise((resolve) => node.once("excluded", resolve))).toMatchObject({
      reason: "other-directory",
      message: expect.stringContaining("member remove 3"),
    });
    await node.stop();
    await check("stopped");
  });
});
