/** Tests the checks of `import` between real clusters, which have one id by default. */
import { runCli, type CliRunResult } from "@raftarium/app-cli/testing/run";
import type { Outcome, RaftClient } from "@raftarium/client";
import { connectNodes } from "@raftarium/client/connect";
import { Auth, Lease, Maintenance } from "@raftarium/protocol/etcd";
import { startCluster, type ClusterOptions } from "@raftarium/server/embedded";
import { once } from "node:events";
import { createServer, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";

const ALL_KEYS = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) };
const POLL = { timeout: 60_000 };

async function valueOf<Value>(call: Promise<Outcome<Value>>): Promise<Value> {
  const result = await call;
  if (result.outcome !== "ok") throw new Error(result.message);
  return result.value;
}

async function startStore(keys: readonly string[], options: ClusterOptions = {}) {
  const cluster = await startCluster({ nodes: 1, ...options, stateMachine: "kv" });
  const { client, close } = connectNodes(cluster.endpoints, { timeoutMs: 60_000 });
  onTestFinished(async () => {
    close();
    await cluster.stop();
  });
  for (const key of keys) await valueOf(client.put({ key, value: key }));
  return { cluster, client, address: cluster.endpoints[0]! };
}

async function stateOf(client: RaftClient): Promise<object> {
  const { kvs, header } = await valueOf(client.range(ALL_KEYS));
  const { leases } = await valueOf(client.call(Lease.method.leaseLeases, {}, "read"));
  const keys = kvs.map(({ key }) => Buffer.from(key).toString());
  return { keys, leases, revision: header?.revision };
}

function importOnce(from: string, to: string, ...more: string[]): Promise<CliRunResult> {
  return runCli(["import", "--from", from, "--endpoints", to, "--once", ...more]);
}

test("an import refuses another member of its source, and names the variable that chose it", async () => {
  const { cluster, client, address } = await startStore(["a"], { nodes: 2 });
  const before = await stateOf(client);
  const env = { ETCDCTL_ENDPOINTS: cluster.endpoints[1]! };
  for (const flags of [[], ["--replace"]]) {
    const run = await runCli(["import", "--from", address, "--once", ...flags], { env });
    expect(run.stderr).toContain(`${env.ETCDCTL_ENDPOINTS}, from the variable ETCDCTL_ENDPOINTS`);
    expect(run.stderr).toContain("are the same cluster");
    expect(run.stderr).not.toContain("--replace");
    expect(run.exitCode).toBe(1);
  }
  expect(await stateOf(client)).toEqual(before);
});

test("an import refuses a list that mixes both sides, but accepts two clusters with one id", async () => {
  const [source, target] = [await startStore(["a"]), await startStore([])];
  const [from, to] = [source.address, target.address];
  for (const [sources, targets, reason] of [
    [from, `${to},${from}`, "belong to different clusters"],
    [from, `${from},${to}`, "are the same cluster"],
    [`${from},http://${to}`, to, "are the same cluster"],
  ] as const) {
    const run = await importOnce(sources, targets, "--replace");
    expect(run).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(reason) });
  }
  expect(await importOnce(from, to)).toMatchObject({ exitCode: 0 });
  expect(await stateOf(target.client)).toMatchObject({ keys: ["a"], leases: [] });
});

test("an endpoint that missed the probe gets no write if it belongs to the source", async () => {
  const [source, target] = [await startStore(["a"], { nodes: 3 }), await startStore([])];
  const lateId = ((await source.cluster.leader()).id % 3) + 1;
  await source.cluster.crash(lateId);
  const targets = `${target.address},${source.cluster.endpoints[lateId - 1]}`;
  const run = runCli(["import", "--from", source.cluster.endpoints.join(), "--endpoints", targets]);
  await expect.poll(() => stateOf(target.client), POLL).toMatchObject({ keys: ["a"] });
  await source.cluster.restart(lateId);
  await target.cluster.crash(1);
  const { header } = await valueOf(source.client.put({ key: "b" }));
  expect((await run).stderr).toContain("are the same cluster");
  expect(await stateOf(source.client)).toMatchObject({ revision: header?.revision, leases: [] });
});

