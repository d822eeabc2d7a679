/** Makes each command that prepares a data directory fail in each deployment mode, and repeats it. */
import dns from "node:dns";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { bytesOf, createKv, encodePut } from "@raftarium/kv";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { createLog } from "../base/logger.ts";
import { validateConfig, type NodeConfig } from "../config/load.ts";
import { backupOf, type BackupMetadata } from "../data-dir/backup-file.ts";
import { loadFounders } from "../data-dir/founders.ts";
import { withLockedDisk } from "../data-dir/initialize.ts";
import { openDataDirectory } from "../data-dir/open.ts";
import { identifyProcess } from "../data-dir/process-identity.ts";
import { startNode } from "../embedded/index.ts";
import { readPodMembership } from "../kubernetes/pod.ts";
import { foundOnPod, storedPodSettings } from "../kubernetes/startup.ts";
import { bootstrap, bootstrapAll } from "./bootstrap.ts";
import { recover } from "./recover.ts";
import { restore } from "./restore.ts";

const log = createLog("silent", 1);
const PUT = encodePut(bytesOf("key"), bytesOf("value"));
const store = createKv();
store.apply(PUT, 1);

function encodeBackup(
  more: Partial<BackupMetadata>,
  chunks: IterableIterator<Uint8Array> = store.snapshot(),
): Buffer {
  const metadata = { cluster: "old", stateMachine: "kv", revision: 2, takenAt: "today" } as const;
  return Buffer.concat([...backupOf({ ...metadata, ...more }, chunks)].map(({ bytes }) => bytes));
}
const BACKUP = encodeBackup({});

/** Configures node 1 of three. No name resolves until `startMember` gives node 2 a loopback port. */
async function createDeployment() {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-failed-"));
  const member = createServer();
  const port = await listenOnLoopback(member);
  const running = new Set<string>();
  const lookup = vi.spyOn(dns, "lookup").mockImplementation(((
    host: string,
    { all }: { all?: boolean },
    done: (...args: unknown[]) => void,
  ) => {
    if (host === "127.0.0.1" || running.has(host))
      setImmediate(done, null, all === true ? [{ address: "127.0.0.1", family: 4 }] : host, 4);
    else setImmediate(done, new Error("unknown host"));
  }) as never);
  vi.stubEnv("HOSTNAME", "db-0");
  onTestFinished(() => {
    member.close();
    lookup.mockRestore();
    vi.unstubAllEnvs();
  });
  const peers = [1, 2, 3].map((id) => ({ id, address: `db-${id - 1}.db:${port}` }));
  const limits = { segmentBytes: 65_536 };
  const configOf = (id: number): NodeConfig => {
    const dataDir = join(directory, `data${id}`);
    return validateConfig(
      { cluster: "db", id, listen: "127.0.0.1:0", dataDir, peers, limits },
      "node.yaml",
    ).config;
  };
  return {
    config: configOf(1),
    configOf,
    file: join(directory, "backup.db"),
    /** Returns the function that stops the member. */
    startMember: (): (() => void) => {
      running.add("db-1.db");
      return () => running.clear();
    },
  };
}
type Deployment = Awaited<ReturnType<typeof createDeployment>>;

/** Returns the checksums of a directory's files, apart from its lock. */
function readFiles({ dataDir }: NodeConfig): Record<string, number> {
  const names = (existsSync(dataDir) ? readdirSync(dataDir) : []).filter(
    (name) => !name.startsWith("lock.db"),
  );
  return Object.fromEntries(names.map((name) => [name, crc32(readFileSync(join(dataDir, name)))]));
}

/** Returns what a node would start with, or the reason why it would not start. */
async function predictStart(config: NodeConfig): Promise<string> {
  try {
    const data = await openDataDirectory(config, log, null);
    await data.close();
    const { recovered } = data.storage;
    if (recovered.snapshot !== null)
      return `a snapshot with voters ${recovered.snapshot.configuration.voters.join()}`;
    return `the founders ${Object.keys(loadFounders(config, recovered, true).founders).join()}`;
  } catch (error) {
    return (error as Error).message;
  }
}

