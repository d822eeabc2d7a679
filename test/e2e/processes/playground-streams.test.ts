/**
 * Tests that observations from real nodes reach the playground's client history and invariant
 * checkers.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createFold } from "@raftarium/observer";
import { afterAll, beforeAll, expect, test } from "vitest";
import { bootstrapAll } from "../../../packages/server/src/commands/bootstrap.ts";
import { loadConfig } from "../../../packages/server/src/config/load.ts";
import { NodeClient } from "./node-client.ts";
import { base64Of } from "./playground.ts";
import { eventually } from "./spawn.ts";
import { startStablePlayground, type StablePlayground } from "./stable-playground.ts";

const directory = mkdtempSync(join(tmpdir(), "raftarium-told-"));
let playground: StablePlayground;

beforeAll(async () => {
  playground = await startStablePlayground([
    "--nodes",
    "3",
    "--speed",
    "1",
    "--data-dir",
    directory,
  ]);
});

afterAll(() => playground?.close());

test("the playground's history excludes keys that an external client wrote directly to a node", async () => {
  await playground.put("mine", "1");
  await playground.put("theirs", "1");
  const client = new NodeClient((await playground.leader()).address);
  await client.kv("DeleteRange", { key: base64Of("theirs") });
  client.close();
  expect(await playground.get("theirs")).toBe(null);
  expect(await playground.get("mine")).toBe("1");
  const html = await (await fetch(`${playground.url}/history.html`)).text();
  expect(html).toContain("<h1>Linearizable</h1>");
  expect(html).toContain("keys excluded because of external writes: theirs<");
});

test("no node is observed to apply an entry before its commit, although writes follow each other at once", async () => {
  const client = new NodeClient((await playground.leader()).address);
  for (let count = 1; count <= 20; count += 1)
    await client.kv("Put", { key: base64Of("burst"), value: base64Of(`burst-${count}`) });
  client.close();
  await expect.poll(async () => JSON.stringify(await playground.recorded())).toContain("burst-20");
  const fold = createFold();
  for (const observation of await playground.recorded()) {
    fold.apply(observation);
    expect(fold.glance().nodes.filter((node) => node.appliedIndex > node.commitIndex)).toEqual([]);
  }
});

test("a playground watch client fails over to another node, and a paused lock holder loses its lock", async () => {
  const client = (name: string, action: string, key = "", nodeId = "0") =>
    playground.call("SetClient", { name, does: `CLIENT_DEED_${action}`, key, nodeId });
  const waitForObservation = (
    kind: "watchers-changed" | "watcher-notified" | "leases-changed",
    text: string,
  ) =>
    eventually(`"${text}"`, async () => {
      const observations = (await playground.recorded()).filter(({ body }) => body.kind === kind);
      return observations.findLast((one) => JSON.stringify(one).includes(text))?.nodeId;
    });
  const { id: nodeId } = (await playground.nodes()).find(({ role }) => role !== "ROLE_LEADER")!;
  await client("reader", "WATCH", "fruit", nodeId);
  await waitForObservation("watchers-changed", '"id":"reader"');
  await playground.put("fruit", "pear");
  expect(await waitForObservation("watcher-notified", "fruit=pear")).toBe(Number(nodeId));
  await playground.call("CrashNode", { nodeId });
  await playground.put("fruit", "plum");
  expect(await waitForObservation("watcher-notified", "fruit=plum")).not.toBe(Number(nodeId));
  await playground.call("RestartNode", { nodeId });
  await client("holder", "LOCK", "jobs");
  await waitForObservation("leases-changed", "jobs/");
  await client("holder", "PAUSE");
  await waitForObservation("leases-changed", '"leases":[]');
  await client("holder", "LEAVE");
  await client("reader", "LEAVE");
  await expect(client("reader", "PAUSE")).rejects.toThrow("expected a watch or lock client");
});

test("the playground reports an invariant violation when a majority loses acknowledged entries", async () => {
  await playground.put("kept", "by all");
  const { id: leader } = await playground.leader();
  const others = (await playground.nodes()).map(({ id }) => id).filter((id) => id !== leader);
  expect(await playground.violations()).toEqual([]);
  for (const nodeId of [leader, ...others]) await playground.call("CrashNode", { nodeId });
  // An operator founds the cluster again. The incarnations stay, so that observers see restarts.
  for (const id of others) {
    const { config } = loadConfig(join(directory, `node-${id}.yaml`));
    const incarnation = readFileSync(join(config.dataDir, "incarnation"));
    rmSync(config.dataDir, { recursive: true });
    await bootstrapAll([{ ...config, join: false }]);
    writeFileSync(join(config.dataDir, "incarnation"), incarnation);
  }
  await Promise.all(others.map((nodeId) => playground.call("RestartNode", { nodeId })));
  // The wiped nodes count their terms from the beginning again.
  playground.allowElections();
  await playground.electLeader();
  const reported = await eventually("an invariant violation", async () => {
    const violations = await playground.violations();
    return violations.length > 0 ? violations : undefined;
  });
  // The first violation depends on whether a wiped node is elected in the old leader's term, in a
  // later one, or in an earlier one that had no leader.
  expect(reported.join("\n")).toMatch(
    /^(election safety|leader completeness|state-machine safety): /,
  );
});
