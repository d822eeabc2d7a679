/**
 * Tests the command-line clients against a real cluster: raft-client, and etcdctl if it is
 * installed.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { callUnary } from "@raftarium/grpc";
import { Cluster } from "@raftarium/protocol/etcd";
import { stringify } from "yaml";
import { beforeAll, beforeEach, describe, expect, test } from "vitest";
import { runCli } from "../../../apps/cli/src/testing/run.ts";
import { missingCommand, skipIfMissing } from "../../support/requirements.ts";
import { bundledCommand } from "./bundled-command.ts";
import { nodeProgram } from "./cluster.ts";
import { freePorts } from "@raftarium/supervisor";
import {
  stopChildProcess,
  eventually,
  startChildProcess,
  retryOn,
  type RunningProcess,
} from "./spawn.ts";
import { startStableCluster, type StableCluster } from "./stable-cluster.ts";
import { STABLE_TIMING } from "./elections.ts";

const program = [await bundledCommand(), "client"];
const missingEtcdctl = missingCommand("etcdctl", "version");
let cluster: StableCluster;

beforeAll(async () => {
  cluster = await startStableCluster(3);
  return () => cluster.close();
});

interface ProcessResult {
  readonly exitCode: number | string;
  readonly output: string;
}

async function finish(running: RunningProcess): Promise<ProcessResult> {
  running.child.stdin?.end();
  const exitCode = await running.ended;
  return { exitCode, output: running.output() };
}

const endpoints = (): string => cluster.addresses.join(",");

function raftClientProcess(...argv: string[]): Promise<ProcessResult> {
  return finish(
    startChildProcess(process.execPath, [...program, "--endpoints", endpoints(), ...argv]),
  );
}

/** Runs the client in this process, because a process for each command is slow. */
async function raftClient(...argv: string[]): Promise<ProcessResult> {
  if (argv[0] === "member" || argv[0] === "move-leader") await waitForMemberLists();
  const env = { RAFTARIUM_ENDPOINTS: endpoints() };
  const { exitCode, output, stderr } = await runCli(argv, { env });
  return { exitCode, output: output + stderr };
}

/** Brings all running nodes up to date, because each checks a change against its own member list. */
async function waitForMemberLists(): Promise<void> {
  for (const { client } of cluster.members.filter((member) => member.process !== null)) {
    await callUnary(client, Cluster.method.memberList, { linearizable: true });
  }
}

/** Repeats a membership command for as long as the leader rejects it with `rejection`. */
function changeMembership(rejection: RegExp, ...argv: string[]): Promise<ProcessResult> {
  return retryOn(rejection, `member ${argv.join(" ")}`, async () => {
    const result = await raftClient("member", ...argv);
    if (result.exitCode !== 0) throw new Error(result.output);
    return result;
  });
}

