/** Tests `--recover` on a real data directory, with a peer that is reachable or not. */
import { mkdtempSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { RecordedDirectory } from "@raftarium/disk/testing";
import { bytesOf, encodePut, type KvMachine } from "@raftarium/kv";
import { encodeOpenSession, loggedCommand } from "@raftarium/node";
import { encodeConfiguration } from "@raftarium/node/testing";
import { expect, onTestFinished, test, vi } from "vitest";
import { parseConfig, type NodeConfig } from "../config/load.ts";
import { createLog } from "../base/logger.ts";
import { openDataDirectory } from "../data-dir/open.ts";
import { identifyProcess } from "../data-dir/process-identity.ts";
import { loadStateMachine } from "../runtime/state-machine-loader.ts";
import { bootstrap } from "./bootstrap.ts";
import { readLastRestores, recordLastRestore } from "./last-restore.ts";
import { recover } from "./recover.ts";
import { replayLog } from "./replay.ts";

const log = createLog("silent", 1);
const PUTS = ["old", "new"].map((value) => encodePut(bytesOf("key"), bytesOf(value)));

/**
 * Configures node 1 of a two-node cluster. The peer's port accepts connections until `end` is
 * called.
 */
async function pair() {
  const other = createServer();
  const port = await listenOnLoopback(other);
  const end = () => new Promise<void>((resolve) => void other.close(() => resolve()));
  const dataDir = mkdtempSync(join(tmpdir(), "raftarium-recover-"));
  onTestFinished(end);
  const peers = [
    { id: 1, address: "127.0.0.1:9" },
    { id: 2, address: `127.0.0.1:${port}` },
  ];
  const text = JSON.stringify({ cluster: "demo", id: 1, listen: "127.0.0.1:9", dataDir, peers });
  const { config } = parseConfig(text, "node1.json");
  return { config, end };
}

async function write(config: NodeConfig, commands: readonly Uint8Array[] = PUTS): Promise<void> {
  await bootstrap(config, log);
  const opened = await openDataDirectory(config, log, null);
  const { storage } = opened;
  identifyProcess(config, storage.recovered);
  const entries = commands.map(
    (data, at) => ({ index: at + 1, term: 4, kind: "command", data }) as const,
  );
  const hardState = { term: 5, votedFor: 2, commitIndex: 1 };
  await new Promise<void>((resolve) =>
    storage.persist({ hardState, entries, sync: true }, resolve),
  );
  await opened.close();
}

test("--recover reports the state, and changes it only if data loss is accepted and no peer is running", async () => {
  const { config, end } = await pair();
  await expect(recover(config, "", true, log)).rejects.toThrow(
    "found no data from an earlier start",
  );
  await write(config);
  const recovered = await recover(config, "", false, log);
  expect(recovered).toContain("last entry  2, of term 4");
  expect(recovered).toMatch(/node 2 +127\.0\.0\.1:\d+ is reachable/);
  await expect(recover(config, "", true, log)).rejects.toThrow(
    "expected no other member to be running",
  );
  await end();
  expect(await recover(config, "", false, log)).toMatch(/node 2 +127\.0\.0\.1:\d+ is unreachable/);
  expect(await recover(config, "", true, log)).toContain("Node 1 is a single-node cluster");
  await expect(recover(config, "", true, log)).rejects.toThrow("it needs no recovery");
});

test("--recover lists no removed member, although `peers` still has it", async () => {
  const { config } = await pair();
  await bootstrap(config, log);
  const opened = await openDataDirectory(config, log, null);
  identifyProcess(config, opened.storage.recovered);
  const addresses = { 1: config.listen, 3: config.peers[1]!.address };
  const data = encodeConfiguration({ voters: [1, 3], votersOutgoing: [], learners: [], addresses });
  const entries = [{ index: 1, term: 1, kind: "configuration", data } as const];
  const hardState = { term: 1, votedFor: null, commitIndex: 1 };
  await new Promise<void>((resolve) =>
    opened.storage.persist({ hardState, entries, sync: true }, resolve),
  );
  await opened.close();
  expect((await recover(config, "", false, log)).match(/^ {2}node \d/gm)).toEqual(["  node 3"]);
});

/** Loads the directory's state, as a starting node does. */
async function load(config: NodeConfig) {
  const machine = await loadStateMachine(config, "");
  const data = await openDataDirectory(config, log, null);
  await replayLog(config, machine, data.storage, log).finally(() => data.close());
  return { ...machine, index: data.storage.recovered.snapshot!.index };
}

test("an inspection changes no file, and refuses a directory that is in use", async () => {
  const { config } = await pair();
  await write(config);
  const { dataDir } = config;
  const list = () =>
    ["", ...readdirSync(dataDir)].map((name) => [
      name,
      statSync(join(dataDir, name), { bigint: true }).mtimeNs,
    ]);
  const before = list();
  await recover(config, "", false, log);
  expect(list()).toEqual(before);
  const data = await openDataDirectory(config, log, null);
  onTestFinished(() => data.close());
  await expect(recover(config, "", false, log)).rejects.toThrow("another process uses it");
});

test("--recover reports a directory that it may not enter, instead of calling it empty", async () => {
  const { config } = await pair();
  using directory = new RecordedDirectory(config.dataDir);
  directory.faults = { onCall: () => "EACCES" };
  await expect(recover(config, "", false, log)).rejects.toThrow("change its owner or mode");
});

test("a recovery applies uncommitted entries, raises the revision and the index, and ends sessions", async () => {
  const { config, end } = await pair();
  await write(config, [encodeOpenSession(), ...PUTS]);
  await end();
  await recover(config, "", true, log);
  const { hosted, replicated, index } = await load(config);
  expect(index).toBeGreaterThan(1e9);
  expect(hosted.machine.rows(9)).toEqual([{ key: "key", value: "new" }]);
  const stats = (hosted.machine as KvMachine).stats();
  expect(stats).toMatchObject({ revision: index, compactedRevision: index - 1, versionCount: 1 });
  const retry = loggedCommand(PUTS[0]!, { session: 1, sequence: 1, answeredThrough: 0 });
  expect(replicated.apply(retry, index + 1).result).toEqual({ session: "expired" });
});

test("a recovery records its number for the next restore only if it is ahead of the clock", async () => {
  onTestFinished(() => void vi.useRealTimers());
  const recoverAt = async (date: string) => {
    vi.setSystemTime(date);
    const { config: base, end } = await pair();
    const config = { ...base, dataDir: join(base.dataDir, "data") };
    await write(config);
    await end();
    await recover(config, "", true, log);
    const { index } = await load(config);
    return { index, recorded: readLastRestores([{ file: "", config }], "last-restore") };
  };
  expect((await recoverAt("2026-02-01T00:00:00Z")).recorded).toEqual([]);
  // The clock's number is then as close to the log's index as it is soon after a restore.
  const { index, recorded } = await recoverAt("2026-01-01T00:01:00Z");
  expect(recorded).toEqual([index]);
});

test("a recovery begins above the number that an earlier restore of its node has recorded", async () => {
  const { config: base, end } = await pair();
  const config = { ...base, dataDir: join(base.dataDir, "data") };
  await write(config);
  await end();
  recordLastRestore({ file: "", config }, "last-restore", 2 ** 51, (text) => expect.fail(text));
  await recover(config, "", true, log);
  expect((await load(config)).index).toBeGreaterThan(2 ** 51);
});

test("after a failed recovery of a state on disk, no node starts until it is repeated", async () => {
  const { config: base, end } = await pair();
  const config = { ...base, stateMachine: join(base.dataDir, "machine.mjs") };
  const documents = new URL("../../../../examples/sqlite/documents.mjs", import.meta.url);
  writeFileSync(
    config.stateMachine,
    `import { documents } from "${documents.href}";
    let failures = 1;
    export default function create() {
      const machine = documents(import.meta.dirname + "/state.db").create();
      const fail = () => { throw new Error("a bug"); };
      const apply = (...args) => (args[1] === 2 && failures-- > 0 ? fail() : machine.apply(...args));
      return { ...machine, apply };
    }`,
  );
  await write(
    config,
    ["a", "b"].map((key) => bytesOf(JSON.stringify({ key, text: key }))),
  );
  await end();
  await expect(recover(config, "", true, log)).rejects.toThrow("a bug");
  await expect(load(config)).rejects.toThrow("repeat the recovery");
  await recover(config, "", true, log);
  const { machine } = (await load(config)).hosted;
  onTestFinished(() => (machine as { close?(): void }).close?.());
  expect(machine.rows(9).map(({ key }) => key)).toEqual(["a", "b"]);
});

test("a recovery does not replay the log with a changed initial()", async () => {
  const { config: base, end } = await pair();
  const config = { ...base, stateMachine: join(base.dataDir, "machine.mjs") };
  const library = new URL("../../../state-machine/src/index.ts", import.meta.url);
  writeFileSync(
    config.stateMachine,
    `import { defineStateMachine } from "${library.href}";
    export default defineStateMachine({ name: "changed", initial: () => ({ added: 0 }), apply() {} });`,
  );
  await write(config, [encodeOpenSession()]);
  writeFileSync(join(config.dataDir, "initial-fields"), '{"1":[]}');
  await end();
  await expect(recover(config, "", true, log)).rejects.toThrow("to keep its fields");
});

test.each([
  ["0.0.0.0:9", "127.0.0.1:9"],
  ["0.0.0.0:10", "0.0.0.0:10"],
])("--recover on %s without an own entry reports that it logged %s", async (listen, logged) => {
  const { config, end } = await pair();
  await write(config);
  await end();
  const moved = { ...config, listen, join: true, peers: config.peers.slice(1) };
  expect(await recover(moved, "", true, log)).toContain(`dial this node at ${logged}.`);
});

test("--recover finds a running member that has moved to its address in peers", async () => {
  const { config, end } = await pair();
  await write(config);
  const moved = await pair();
  await end();
  const { peers } = moved.config;
  await expect(recover({ ...config, peers }, "", true, log)).rejects.toThrow(
    `found node 2 at ${peers[1]!.address}`,
  );
});
