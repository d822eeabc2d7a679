/** The commands that write a data directory, for the tests of power losses and of I/O errors. */
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { Client, credentials } from "@grpc/grpc-js";
import type { DiskScenario } from "@raftarium/disk/testing";
import { callUnary } from "@raftarium/grpc";
import { bytesOf, createKv, encodePut } from "@raftarium/kv";
import { KV } from "@raftarium/protocol/etcd";
import type { SnapshotMetadata } from "@raftarium/node";
import { expect, vi } from "vitest";
import { hasStartedBefore } from "../base/incarnation.ts";
import { createLog } from "../base/logger.ts";
import { bootstrap, bootstrapAll } from "../commands/bootstrap.ts";
import { recover } from "../commands/recover.ts";
import { restore, restoreAll } from "../commands/restore.ts";
import type { FounderFile } from "../config/founder-files.ts";
import { parseConfig, type NodeConfig } from "../config/load.ts";
import { backupOf, saveBackup } from "../data-dir/backup-file.ts";
import { openDataDirectory } from "../data-dir/open.ts";
import { identifyProcess } from "../data-dir/process-identity.ts";
import { SINGLE_NODE, isAdvisory, withNode } from "./node-scenarios.ts";

const log = createLog("silent", 1);
const [KEY, VALUE] = [bytesOf("key"), bytesOf("value ".repeat(50_000))];

const settingsIn = (root: string): object => ({
  ...SINGLE_NODE,
  cluster: "demo",
  dataDir: join(root, "new/data"),
  limits: { segmentBytes: 64 * 1024 },
});
const configIn = (root: string, changes = {}): NodeConfig =>
  parseConfig(JSON.stringify({ ...settingsIn(root), ...changes }), "node.json").config;

/** Returns the length of the value at a node that must find its data, because it may not found a cluster. */
async function readValueLength(root: string): Promise<number | undefined> {
  let value: Uint8Array | undefined;
  await withNode({ ...settingsIn(root), bootstrap: false }, async ({ address }) => {
    const client = new Client(address, credentials.createInsecure());
    const response = callUnary(client, KV.method.range, { key: KEY });
    value = (await response.finally(() => client.close())).kvs[0]?.value;
  });
  return value?.length;
}

/** Rejects with the fatal error if the command exits its process, which also ends its timers. */
async function runUntilExit(command: () => Promise<string>): Promise<void> {
  using exit = vi.spyOn(process, "exit");
  using timers = vi.spyOn(globalThis, "setTimeout");
  using fatal = vi.spyOn(log, "fatal");
  await new Promise((resolve, reject) => {
    exit.mockImplementation(() => {
      for (const { value } of timers.mock.results) clearTimeout(value as NodeJS.Timeout);
      return reject(new Error(String(fatal.mock.lastCall))) as never;
    });
    command().then(resolve, reject);
  });
}

async function saveOldBackup(root: string, value: Uint8Array): Promise<void> {
  const machine = createKv();
  machine.apply(encodePut(KEY, value), 1);
  const metadata = { cluster: "old", stateMachine: "kv", revision: 2, takenAt: "today" } as const;
  const chunks = [...backupOf(metadata, machine.snapshot())].map(({ bytes }) => bytes);
  await saveBackup(join(root, "old"), chunks);
}

const restoring: DiskScenario = {
  prepare: (root) => saveOldBackup(root, VALUE),
  async run(root, acknowledge) {
    await restore(configIn(root), "node.json", join(root, "old.backup"), log);
    acknowledge(true);
  },
  async verify(root, acknowledged) {
    const { dataDir } = configIn(root);
    if (acknowledged.length > 0) expect(hasStartedBefore(dataDir)).toBe(true);
    if (!hasStartedBefore(dataDir)) {
      // A sole voter would start from nothing, so the marker must precede the node's other files.
      const files = existsSync(dataDir) ? readdirSync(dataDir) : [];
      if (files.some((name) => !name.startsWith("lock")))
        await expect(readValueLength(root)).rejects.toThrow("repeat the restore");
      await restore(configIn(root), "node.json", join(root, "old.backup"), log);
    }
    expect(await readValueLength(root)).toBe(VALUE.length);
  },
  tolerates: isAdvisory,
};

