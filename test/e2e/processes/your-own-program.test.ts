/** Tests that the scripts in examples/your-own-program keep working when the leader is killed. */
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openSession } from "@raftarium/client";
import { connectNodes } from "@raftarium/client/connect";
import { bytesOf } from "@raftarium/kv";
import { build } from "esbuild";
import { afterAll, beforeAll, expect, test } from "vitest";
import { missingCommand, testUnless } from "../../support/requirements.ts";
import { stopChildProcess, startChildProcess, type RunningProcess } from "./spawn.ts";
import { startStableCluster, type StableCluster } from "./stable-cluster.ts";

const root = join(import.meta.dirname, "../../..");
const example = join(root, "examples/your-own-program");
const directory = mkdtempSync(join(tmpdir(), "raftarium-programs-"));
const running: RunningProcess[] = [];
let cluster: StableCluster;

beforeAll(async () => {
  cluster = await startStableCluster(3);
});
afterAll(async () => {
  await Promise.all(running.map((program) => stopChildProcess(program)));
  await cluster?.close();
});

/**
 * Copies an example to the test directory and replaces its `pnpm dev` addresses with the test
 * cluster's. Returns the path of the copy.
 */
function copyExample(name: string): string {
  const source = readFileSync(join(example, name), "utf8");
  const defaultAddresses = '"127.0.0.1:7101", "127.0.0.1:7102", "127.0.0.1:7103"';
  expect(source).toContain(defaultAddresses);
  const testAddresses = cluster.addresses.map((address) => `"${address}"`).join(", ");
  const file = join(directory, name);
  writeFileSync(file, source.replace(defaultAddresses, testAddresses));
  return file;
}

function start(program: string, ...args: readonly string[]): RunningProcess {
  const started = startChildProcess(program, args, directory, {
    ...process.env,
    PYTHONUNBUFFERED: "1",
    ETCD_ENDPOINTS: "",
  });
  running.push(started);
  return started;
}

async function waitForOutput(program: RunningProcess, pattern: string | RegExp): Promise<void> {
  await expect.poll(() => program.output()).toMatch(pattern);
}

async function replaceLeader(): Promise<void> {
  const { id } = await cluster.leader();
  await cluster.kill(id);
  await cluster.electLeader();
  cluster.start(id);
}

const pythonTest = testUnless(missingCommand("python3", "-c", "import aetcd"));

pythonTest("watch.py sees every put once while each node is killed in turn", async () => {
  const { client, close } = connectNodes(cluster.addresses, { timeoutMs: 60_000 });
  // Without a session, a put that is sent or forwarded to the killed node has an unknown outcome.
  const opened = await openSession(client);
  if (opened.outcome !== "ok") throw new Error(opened.message);
  const session = opened.value;
  const put = async (value: string) =>
    expect(await session.put({ key: bytesOf("seen"), value: bytesOf(value) })).toMatchObject({
      outcome: "ok",
    });
  await put("1");
  const watching = start("python3", copyExample("watch.py"));
  await waitForOutput(watching, /PUT seen 1/);
  for (const { id } of cluster.members) {
    await cluster.kill(id);
    await Promise.all([put(`without ${id}`), cluster.electLeader()]);
    cluster.start(id);
    await cluster.leader();
  }
  await put("last");
  await waitForOutput(watching, /PUT seen last/);
  expect(watching.output().match(/(?<=PUT seen ).*/g)).toEqual([
    "1",
    ...cluster.members.map(({ id }) => `without ${id}`),
    "last",
  ]);
  close();
});

test("lock.ts keeps its lock across a leader crash while a second instance waits", async () => {
  const outfile = join(directory, "lock.mjs");
  await build({
    entryPoints: [copyExample("lock.ts")],
    outfile,
    bundle: true,
    platform: "node",
    format: "esm",
    logLevel: "error",
    alias: { "raftarium/client": join(root, "apps/raftarium/libraries/client.ts") },
    banner: {
      js: 'import { createRequire } from "node:module"; const require = createRequire(import.meta.url);',
    },
  });
  const first = start(process.execPath, outfile);
  await waitForOutput(first, "working with the token");
  const second = start(process.execPath, outfile);
  await waitForOutput(second, "waiting for the lock");
  await replaceLeader();
  await waitForOutput(first, `: ${(first.output().match(/working/g) ?? []).length + 1} of 60`);
  expect(second.output()).not.toContain("token");
});
