/** Tests which endpoint `snapshot save` uses, when it warns or fails, and that its file is durable. */
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdtempSync, readFileSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { promisify } from "node:util";
import { Server, status as Status } from "@grpc/grpc-js";
import {
  RecordedDirectory,
  checkIoErrors,
  checkPowerLosses,
  checkShortTransfers,
  type DiskScenario,
  type FileCall,
} from "@raftarium/disk/testing";
import { addService } from "@raftarium/grpc";
import { bindGrpcServer } from "@raftarium/grpc/testing/servers";
import { Cluster, Maintenance } from "@raftarium/protocol/etcd";
import { expect, onTestFinished, test, vi } from "vitest";
import { runCli } from "../testing/run.ts";
import { statusError, unimplementedHandlers } from "../testing/serve.ts";

const STATE = Buffer.alloc(2000, "state");
const BACKUP = Buffer.concat([STATE, createHash("sha256").update(STATE).digest()]);

function startNode(
  state: "healthy" | "leaderless" | "removed",
  beforeEnd = async (_write: (blob: Buffer) => void): Promise<void> => {},
  firstBytes = BACKUP.length,
): Promise<string> {
  const server = new Server();
  addService(server, Cluster, {
    ...unimplementedHandlers(Cluster),
    memberList({ request }, done) {
      if (state === "leaderless" && request.linearizable)
        throw statusError(Status.UNAVAILABLE, "no leader", "failed");
      done(null, {});
    },
  });
  addService(server, Maintenance, {
    ...unimplementedHandlers(Maintenance),
    // As in earlier releases, a node without a leader serves its snapshot.
    snapshot(call) {
      if (state === "removed" && call.metadata.get("raftarium-allow-excluded")[0] !== "true")
        throw statusError(Status.UNAVAILABLE, "removed", "failed");
      call.write({ blob: BACKUP.subarray(0, firstBytes) });
      void beforeEnd((blob) => call.write({ blob })).then(() => call.end());
    },
  });
  onTestFinished(() => server.forceShutdown());
  return bindGrpcServer(server);
}

test.each([
  ["skips a removed node", "removed", [], 1, /^$/],
  ["uses a removed node with --allow-excluded", "removed", ["--allow-excluded"], 0, /may lack/],
  ["skips a member without a leader", "leaderless", [], 1, /^$/],
  [
    "rescues such a member with --allow-excluded",
    "leaderless",
    ["--allow-excluded"],
    0,
    /may lack/,
  ],
] as const)("snapshot save %s", async (_, state, flags, usedIndex, warning) => {
  const endpoints = [await startNode(state), await startNode("healthy")];
  const file = join(mkdtempSync(join(tmpdir(), "raftarium-snapshot-")), "backup.db");
  const saved = await runCli(["--endpoints", endpoints.join(), "snapshot", "save", file, ...flags]);
  expect(saved.exitCode).toBe(0);
  expect(saved.output).toContain(`of ${endpoints[usedIndex]} in`);
  expect(saved.stderr).toMatch(warning);
});

test("snapshot save fails and leaves no file if its last write is short", async () => {
  const cwd = mkdtempSync(join(tmpdir(), "raftarium-snapshot-"));
  const client = [process.execPath, join(import.meta.dirname, "../main.ts")];
  const args = ["--endpoints", await startNode("healthy"), "snapshot", "save", "backup.db"];
  // The limit is one block of 512 or 1,024 bytes, depending on the shell.
  const limited = ["-c", 'ulimit -f 1 && exec "$@"', "sh", ...client, ...args];
  await expect(promisify(execFile)("sh", limited, { cwd })).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringContaining("EFBIG"),
  });
  expect(readdirSync(cwd)).toEqual([]);
});

test("snapshot save is unaffected by a second save to its file that fails meanwhile", async () => {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-snapshot-"));
  const file = join(directory, "backup.db");
  const save = (endpoint: string) => runCli(["--endpoints", endpoint, "snapshot", "save", file]);
  const removed = await startNode("removed");
  const healthy = await startNode("healthy", async () => void (await save(removed)));
  expect((await save(healthy)).exitCode).toBe(0);
  expect([readdirSync(directory), statSync(file).size]).toEqual([["backup.db"], 2032]);
});

/** Saves over an earlier backup. A second node is available, and must not hide a local error. */
async function createSaveScenario(): Promise<DiskScenario> {
  const endpoints = [await startNode("healthy"), await startNode("healthy")].join();
  return {
    prepare: (root) => writeFileSync(join(root, "backup.db"), "earlier"),
    async run(root, acknowledge) {
      const file = join(root, "backup.db");
      const saved = await runCli(["--endpoints", endpoints, "snapshot", "save", file]);
      if (saved.exitCode !== 0) throw new Error(saved.stderr);
      acknowledge(true);
    },
    verify(root, acknowledged) {
      const allowed = acknowledged.length > 0 ? [BACKUP] : [BACKUP, Buffer.from("earlier")];
      expect(allowed).toContainEqual(readFileSync(join(root, "backup.db")));
    },
    // The command only inspects the old file, or starts over with a new temporary file.
    tolerates: ({ name }) => ["stat", "appendFile"].includes(name),
  };
}