async function writeLog(config: NodeConfig): Promise<void> {
  const data = await openDataDirectory(config, log, null);
  identifyProcess(config, data.storage.recovered);
  const entries = [{ index: 1, term: 1, kind: "command", data: PUT } as const];
  const hardState = { term: 1, votedFor: null, commitIndex: 1 };
  await new Promise<void>((resolve) =>
    data.storage.persist({ hardState, entries, sync: true }, resolve),
  );
  await data.close();
}

type Attempt = (changes?: Partial<NodeConfig>) => Promise<unknown>;

/** A way to make an attempt fail, with the expected error. It removes its cause afterward. */
type Fault = readonly [
  name: string,
  error: string | RegExp,
  fail: (attempt: Attempt, deployment: Deployment) => Promise<unknown>,
];

const withBackup = (name: string, error: string | RegExp, bytes: Uint8Array): Fault => [
  name,
  error,
  (attempt, { file }) => {
    writeFileSync(file, bytes);
    return attempt().finally(() => writeFileSync(file, BACKUP));
  },
];
const LOCKED: Fault = [
  "a locked directory",
  "another process uses it",
  (attempt, { config }) => withLockedDisk(config.dataDir, () => attempt()),
];
const RUNNING_MEMBER: Fault = [
  "a running member",
  /no running member|no other member/,
  (attempt, { startMember }) => {
    const stop = startMember();
    return attempt().finally(stop);
  },
];
const JOINING: Fault = ["join: true", "join: true", (attempt) => attempt({ join: true })];
const BAD_BACKUPS: readonly Fault[] = [
  withBackup("an empty file", "cannot restore", Buffer.alloc(0)),
  withBackup("a truncated backup", "expected a complete file", BACKUP.subarray(0, -1)),
  withBackup(
    "a corrupt backup",
    "the file is corrupt",
    Buffer.concat([BACKUP.subarray(0, -32), Buffer.alloc(32)]),
  ),
  withBackup(
    "a backup of another state machine",
    "one of custom",
    encodeBackup({ stateMachine: "custom" }),
  ),
  withBackup(
    "a backup with an invalid state",
    /snapshot/,
    encodeBackup({}, [bytesOf("no state")].values()),
  ),
  withBackup("another format", "unknown format", bytesOf("some text")),
];

const restoreFile = (config: NodeConfig, file: string): Promise<string> =>
  restore(config, "", file, log, { bump: 1e15 });

interface Mode {
  readonly name: string;
  readonly run: (config: NodeConfig, file: string) => Promise<unknown>;
  readonly faults: readonly Fault[];
  readonly start: string;
}

const MODES: readonly Mode[] = [
  {
    name: "--bootstrap",
    run: (config) => bootstrap(config, log),
    faults: [LOCKED, JOINING],
    start: "the founders 1,2,3",
  },
  {
    name: "--bootstrap in a pod",
    run: (config) => foundOnPod(config, (founder) => bootstrap(founder, log)),
    faults: [LOCKED, RUNNING_MEMBER],
    start: "the founders 1",
  },
  {
    name: "restore",
    run: restoreFile,
    faults: [...BAD_BACKUPS, LOCKED, JOINING],
    start: "a snapshot with voters 1,2,3",
  },
  {
    name: "restore in a pod",
    run: (config, file) => foundOnPod(config, (founder) => restoreFile(founder, file)),
    faults: [...BAD_BACKUPS, LOCKED, RUNNING_MEMBER],
    start: "a snapshot with voters 1",
  },
  {
    name: "restoreFrom",
    async run({ cluster, id, listen, dataDir }, restoreFrom) {
      const node = await startNode({ cluster, id, listen, dataDir, restoreFrom });
      await node.stop();
    },
    faults: [...BAD_BACKUPS, LOCKED],
    start: "a snapshot with voters 1",
  },
];