const bootstrapping: DiskScenario = {
  async run(root, acknowledge) {
    await runUntilExit(() => bootstrap(configIn(root), log));
    acknowledge(true);
  },
  async verify(root, acknowledged) {
    if (acknowledged.length === 0) await bootstrap(configIn(root), log);
    expect(await readValueLength(root)).toBeUndefined();
  },
  tolerates: isAdvisory,
  isRepeatable: false,
};

/** Nothing can listen at the address of node 2. */
const TWO_NODES = { peers: [...SINGLE_NODE.peers, { id: 2, address: "127.0.0.2:0" }] };

const recovering: DiskScenario = {
  async prepare(root) {
    const config = configIn(root, TWO_NODES);
    await bootstrap(config, log);
    const data = await openDataDirectory(config, log, null);
    identifyProcess(config, data.storage.recovered);
    const entries = [{ index: 1, term: 1, kind: "command", data: encodePut(KEY, VALUE) } as const];
    const hardState = { term: 1, votedFor: 2, commitIndex: 0 };
    await new Promise<void>((resolve) => data.storage.persist({ hardState, entries }, resolve));
    await data.close();
  },
  async run(root, acknowledge) {
    await recover(configIn(root, TWO_NODES), "node.json", true, log);
    acknowledge(true);
  },
  async verify(root, acknowledged) {
    if (acknowledged.length === 0) {
      const repeated = recover(configIn(root, TWO_NODES), "node.json", true, log).catch(String);
      expect(await repeated).toMatch(/is a single-node cluster|needs no recovery/);
    }
    expect(await readValueLength(root)).toBe(VALUE.length);
  },
  tolerates: isAdvisory,
  isRepeatable: false,
};

const foundersIn = (root: string): FounderFile[] =>
  [1, 2].map((id) => ({
    file: "",
    config: configIn(root, {
      ...TWO_NODES,
      id,
      dataDir: join(root, `data${id}`),
    }),
  }));

/** Returns the snapshot with which a node would start, or what it would do instead. */
async function predictStart({
  config,
}: FounderFile): Promise<SnapshotMetadata | "empty" | "refuses"> {
  try {
    const data = await openDataDirectory(config, log, null);
    await data.close();
    return data.storage.recovered.snapshot ?? "empty";
  } catch (error) {
    expect(String(error)).toContain("repeat the restore");
    return "refuses";
  }
}

/** The directories are founded, as after `raftarium init`, so a node without a marker would start. */
export const RESTORE_OF_SEVERAL: DiskScenario = {
  async prepare(root) {
    await saveOldBackup(root, KEY);
    await bootstrapAll(
      foundersIn(root).map(({ config }) => config),
      log,
    );
  },
  async run(root, acknowledge) {
    await restoreAll(foundersIn(root), join(root, "old.backup"), log);
    acknowledge(true);
  },
  async verify(root, acknowledged) {
    const nodes = foundersIn(root);
    const starts = await Promise.all(nodes.map(predictStart));
    const isWritten = nodes.some(({ config }) => existsSync(join(config.dataDir, "incarnation")));
    if (isWritten) expect(starts).not.toContain("empty");
    const finished = starts.filter((start) => typeof start === "object");
    if (acknowledged.length > 0) expect(finished).toHaveLength(nodes.length);
    if (finished.length < nodes.length) await restoreAll(nodes, join(root, "old.backup"), log);
    const [first, second] = await Promise.all(nodes.map(predictStart));
    expect(first).toMatchObject({ configuration: { voters: [1, 2] } });
    // A finished node may have run meanwhile, so the repetition must keep its start.
    for (const start of [second, ...finished]) expect(start).toEqual(first);
  },
};

export const COMMAND_SCENARIOS: readonly (readonly [string, DiskScenario])[] = [
  ["--restore", restoring],
  ["--bootstrap", bootstrapping],
  ["--recover", recovering],
];