test("a backup that snapshot save has reported survives a power loss", async () => {
  expect(await checkPowerLosses(await createSaveScenario())).toBeGreaterThan(2);
});

test("snapshot save continues after a short write, and fails after an EIO in a sync", async () => {
  const scenario = await createSaveScenario();
  await checkShortTransfers(scenario);
  expect(await checkIoErrors(scenario)).toContainEqual({ name: "fsync", path: "." });
});

test.each([
  ["cannot be read", "open", "EACCES"],
  ["cannot be synced", "fsync", "EINVAL"],
])("snapshot save succeeds in a directory that %s", async (_, failedName, code) => {
  const root = mkdtempSync(join(tmpdir(), "raftarium-snapshot-"));
  const onCall = vi.fn(({ name, path }: FileCall) =>
    name === failedName && path === "." ? code : undefined,
  );
  const scenario = await createSaveScenario();
  using directory = new RecordedDirectory(root);
  directory.faults = { onCall };
  await scenario.run(root, () => undefined);
  expect(onCall).toHaveReturnedWith(code);
  expect(readFileSync(join(root, "backup.db"))).toEqual(BACKUP);
});

test("snapshot save fails if the file system has become read-only when it syncs the directory", async () => {
  const root = mkdtempSync(join(tmpdir(), "raftarium-snapshot-"));
  const scenario = await createSaveScenario();
  using directory = new RecordedDirectory(root);
  directory.faults = {
    onCall: ({ name, path }) => (name === "fsync" && path === "." ? "EROFS" : undefined),
  };
  await expect(scenario.run(root, () => undefined)).rejects.toThrow("may not survive a power loss");
});

test("snapshot save does not replace a named pipe", async () => {
  const pipe = join(mkdtempSync(join(tmpdir(), "raftarium-snapshot-")), "pipe");
  await promisify(execFile)("mkfifo", [pipe]);
  const saved = await runCli(["--endpoints", await startNode("healthy"), "snapshot", "save", pipe]);
  expect([saved.exitCode, statSync(pipe).isFIFO()]).toEqual([64, true]);
});

test("snapshot save does not replace a node's file", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), "raftarium-snapshot-"));
  for (const name of ["lock.db", "founders"]) writeFileSync(join(dataDir, name), name);
  const file = join(dataDir, "founders");
  const saved = await runCli(["--endpoints", await startNode("healthy"), "snapshot", "save", file]);
  expect([saved.exitCode, readFileSync(file, "utf8")]).toEqual([1, "founders"]);
});

test("snapshot save names a missing directory, and blames no endpoint", async () => {
  const args = ["--endpoints", await startNode("healthy"), "snapshot", "save", "none/backup.db"];
  const { stderr } = await runCli(args);
  expect(stderr).toMatch(/^cannot save a snapshot: expected the directory .*none, found none/);
});

test("snapshot save - is refused", async () => {
  const saved = await runCli(["--endpoints", await startNode("removed"), "snapshot", "save", "-"]);
  expect([saved.exitCode, saved.stderr]).toEqual([64, expect.stringContaining("save FILE")]);
});

test("snapshot save leaves no file after SIGTERM", async () => {
  const cwd = mkdtempSync(join(tmpdir(), "raftarium-snapshot-"));
  const endpoint = await startNode("healthy", () => new Promise(() => void saving.child.kill()));
  const args = [
    join(import.meta.dirname, "../main.ts"),
    "--endpoints",
    endpoint,
    "snapshot",
    "save",
    "backup.db",
  ];
  const saving = promisify(execFile)(process.execPath, args, { cwd });
  await expect(saving).rejects.toMatchObject({ code: 1 });
  expect(readdirSync(cwd)).toEqual([]);
});

test.each([
  [[999, 999], 0, ["backup.db"]],
  [[1000], 1, []],
])(
  "snapshot save --timeout 1s, with pauses of %j ms, exits with %i",
  async (pausesMs, exitCode, files) => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    const directory = mkdtempSync(join(tmpdir(), "raftarium-snapshot-"));
    const chunkBytes = 1000;
    const hasSaved = (bytes: number): boolean =>
      readdirSync(directory).some((name) => statSync(join(directory, name)).size === bytes);
    const sendSlowly = async (write: (blob: Buffer) => void): Promise<void> => {
      let sentBytes = chunkBytes;
      for (const pauseMs of pausesMs) {
        while (!hasSaved(sentBytes)) await setImmediate();
        vi.advanceTimersByTime(pauseMs);
        write(BACKUP.subarray(sentBytes, (sentBytes += chunkBytes)));
      }
    };
    const endpoint = await startNode("healthy", sendSlowly, chunkBytes);
    const args = ["snapshot", "save", join(directory, "backup.db"), "--timeout", "1s"];
    const saved = await runCli(["--endpoints", endpoint, ...args]);
    expect([saved.exitCode, readdirSync(directory)]).toEqual([exitCode, files]);
    expect(saved.stderr.includes("no response within 1000 ms")).toBe(exitCode === 1);
  },
);
