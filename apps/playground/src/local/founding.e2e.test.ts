/** Tests how a playground of real nodes is founded, and that a lost majority founds none. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { connectPlayground } from "@raftarium/client/connect";
import { expect, onTestFinished, test } from "vitest";
import { parsePlaygroundOptions } from "../base/options.ts";
import { startPlayground } from "../playground.ts";
import { STUB_WEB_UI } from "../testing/playground.ts";
import { bundleNode } from "./bundle.ts";

const ROOT = join(import.meta.dirname, "../../../..");

async function start(dataDir: string, ...more: string[]) {
  const reports: string[] = [];
  const flags = ["--nodes=3", "--port=0", "--speed=1", `--data-dir=${dataDir}`, ...more];
  const options = {
    ...parsePlaygroundOptions(flags),
    report: (text: string) => void reports.push(text),
  };
  const playground = await startPlayground(options, () => ({
    freshDir: dataDir,
    nodeProgram: () => bundleNode(ROOT, null),
    page: async () => STUB_WEB_UI,
  }));
  onTestFinished(() => playground.close());
  return { ...playground, reports, url: `http://127.0.0.1:${playground.port}` };
}

test("two empty nodes found no cluster beside the third, until the playground starts over", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), "raftarium-founding-"));
  const first = await start(dataDir);
  await first.ready;
  // A lost directory is recognized only once every node has stored the ids, which follow the no-op.
  await first.stream.when(({ nodes }) => {
    const lastIndex = Math.max(2, ...nodes.map((node) => node.lastIndex));
    return nodes.every(({ appliedIndex }) => appliedIndex === lastIndex);
  });
  await first.close();
  expect(first.reports).toEqual([]);

  for (const name of ["node-1", "node-2"]) rmSync(join(dataDir, name), { recursive: true });
  const { reports, stream, ready, url } = await start(dataDir);
  await ready;
  expect(reports.join()).toMatch(/backup\.md.*Start over/);
  const empty = stream.view().nodes.filter(({ nodeId }) => nodeId < 3);
  expect(empty.map(({ configuration }) => configuration.voters)).toEqual([[], []]);

  const { client } = connectPlayground(url);
  const read = { key: "fruit", serializable: true };
  expect(await client.range(read)).toMatchObject({ value: { header: { memberId: 3n } } });
  const atEmptyNode = { headers: { "raftarium-node-id": "1" }, attemptsMax: 1 };
  expect(await client.range(read, atEmptyNode)).toMatchObject({
    outcome: "failed",
    message: expect.stringContaining("half or more of the voters have no data"),
  });

  const path = "raftarium.playground.v1.PlaygroundService/StartOver";
  const headers = { "content-type": "application/json" };
  expect((await fetch(`${url}/${path}`, { method: "POST", headers, body: "{}" })).status).toBe(200);
  expect(await client.put({ key: "fruit" })).toMatchObject({ outcome: "ok" });
}, 180_000);

test("a new playground refuses an initial() that reads the clock", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), "raftarium-founding-"));
  const file = join(dataDir, "clock.mjs");
  const library = pathToFileURL(join(ROOT, "packages/state-machine/src/index.ts")).href;
  writeFileSync(
    file,
    `import { defineStateMachine } from "${library}";
export default defineStateMachine({ name: "clock", initial: () => ({ at: Date.now() }), apply() {} });`,
  );
  const { ready } = await start(dataDir, `--state-machine=${file}`);
  await expect(ready).rejects.toThrow("state.at depends on");
}, 180_000);