describe("raft-client", () => {
  test("raft-client adds a key and reads it from every node", async () => {
    expect(await raftClientProcess("--action", "add", "--key", "K", "--value", "V")).toEqual({
      exitCode: 0,
      output: "OK\n",
    });
    for (const { address } of cluster.members) {
      expect(await raftClient("--endpoints", address, "--action", "get", "--key", "K")).toEqual({
        exitCode: 0,
        output: "V\n",
      });
    }
  });

  test("raft-client txn exits after the third section of its input, although stdin stays open", async () => {
    const running = startChildProcess(process.execPath, [
      ...program,
      "--endpoints",
      endpoints(),
      "txn",
    ]);
    running.child.stdin?.write('value(typed) == 1\n\nget typed\n\nput typed 5"\n\n');
    expect(await running.ended).toBe(0);
    expect(running.output()).toBe("FAILURE\nOK\n");
  });

  test("raft-client lock exits with its command's exit code, or reports why the command could not start", async () => {
    const done = await raftClientProcess(
      "lock",
      "job",
      "--",
      "sh",
      "-c",
      "echo $RAFTARIUM_FENCE; exit 7",
    );
    expect(done).toEqual({ exitCode: 7, output: expect.stringMatching(/^\d+\n$/) });
    const { exitCode, output } = await raftClientProcess("lock", "job", "--", "no-such-command");
    expect([exitCode, output]).toEqual([1, expect.stringMatching(/cannot run .*no-such-command/)]);
  });

  test("raft-client elect prints JSON, and a second candidate gives up after --timeout", async () => {
    const argv = ["--output", "json", "elect", "chair"];
    const leader = startChildProcess(process.execPath, [
      ...program,
      "--endpoints",
      endpoints(),
      ...argv,
      "ann",
      "--ttl",
      "600",
    ]);
    await expect
      .poll(() => leader.output())
      .toMatch(/^\{"outcome":"ok","name":"chair","fence":\d+\}\n$/);
    const rival = await raftClient(...argv, "bob", "--timeout", "300ms");
    expect(JSON.parse(rival.output)).not.toMatchObject({ outcome: "ok" });
    leader.child.kill("SIGINT");
    await leader.ended;
  });

  test("raft-client writes after a leader crash and reads the earlier data", async () => {
    const crashed = await cluster.leader();
    expect((await raftClient("put", "before", "1")).exitCode).toBe(0);
    await cluster.kill(crashed.id);
    // The write must succeed even if the client first tries the dead node or a follower that has no
    // leader yet.
    const [after] = await Promise.all([
      raftClientProcess("put", "after", "2"),
      cluster.electLeader(),
    ]);
    expect(after).toEqual({ exitCode: 0, output: "OK\n" });
    expect((await raftClient("get", "before")).output).toBe("1\n");
    cluster.start(crashed.id);
    await cluster.leader();
  });

  test("without a quorum raft-client fails writes and linearizable reads, but serves serializable reads", async () => {
    const [first, second] = cluster.members.map(({ id }) => id);
    // The surviving node may have just restarted. A linearizable read waits until it has caught up.
    expect(await raftClient("--endpoints", cluster.member(3).address, "get", "before")).toEqual({
      exitCode: 0,
      output: "1\n",
    });
    await cluster.kill(first as number);
    await cluster.kill(second as number);
    const [put, get] = await Promise.all([
      raftClient("--timeout", "3s", "put", "lonely", "1"),
      raftClient("--timeout", "3s", "get", "before"),
    ]);
    // If the surviving node was the leader, the write is in its log and the outcome is unknown
    // (exit code 2).
    expect([1, 2]).toContain(put.exitCode);
    expect(get.exitCode).toBe(1);
    const stale = await raftClient("get", "--serializable", "before");
    expect(stale).toEqual({ exitCode: 0, output: "1\n" });
    cluster.start(first as number);
    cluster.start(second as number);
    await cluster.electLeader();
    // A write that was reported as failed must be absent. A write with an unknown outcome may be
    // present or absent.
    const found = await raftClient("get", "lonely");
    if (put.exitCode === 1) expect(found.output).toContain("no such key");
    else expect(found.output).toMatch(/^1\n$|no such key/);
  });

  test("raft-client member adds a learner, promotes it and removes it", async () => {
    const [port = 0] = await freePorts(1);
    const address = `127.0.0.1:${port}`;
    const config = join(cluster.directory, "node4.yaml");
    const peers = cluster.members.map(({ id, address: of }) => ({ id, address: of }));
    const dataDir = join(cluster.directory, "node-4");
    const settings = { cluster: "test", id: 4, listen: address, dataDir, peers, join: true };
    writeFileSync(config, stringify({ ...settings, timing: STABLE_TIMING }));

    await raftClient("put", "joined", "yes");
    const added = await raftClient("member", "add", address, "--id", "4", "--learner");
    expect(added.output).toMatch(/^4 +http:\S+ +learner$/m);
    expect(added.output).toContain('cluster: "test"');
    const joining = startChildProcess(process.execPath, [await nodeProgram(), "--config", config]);
    try {
      const localReadArgs = ["--endpoints", address, "get", "--serializable", "joined"];
      await eventually("the learner has replicated the earlier write", async () => {
        const { output } = await raftClient(...localReadArgs);
        return output === "yes\n";
      });
      const promoted = await changeMembership(/in sync with leader/, "promote", "4");
      expect(promoted.output).toMatch(/^4 +node-4 +http:\S+ +voter$/m);
      // The other three voters can commit the promotion before node 4 receives it.
      await expect
        .poll(async () => (await raftClient("--endpoints", address, "status")).output)
        .toMatch(/ 4 +(follower|leader) /);
      const removed = await raftClient("member", "remove", "4");
      expect([removed.exitCode, removed.output]).toEqual([0, expect.not.stringMatching(/^4 /m)]);
    } finally {
      await stopChildProcess(joining);
    }
    expect((await raftClient("put", "joined", "no longer")).exitCode).toBe(0);
  });

  test("raft-client member changes voters by joint consensus and rejects invalid or unsafe changes", async () => {
    const expectRejected = async (...argv: string[]): Promise<string> => {
      const { exitCode, output } = await raftClient("member", ...argv);
      expect(exitCode, argv.join(" ")).toBe(1);
      return output;
    };
    const [port = 0] = await freePorts(1);
    const address = `127.0.0.1:${port}`;
    const leader = await cluster.leader();
    const [dead = 0, alive = 0] = cluster.members
      .map(({ id }) => id)
      .filter((id) => id !== leader.id);
    expect(await expectRejected("remove", "99")).toContain("member not found");
    expect(await expectRejected("promote", `${alive}`)).toContain("can only promote a learner");
    expect(await expectRejected("add", leader.address)).toContain("Peer URLs already exists");
    expect(await expectRejected("add", "nonsense")).toContain("member URLs are invalid");
    // A learner that was never started has not caught up, so it cannot be promoted.
    const learner = await raftClient("member", "add", address, "--learner");
    const id = /^(\d+) .* learner$/m.exec(learner.output)?.[1] ?? "";
    expect(await expectRejected("promote", id)).toContain("in sync with leader");
    expect((await raftClient("move-leader", id)).output).toContain("bad leader transferee");
    expect((await raftClient("member", "remove", id)).exitCode).toBe(0);

    await cluster.kill(dead);
    // The killed node must count as down, although the leader received a message from it a moment
    // ago.
    expect(await expectRejected("add", address)).toContain(
      "the leader would reach 2 of the 4 voters",
    );
    expect(await expectRejected("remove", `${alive}`)).toContain(
      "the leader would reach 1 of the 2 voters",
    );
    cluster.start(dead);
    await cluster.leader();
    // Three of four voters form a quorum, so the new voter does not need to be running.
    const added = await changeMembership(
      /the leader would reach 2 of the 4 voters/,
      "add",
      address,
    );
    expect(added.output).toMatch(/ voter$/m);
    const voter = new RegExp(`^(\\d+) .*${address} +voter$`, "m").exec(added.output)?.[1] ?? "";
    expect(Number(voter)).toBeGreaterThan(Number(id));
    expect((await raftClient("put", "joint", "yes")).exitCode).toBe(0);
    expect((await raftClient("member", "remove", voter)).exitCode).toBe(0);

    // Shrink to a single voter that is not the current leader in one change, then restore all three
    // voters.
    const singleVoter = await raftClient("member", "voters", `${alive}`);
    expect(singleVoter.output.match(/ learner$/gm)).toHaveLength(2);
    expect((await cluster.successor()).id).toBe(alive);
    expect((await raftClient("put", "lonely", "yes")).exitCode).toBe(0);
    expect(await expectRejected("voters", "99")).toContain("member not found");
    await changeMembership(/in sync with leader/, "voters", "1,2,3");
    expect(await raftClient("move-leader", `${dead}`)).toEqual({
      exitCode: 0,
      output: `Node ${dead} leads.\n`,
    });
    expect((await cluster.successor()).id).toBe(dead);
  });
});

