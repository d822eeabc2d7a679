/** Clients that are slow, rude or gone: the node and its other clients go on. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:http2";
import { join } from "node:path";
import { Client, credentials } from "@grpc/grpc-js";
import { KV } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { beforeAll, expect, test } from "vitest";
import { startCluster, type Member } from "./cluster.ts";
import { end, eventually, run, type Running } from "./spawn.ts";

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

/** How long a hundred puts take, one after the other. */
async function hundredPutsMs(): Promise<number> {
  const started = performance.now();
  for (let count = 0; count < 100; count += 1) {
    await callUnary(member.client, KV.method.put, { key: bytes("small"), value: bytes("value") });
  }
  return performance.now() - started;
}

function startSlowClient(count: number): Running {
  const program = join(import.meta.dirname, "slow-client.ts");
  return run(process.execPath, [program, member.address, "large", String(count)]);
}

test("a client that reads none of 1,000 large answers costs others neither memory nor time", async () => {
  const ratios: number[] = [];
  let slow: Running | null = null;
  const memoryBefore = memoryMib();
  // One round is enough, unless the machine has something else to do just then.
  while (ratios.length < 3 && !ratios.some((ratio) => ratio < 4)) {
    if (slow !== null) await end(slow);
    const before = await hundredPutsMs();
    const asking = startSlowClient(1000);
    slow = asking;
    await eventually("an answer", () => asking.output() !== "");
    ratios.push((await hundredPutsMs()) / before);
  }
  expect(Math.min(...ratios)).toBeLessThan(4);
  await eventually("as many answers as may wait", () => slow?.output().includes("16 begun"));
  await hundredPutsMs();
  expect(slow?.output()).not.toContain("17 begun");
  expect(memoryMib() - memoryBefore).toBeLessThan(250);
  // It leaves while its requests wait.
  if (slow !== null) await end(slow);
  await hundredPutsMs();
  expect(member.process?.child.exitCode).toBeNull();
});

test("a client with thousands of open requests is answered, and keeps what is too much to itself", async () => {
  const session = connect(`http://${member.address}`);
  await once(session, "remoteSettings");
  expect(session.remoteSettings.maxConcurrentStreams).toBe(10_000);
  const headers = { ":method": "POST", "content-type": "application/grpc", te: "trailers" };
  for (let watch = 0; watch < 2000; watch += 1) {
    session.request({ ...headers, ":path": "/etcdserverpb.Watch/Watch" }).on("error", () => {});
  }
  const asking = session.request({ ...headers, ":path": "/etcdserverpb.Maintenance/Status" });
  asking.end(new Uint8Array(5));
  expect((await once(asking, "data"))[0].length).toBeGreaterThan(5);
  session.destroy();
  // More than the limit at once is no mistake.
  const client = new Client(member.address, credentials.createInsecure());
  const key = bytes("small");
  await Promise.all(
    Array.from({ length: 11_000 }, () => callUnary(client, KV.method.range, { key })),
  );
  client.close();
});

test("a client that reads gets all it asks for, however much that is", async () => {
  const client = new Client(member.address, credentials.createInsecure());
  const answers = await Promise.all(
    Array.from({ length: 100 }, () => callUnary(client, KV.method.range, { key: bytes("large") })),
  );
  client.close();
  expect(answers.every(({ kvs }) => kvs[0]?.value.length === MIB)).toBe(true);
});
