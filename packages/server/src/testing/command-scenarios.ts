/** The commands that write a data directory, for the tests of power losses and of I/O errors. */
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { Client, credentials } from "@grpc/grpc-js";
import type { DiskScenario } from "@raftarium/disk/testing";
import { callUnary } from "@raftarium/grpc";
import { bytesOf, createKv, encodePut } from "@raftarium/kv";
import { KV } from "@raftarium/protocol/etcd";
import { expect, vi } from "vitest";
import { hasStartedBefore } from "../base/incarnation.ts";
import { createLog } from "../base/logger.ts";
import { bootstrap } from "../commands/bootstrap.ts";
import { recover } from "../commands/recover.ts";
import { restore } from "../commands/restore.ts";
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

const restoring: DiskScenario = {
  async prepare(root) {
    const machine = createKv();
    machine.apply(encodePut(KEY, VALUE), 1);
    const metadata = { cluster: "old", stateMachine: "kv", revision: 2, takenAt: "today" } as const;
    const chunks = [...backupOf(metadata, machine.snapshot())].map(({ bytes }) => bytes);
    await saveBackup(join(root, "old"), chunks);
  },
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

export const COMMAND_SCENARIOS: readonly (readonly [string, DiskScenario])[] = [
  ["--restore", restoring],
  ["--bootstrap", bootstrapping],
  ["--recover", recovering],
];
