/** Tests the client library's writes, watches and locks while nodes are killed. */
import { bytesOf, textOf } from "@raftarium/kv";
import { lock, watch } from "@raftarium/client";
import { connectNodes } from "@raftarium/client/connect";
import { Auth } from "@raftarium/protocol/etcd";
import { expect, onTestFinished, test } from "vitest";
import { eventually, startChildProcess, stopChildProcess } from "./spawn.ts";
import { startStableCluster } from "./stable-cluster.ts";

test("a watch misses no event and a lock keeps a single holder while each node is killed in turn", async () => {
  const cluster = await startStableCluster(3);
  onTestFinished(() => cluster.close());
  const { client, close } = connectNodes(cluster.addresses, { timeoutMs: 30_000 });
  onTestFinished(close);
  const held = await lock(client, bytesOf("job"), { ttlSeconds: 20 });
  if (held.outcome !== "ok") throw new Error(held.message);
  const next = lock(client, bytesOf("job"), { ttlSeconds: 20, timeoutMs: 60_000 });
  const count = 60;
  const seen: string[] = [];
  const watching = (async () => {
    const keys = { key: bytesOf("n"), rangeEnd: bytesOf("o") };
    for await (const { kv } of watch(client, { ...keys, fromRevision: 1n })) {
      if (seen.push(textOf(kv!.value)) === count) break;
    }
  })();
  for (let at = 0; at < count; at += 1) {
    if (at % 20 === 5) await cluster.kill((at - 5) / 20 + 1);
    if (at % 20 === 15) cluster.start((at - 15) / 20 + 1);
    if (at % 10 === 5) await cluster.electLeader();
    const key = bytesOf(`n${at}`);
    const value = { key, value: bytesOf(String(at)) };
    // Retry a write whose outcome is unknown. The txn's comparison makes the retry idempotent, so
    // the watch cannot see the write twice.
    await eventually(`${at} is written`, async () => {
      const { outcome } = await client.txn({
        compare: [{ key, target: 1, targetUnion: { case: "createRevision", value: 0n } }],
        success: [{ request: { case: "requestPut", value } }],
      });
      expect(outcome).not.toBe("failed");
      return outcome === "ok";
    });
  }
  await watching;
  expect(seen).toEqual(Array.from({ length: count }, (_, at) => String(at)));
  expect(held.value.lost.aborted).toBe(false);
  await held.value.release();
  const second = await next;
  if (second.outcome !== "ok") throw new Error(second.message);
  expect(second.value.fence).toBeGreaterThan(held.value.fence);
  await second.value.release();
});

test("a write and its login leave a node that has no leader", async () => {
  // A node of another cluster, which has lost its majority, stands for one that is cut off.
  const [minority, majority] = await Promise.all([startStableCluster(2), startStableCluster(1)]);
  for (const cluster of [minority, majority]) onTestFinished(() => cluster.close());
  for (const id of [1, 2]) await minority.kill(id);
  minority.start(1);
  const addresses = [minority.addresses[0]!, majority.addresses[0]!];
  const user = { name: "root", password: "secret" };
  const connect = (options = {}) => {
    const { client, close } = connectNodes(addresses, { timeoutMs: 30_000, ...options });
    onTestFinished(close);
    return client;
  };
  const admin = connect();
  await eventually("both nodes", async () =>
    (await admin.status()).every(({ outcome }) => outcome.outcome === "ok"),
  );
  const moved = { outcome: "ok", endpoint: addresses[1] };
  expect(await admin.call(Auth.method.userAdd, user)).toMatchObject(moved);
  await admin.call(Auth.method.roleAdd, { name: "root" });
  await admin.call(Auth.method.userGrantRole, { user: "root", role: "root" });
  expect(await admin.call(Auth.method.authEnable, {})).toMatchObject(moved);
  expect(await connect({ user }).put({ key: "k" })).toMatchObject(moved);
});

test("a program exits without close() after the node has rejected its upload", async () => {
  const cluster = await startStableCluster(1);
  onTestFinished(() => cluster.close());
  const source = `import { connectNodes } from "${import.meta.resolve("@raftarium/client/connect")}";
    const { client } = connectNodes(["${cluster.addresses[0]}"], { timeoutMs: 60_000 });
    for (const bytes of [1e6, 9e6, 9e6, 2e7])
      console.log((await client.put({ key: "k", value: new Uint8Array(bytes) })).outcome);`;
  const program = startChildProcess(process.execPath, ["--input-type=module", "--eval", source]);
  onTestFinished(() => stopChildProcess(program));
  await expect.poll(() => program.output()).toContain("ok\nfailed\nfailed\nfailed");
  await expect.poll(() => program.child.exitCode).toBe(0);
});
