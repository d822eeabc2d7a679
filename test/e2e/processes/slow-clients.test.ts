/**
 * Tests backpressure: slow, aggressive or disconnected clients must not affect a node or its other
 * clients.
 */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:http2";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { Client, credentials } from "@grpc/grpc-js";
import { KV } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { beforeAll, expect, test } from "vitest";
import { startCluster, type Member } from "./cluster.ts";
import { stopChildProcess, eventually, startChildProcess, type RunningProcess } from "./spawn.ts";

const MIB = 1024 * 1024;
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

let member: Member;
beforeAll(async () => {
  const cluster = await startCluster(1);
  member = await cluster.leader();
  const large = { key: bytes("large"), value: new Uint8Array(MIB) };
  await callUnary(member.client, KV.method.put, large);
  return () => cluster.close();
});

function memoryMib(): number {
  const pid = String(member.process?.pid);
  return Number(execFileSync("ps", ["-o", "rss=", "-p", pid], { encoding: "utf8" })) / 1024;
}

async function putHundredTimes(): Promise<void> {
  for (let count = 0; count < 100; count += 1) {
    await callUnary(member.client, KV.method.put, { key: bytes("small"), value: bytes("value") });
  }
}

function startSlowClient(count: number): RunningProcess {
  const program = join(import.meta.dirname, "slow-client.ts");
  return startChildProcess(process.execPath, [program, member.address, "large", String(count)]);
}

test("a client that reads none of 1,000 large responses uses bounded memory and does not block other clients", async () => {
  const memoryBefore = memoryMib();
  const slow = startSlowClient(1000);
  await eventually("the limit of 16 buffered responses", () => slow.output().includes("16 begun"));
  await putHundredTimes();
  expect(slow.output()).not.toContain("17 begun");
  expect(memoryMib() - memoryBefore).toBeLessThan(250);
  // Disconnect the slow client while its requests are still queued.
  await stopChildProcess(slow);
  await putHundredTimes();
  expect(member.process?.child.exitCode).toBeNull();
});

test("a node serves a client with thousands of open streams, and requests above the stream limit wait in the client", async () => {
  const session = connect(`http://${member.address}`);
  await once(session, "remoteSettings");
  expect(session.remoteSettings.maxConcurrentStreams).toBe(10_000);
  const headers = { ":method": "POST", "content-type": "application/grpc", te: "trailers" };
  for (let watch = 0; watch < 2000; watch += 1) {
    session.request({ ...headers, ":path": "/etcdserverpb.Watch/Watch" }).on("error", () => {});
  }
  const statusStream = session.request({ ...headers, ":path": "/etcdserverpb.Maintenance/Status" });
  statusStream.end(new Uint8Array(5));
  expect((await once(statusStream, "data"))[0].length).toBeGreaterThan(5);
  session.destroy();
  // Concurrent requests above the stream limit must succeed too.
  const client = new Client(member.address, credentials.createInsecure());
  const key = bytes("small");
  const get = () => callUnary(client, KV.method.range, { key });
  await get();
  // Node.js closes a session with too many unsent frames, so the requests leave in batches. The node
  // is paused meanwhile, so that all of them are open at once.
  const calls = [];
  member.process!.child.kill("SIGSTOP");
  while (calls.length < 11_000) {
    calls.push(...Array.from({ length: 1000 }, get));
    await setImmediate();
  }
  member.process!.child.kill("SIGCONT");
  await Promise.all(calls);
  client.close();
});

test("a client that reads its responses receives all of 100 concurrent 1 MiB values", async () => {
  const client = new Client(member.address, credentials.createInsecure());
  const responses = await Promise.all(
    Array.from({ length: 100 }, () => callUnary(client, KV.method.range, { key: bytes("large") })),
  );
  client.close();
  expect(responses.every(({ kvs }) => kvs[0]?.value.length === MIB)).toBe(true);
});
