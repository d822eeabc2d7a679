/** Tests what `attach` shows and reports about embedded nodes. */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectNodes } from "@raftarium/client/connect";
import { DEFAULT_TIMING, leaderOf, timingOf } from "@raftarium/observer";
import { Auth } from "@raftarium/protocol/etcd";
import { startCluster, startNode } from "@raftarium/server/embedded";
import { freePorts } from "@raftarium/supervisor";
import { expect, onTestFinished, test, vi } from "vitest";
import type { AttachOptions } from "../base/options.ts";
import { createAttachedRun, type ClusterRun } from "../cluster-run.ts";
import { createLoadGenerator } from "../cluster/load.ts";
import { createLiveSteadyWriter } from "../cluster/steady-writer.ts";

const token = "a-token-that-is-long-enough";
const POLL = { timeout: 60_000 };

/** Fails with the step's name if the step hangs. The test's own timeout would not name it. */
function step<Result>(name: string, work: Promise<Result>): Promise<Result> {
  return new Promise((resolve, reject) => {
    const error = new Error(`expected to ${name} within ${POLL.timeout} ms, but the step hangs`);
    const timer = setTimeout(() => reject(error), POLL.timeout);
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

async function attach(address: string, user?: AttachOptions["user"]) {
  const lines: string[] = [];
  const replace = vi.fn<(next: ClusterRun) => void>();
  const run = createAttachedRun(
    { addresses: [address], token, user },
    (line) => void lines.push(line),
    replace,
  );
  onTestFinished(() => step("disconnect attach", run.close()));
  await run.start();
  return { ...run, replace, output: () => lines.join("\n") };
}

test("missing or rejected credentials are named, and every member is still observed", async () => {
  await using nodes = await startCluster({ nodes: 2, attach: { token } });
  const { client, close } = connectNodes(nodes.endpoints, { timeoutMs: POLL.timeout });
  onTestFinished(close);
  await client.call(Auth.method.userAdd, { name: "root", password: "right" });
  await client.call(Auth.method.userGrantRole, { user: "root", role: "root" });
  await client.call(Auth.method.authEnable, {});
  for (const [user, cause] of [
    [{ name: "root", password: "wrong" }, "check --user and its password"],
    [undefined, "expected --user NAME, got none"],
  ] as const) {
    const { output, stream } = await attach(nodes.endpoints[0]!, user);
    await expect.poll(output, POLL).toContain(cause);
    await expect.poll(() => stream.view().nodes.filter(({ known }) => known), POLL).toHaveLength(2);
  }
});

test("faults stay off after the host of attach has slept, but a new fault applies", async () => {
  const settings = { nodes: 2, attach: { token, control: true } };
  const nodes = await step("start the nodes", startCluster(settings));
  // These hooks run in reverse order, so attach disconnects first, and cannot keep the nodes frozen.
  onTestFinished(() => step("stop the nodes", nodes.stop()));
  const { cluster, output, stream } = await step("attach", attach(nodes.endpoints[0]!));
  await expect.poll(() => cluster.processes(), POLL).toHaveLength(2);
  await step("freeze the cluster", cluster.setFrozen(true));
  await step("partition the cluster", cluster.partition([[1], [2]]));
  // Only the wall clock advances during sleep.
  vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + 60_000 });
  onTestFinished(() => void vi.useRealTimers());
  await step("set the speed", cluster.setSpeed(0.5));
  await step("observe the new speed", stream.caughtUp());
  expect(stream.view()).toMatchObject({ frozen: false, speed: 0.5 });
  expect(stream.view().links.size).toBe(0);
  expect(output()).toContain("The injected faults have expired");
});

test("load and steady writes need attach.control", async () => {
  await using nodes = await startCluster({ nodes: 1, attach: { token } });
  const { cluster, stream } = await attach(nodes.endpoints[0]!);
  const setLoad = createLoadGenerator(cluster, stream, null);
  expect(() => setLoad(10)).toThrow("attach.control");
  setLoad(0);
  const setSteadyWrites = createLiveSteadyWriter(cluster, stream, new AbortController().signal);
  expect(() => setSteadyWrites(true)).toThrow("attach.control");
  await nodes.stop();
  await expect.poll(() => cluster.processes()[0]?.health, POLL).not.toBe("running");
  expect(() => setLoad(10)).toThrow("no node is running");
  expect(() => setSteadyWrites(true)).toThrow("no node is running");
});

test("the nodes' own timeouts are shown, outlast other changes, and return after an undo", async () => {
  const timing = { heartbeatMs: 200, electionTimeoutMinMs: 4000, electionTimeoutMaxMs: 5000 };
  await using nodes = await startCluster({ nodes: 1, timing, attach: { token, control: true } });
  const { cluster, stream } = await attach(nodes.endpoints[0]!);
  await expect.poll(() => timingOf(stream.view()), POLL).toMatchObject(timing);
  await cluster.setTiming({ ...timing, preVote: false });
  expect(cluster.timingFor(1)).toEqual({ ...timing, preVote: false, checkQuorum: true });
  await cluster.setTiming(DEFAULT_TIMING);
  expect(cluster.timingFor(1)).toMatchObject(DEFAULT_TIMING);
  await cluster.setTiming(timing);
  expect(cluster.timingFor(1)).toBeNull();
});

test("a new cluster at the same address gets a new run", async () => {
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const found = (id: number) => {
    const dataDir = mkdtempSync(join(tmpdir(), "raftarium-attach-"));
    return startNode({ id, listen: address, peers: [{ id, address }], dataDir });
  };
  await using first = await found(4);
  const { replace, output } = await attach(address);
  await first.stop();
  await using second = await found(1);
  await expect.poll(output, POLL).toContain(`Another cluster now runs at ${address}`);
  const [next] = replace.mock.calls[0]!;
  onTestFinished(() => next.close());
  await next.start();
  await expect.poll(() => leaderOf(next.stream.view())?.nodeId, POLL).toBe(second.id);
  expect(next.stream.view().nodes).toHaveLength(1);
});