describe("etcdctl", () => {
  beforeEach((context) => skipIfMissing(context, missingEtcdctl));

  async function etcdctl(argv: string[], input?: string): Promise<string> {
    const running = startChildProcess("etcdctl", ["--endpoints", endpoints(), ...argv]);
    if (input !== undefined) running.child.stdin?.write(input);
    const { exitCode, output } = await finish(running);
    expect([exitCode, output]).toEqual([0, output]);
    return output;
  }

  test("etcdctl runs put, get, txn, del and compaction", async () => {
    expect(await etcdctl(["put", "ctl/fruit", "pear"])).toBe("OK\n");
    expect(await etcdctl(["put", "--prev-kv", "ctl/fruit", "apple"])).toBe("OK\nctl/fruit\npear\n");
    expect(await etcdctl(["get", "--prefix", "ctl/"])).toBe("ctl/fruit\napple\n");
    const input = 'value("ctl/fruit") = "apple"\n\nput ctl/fruit fig\n\nget ctl/fruit\n\n';
    expect(await etcdctl(["txn"], input)).toContain("SUCCESS\n\nOK\n");
    expect(await etcdctl(["del", "--prefix", "ctl/"])).toBe("1\n");
    expect(await etcdctl(["compaction", "2"])).toBe("compacted revision 2\n");
  });

  test("etcdctl lists members, reports status and health, and transfers leadership", async () => {
    expect((await etcdctl(["member", "list"])).trimEnd().split("\n")).toHaveLength(3);
    const [, ...rows] = JSON.parse(await etcdctl(["endpoint", "status", "-w", "json"])) as {
      readonly Status: { readonly leader: number; readonly version: string };
    }[];
    expect(rows).toHaveLength(2);
    expect(await etcdctl(["endpoint", "health"])).toMatch(/(is healthy[^]*){3}/);
    const leader = await cluster.leader();
    const target = cluster.members.find(({ id }) => id !== leader.id)?.id ?? 0;
    expect(await etcdctl(["move-leader", String(target)])).toBe(
      `Leadership transferred from ${leader.id} to ${target}\n`,
    );
    expect((await cluster.successor()).id).toBe(target);
  });
});