test("an endpoint that missed the probe takes over if it belongs to the target", async () => {
  const [source, { cluster, client }] = [
    await startStore(["a"]),
    await startStore([], { nodes: 3 }),
  ];
  const leader = await cluster.leader();
  const [early, late] = cluster.nodes.filter((node) => node !== leader);
  await cluster.crash(late!);
  const stop = new AbortController();
  const args = ["--from", source.address, "--endpoints", `${early!.address},${late!.address}`];
  const run = runCli(["import", ...args], { signal: stop.signal });
  await expect.poll(() => stateOf(client), POLL).toMatchObject({ keys: ["a"] });
  await cluster.restart(late!);
  await cluster.crash(early!);
  await valueOf(source.client.put({ key: "b" }));
  stop.abort();
  expect(await run).toMatchObject({ exitCode: 0 });
  expect(await stateOf(client)).toMatchObject({ keys: ["a", "b"] });
});

test("an import logs in at another member if the source's first member has no leader", async () => {
  const [source, target] = [await startStore(["a"]), await startStore([])];
  const leaderless = createServer().on("stream", (stream: ServerHttp2Stream) => {
    const unavailable = { "content-type": "application/grpc", "grpc-status": 14 };
    stream.on("error", () => {}).resume();
    // A real member also waits for a leader before it refuses.
    setTimeout(() => stream.destroyed || stream.respond(unavailable, { endStream: true }), 300);
  });
  onTestFinished(() => void leaderless.close());
  await once(leaderless.listen(0, "127.0.0.1"), "listening");
  const from = `127.0.0.1:${(leaderless.address() as AddressInfo).port},${source.address}`;
  const run = await importOnce(from, target.address, "--from-user", "root:r", "--timeout", "20s");
  expect(run).toMatchObject({ exitCode: 0 });
});

test("a full target, which grants no lease, is told from the source by its cluster id", async () => {
  const [source, target] = [await startStore([]), await startStore(["a"], { cluster: "other" })];
  const noSpace = { action: 1, alarm: 1, memberID: 1n } as const;
  await valueOf(target.client.call(Maintenance.method.alarm, noSpace, "write"));
  const run = await importOnce(source.address, target.address, "--replace");
  expect(run).toMatchObject({ exitCode: 0, output: expect.stringContaining("deleted 1 key") });
});

test("an import is refused only if the source has authentication and the target has none", async () => {
  const [source, target] = [await startStore(["a"]), await startStore([])];
  const isRefused = async (): Promise<boolean> => {
    const users = ["--from-user", "root:r", "--user", "root:r"];
    const run = await importOnce(source.address, target.address, "--replace", ...users);
    expect(run.exitCode).toBe(run.stderr.includes("expected authentication") ? 64 : 0);
    return run.exitCode === 64;
  };
  expect(await isRefused()).toBe(false);
  for (const { client } of [source, target]) {
    await valueOf(client.call(Auth.method.userAdd, { name: "root", password: "r" }, "write"));
    await valueOf(client.call(Auth.method.userGrantRole, { user: "root", role: "root" }, "write"));
    await valueOf(client.call(Auth.method.authEnable, {}, "write"));
    expect(await isRefused()).toBe(client === source.client);
  }
});

test("values that fit the target's limit are copied, and one that does not is named", async () => {
  const source = await startStore([]);
  const target = await startStore([], { limits: { requestBytesMax: 1000 } });
  for (const [key, length] of Object.entries({ a: 900, b: 900, large: 2000 })) {
    await valueOf(source.client.put({ key, value: "x".repeat(length) }));
  }
  const { stderr } = await importOnce(source.address, target.address);
  expect(stderr).toMatch(/The key large and its value have 2005 bytes.*limits\.requestBytesMax/);
  expect(await stateOf(target.client)).toMatchObject({ keys: ["a", "b"] });
});