describe.each(MODES)("$name", ({ name, run, faults, start }) => {
  test("leaves nothing to start from after each failure, and can be repeated", async () => {
    const deployment = await createDeployment();
    const { config, file } = deployment;
    writeFileSync(file, BACKUP);
    mkdirSync(config.dataDir);
    writeFileSync(join(config.dataDir, "notes.txt"), "the user's");
    const before = readFiles(config);
    const attempt: Attempt = (changes) => run({ ...config, ...changes }, file);

    let isMarked = false;
    for (const [fault, error, fail] of faults) {
      await expect(fail(attempt, deployment), fault).rejects.toThrow(error);
      const { restoring, ...files } = readFiles(config);
      expect(files, fault).toEqual(before);
      // A restore that has begun to write leaves its marker, which a later refusal must not remove.
      isMarked ||= fault === "a backup with an invalid state";
      expect(restoring !== undefined, fault).toBe(isMarked);
    }
    if (isMarked)
      expect(await predictStart({ ...config, bootstrap: true })).toContain("repeat the restore");

    await attempt();
    expect(await predictStart(config)).toBe(start);
    expect(readFiles(config)).toMatchObject(before);
    expect(readPodMembership(config.dataDir)?.id).toBe(name.endsWith("pod") ? 1 : undefined);
  });

  test("leaves a member's data as it is", async () => {
    const { config, file } = await createDeployment();
    writeFileSync(file, BACKUP);
    await bootstrap(config, log);
    await writeLog(config);
    const names = Object.keys(readFiles(config));
    await expect(run(config, file)).rejects.toThrow("to be empty");
    expect(Object.keys(readFiles(config))).toEqual(names);
    expect(await predictStart(config)).toBe("the founders 1,2,3");
    expect(await recover(config, "", false, log)).toContain("last entry  1, of term 1");
  });
});

test.each([LOCKED, JOINING])(
  "--bootstrap of several nodes founds none of them after %s",
  async (_, error, fail) => {
    const deployment = await createDeployment();
    const { config, configOf } = deployment;
    const attempt: Attempt = (changes) =>
      bootstrapAll([configOf(2), { ...config, ...changes }, configOf(3)], log);
    await expect(fail(attempt, deployment)).rejects.toThrow(error);
    for (const id of [1, 2, 3]) expect(await predictStart(configOf(id))).toContain("found none");
    await attempt();
    for (const id of [1, 2, 3]) expect(await predictStart(configOf(id))).toBe("the founders 1,2,3");
  },
);

describe.each([
  ["--recover", (config: NodeConfig) => config],
  ["--recover in a pod", (config: NodeConfig) => ({ ...config, ...storedPodSettings(config) })],
])("%s", (_name, resolveMember) => {
  const faults: readonly Fault[] = [
    LOCKED,
    RUNNING_MEMBER,
    ["another cluster's name", "other", (attempt) => attempt({ cluster: "other" })],
    [
      "a missing state machine",
      "missing.ts",
      (attempt) => attempt({ stateMachine: "./missing.ts" }),
    ],
  ];

  test("leaves the data as it is after each failure, and can be repeated", async () => {
    const deployment = await createDeployment();
    const { config } = deployment;
    const attempt: Attempt = async (changes) =>
      recover({ ...resolveMember(config), ...changes }, "", true, log);
    await expect(attempt()).rejects.toThrow(/found (none|no data)/);
    expect(existsSync(config.dataDir)).toBe(false);
    await bootstrap(config, log);
    await writeLog(config);
    const before = readFiles(config);
    for (const [fault, error, fail] of faults) {
      await expect(fail(attempt, deployment), fault).rejects.toThrow(error);
      expect(readFiles(config), fault).toEqual(before);
    }
    await attempt();
    expect(await predictStart(config)).toBe("a snapshot with voters 1");
  });
});
