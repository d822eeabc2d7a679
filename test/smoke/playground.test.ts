/** Tests the main use of Raftarium on real processes, with the protocol that the web UI uses. */
import { readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createClient } from "@connectrpc/connect";
import { createGrpcWebTransport } from "@connectrpc/connect-node";
import { KV } from "@raftarium/protocol/etcd";
import { expect, onTestFinished, test } from "vitest";
import { startStablePlayground } from "../e2e/processes/stable-playground.ts";

test("`pnpm dev` serves the web UI, and its cluster keeps every write after the leader crashes, pauses and stops", async () => {
  const dataDir = join(tmpdir(), "data");
  const options = ["--nodes", "3", "--speed", "1", "--data-dir", dataDir];
  const playground = await startStablePlayground(["--dev", ...options]);
  onTestFinished(() => playground.close());
  expect(await (await fetch(playground.url)).text()).toContain("<title>Raftarium");

  const kv = createClient(
    KV,
    createGrpcWebTransport({
      baseUrl: playground.url,
      httpVersion: "1.1",
      defaultTimeoutMs: 60_000,
    }),
  );
  const put = (key: string, value: string) =>
    kv.put({ key: Buffer.from(key), value: Buffer.from(value) });
  await put("fruit", "pear");
  await put("tree", "oak");

  const leader = await playground.leader();
  await playground.call("CrashNode", { nodeId: leader.id });
  expect((await playground.electLeader([leader.id])).id).not.toBe(leader.id);
  expect(() => process.kill(leader.pid!, 0)).toThrow("ESRCH");
  await put("vine", "ivy");
  await playground.call("RestartNode", { nodeId: leader.id });

  const paused = await playground.leader();
  await playground.call("PauseNode", { nodeId: paused.id });
  const response = fetch(`http://${paused.address}/version`).then(({ status }) => status);
  const election = playground.electLeader([paused.id]).then(() => "replaced");
  expect(await Promise.race([response, election])).toBe("replaced");
  await playground.call("ResumeNode", { nodeId: paused.id });
  expect(await response).toBe(200);

  const stopped = await playground.leader();
  await playground.call("StopNode", { nodeId: stopped.id });
  expect(readFileSync(join(dataDir, `node-${stopped.id}.log`), "utf8")).toContain("shutting down");
  await playground.successor([stopped.id]);

  const { kvs } = await kv.range({ key: Buffer.from("a"), rangeEnd: Buffer.from("z") });
  expect(kvs.map(({ value }) => Buffer.from(value).toString())).toEqual(["pear", "oak", "ivy"]);
  expect(await playground.violations()).toEqual([]);
});
