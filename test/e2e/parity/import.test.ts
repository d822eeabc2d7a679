/** Imports the etcd on PATH, and checks that its locks, queues and leases survive the restore. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { bytesOf } from "@raftarium/bytes";
import type { Outcome, RaftClient } from "@raftarium/client";
import { connectNodes } from "@raftarium/client/connect";
import { Auth, Lease } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import { freePorts } from "@raftarium/supervisor";
import { expect, onTestFinished } from "vitest";
import { startChildProcess, stopChildProcess, type RunningProcess } from "../processes/spawn.ts";
import { etcdTest, startEtcd } from "./server-pair.ts";

const PROGRAM = join(import.meta.dirname, "../../../apps/raftarium/src/checkout.ts");
const ALL_KEYS = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) };
/** The waiter's key sorts before the holder's, so only their revisions give the right order. */
const [HOLDER, WAITER, KEYLESS] = [2n ** 62n + 1n, 1n, -5n];

async function valueOf<Value>(call: Promise<Outcome<Value>>): Promise<Value> {
  const result = await call;
  if (result.outcome !== "ok") throw new Error(result.message);
  return result.value;
}

const start = (...args: string[]): RunningProcess =>
  startChildProcess(process.execPath, [PROGRAM, ...args]);

async function run(exitCode: number, ...args: string[]): Promise<string> {
  const command = start(...args);
  expect(await command.ended, command.output()).toBe(exitCode);
  return command.output();
}

function connect(address: string, server: RunningProcess): RaftClient {
  const { client, close } = connectNodes([address], { timeoutMs: 60_000 });
  onTestFinished(async () => {
    close();
    await stopChildProcess(server);
  });
  return client;
}

const lock = (client: RaftClient, lease: bigint) =>
  client.call(Lock.method.lock, { name: bytesOf("job"), lease });
const keysOf = async (client: RaftClient) => (await valueOf(client.range(ALL_KEYS))).kvs;

etcdTest("a restored import keeps etcd's revisions, versions, leases and lock order", async () => {
  const { port, etcdProcess } = await startEtcd();
  const from = `127.0.0.1:${port}`;
  const etcd = connect(from, etcdProcess);
  await keysOf(etcd);
  for (const key of [
    "queue/c",
    "queue/a",
    "queue/b",
    "queue/c",
    Uint8Array.of(0),
    Uint8Array.of(255),
  ])
    await valueOf(etcd.put({ key, value: key }));
  for (const ID of [HOLDER, WAITER, KEYLESS])
    await valueOf(etcd.call(Lease.method.leaseGrant, { ID, TTL: 600n }));
  await valueOf(lock(etcd, HOLDER));
  await valueOf(etcd.put({ key: `job/${WAITER}`, lease: WAITER }));
  const { kvs, header } = await valueOf(etcd.range(ALL_KEYS));

  const directory = mkdtempSync(join(tmpdir(), "import-"));
  const [file, config] = [join(directory, "etcd.backup"), join(directory, "node.yaml")];
  expect(await run(0, "import", file, "--from", from)).toContain("Saved 7 keys and 3 leases");
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const settings = { id: 1, listen: address, peers: [{ id: 1, address }], bootstrap: false };
  const dataDir = join(directory, "data");
  writeFileSync(config, JSON.stringify({ cluster: "new", ...settings, dataDir }));
  await run(0, "restore", file, "--config", config);
  const ours = connect(address, start("node", "--config", config));

  expect(await keysOf(ours)).toEqual(kvs);
  const keyless = await valueOf(ours.call(Lease.method.leaseTimeToLive, { ID: KEYLESS }));
  expect(keyless.grantedTTL).toBe(600n);
  await valueOf(lock(ours, HOLDER));
  await valueOf(ours.call(Lease.method.leaseRevoke, { ID: HOLDER }));
  const locked = await valueOf(lock(ours, WAITER));
  expect(locked.header!.revision).toBeGreaterThan(header!.revision);

  await valueOf(etcd.call(Auth.method.userAdd, { name: "root", password: "secret" }));
  await valueOf(etcd.call(Auth.method.userGrantRole, { user: "root", role: "root" }));
  await valueOf(etcd.call(Auth.method.authEnable, {}));
  const asRoot = ["import", `${file}2`, "--from", from, "--from-user", "root:secret"];
  expect(await run(64, ...asRoot)).toContain("--unsafe-drop-auth");
  await run(0, ...asRoot, "--unsafe-drop-auth");
});
