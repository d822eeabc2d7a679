/** Tests `node.backup` and `restoreFrom`. */
import { readFileSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createReplica, defineStateMachine, type StateMachine } from "@raftarium/state-machine";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import {
  EXPECT_POLL_OPTIONS,
  SLOW_HOST_TIMING,
  expectRaftError,
  singleNodeOptions,
} from "../testing/embedded.ts";
import { startCluster, startNode, type ByteNode } from "./index.ts";
import { HostedNode } from "./node.ts";

const stateMachine = defineStateMachine({
  name: "indexes",
  initial: () => ({ indexes: [] as number[] }),
  apply: (state, _command: null, { index }) => (state.indexes.push(index), index),
  query: (state) => state.indexes,
});

test("a follower's backup has every acknowledged write, and founds a cluster that others join", async () => {
  const file = join(singleNodeOptions().dataDir, "backup.db");
  await using cluster = await startCluster({ stateMachine, timing: SLOW_HOST_TIMING });
  const leader = await cluster.leader();
  const saved = await leader.propose(null);
  const follower = cluster.nodes.find(({ id }) => id !== leader.id)!;
  await follower.backup(file);
  const lost = await leader.propose(null);

  await cluster.stop();
  const base = { dataDir: singleNodeOptions().dataDir, timing: SLOW_HOST_TIMING, stateMachine };
  const options = { ...base, id: 1, listen: leader.address, restoreFrom: file };
  // If each listed node ran this program, each would accept writes as a cluster of its own.
  const peers = [leader, follower].map(({ address }, at) => ({ id: at + 1, address }));
  await expect(startNode({ ...options, peers })).rejects.toThrow("expected only this node");
  await (await startNode(options)).stop();
  const { restoreFrom: _, ...later } = options;
  const lostDisk = { ...later, dataDir: singleNodeOptions().dataDir };
  await expect(startNode(lostDisk)).rejects.toThrow("peers: expected a list");
  const first = await startNode(later);
  onTestFinished(() => first.stop());
  expect(await first.query()).toEqual([saved]);
  const next = await first.propose(null);
  expect(next).toBeGreaterThan(lost);

  const { dataDir } = singleNodeOptions();
  const joining = {
    id: 2,
    listen: follower.address,
    join: first.address,
    dataDir,
  };
  await using second = await startNode({ ...base, ...joining });
  await expect.poll(() => second.status().role, EXPECT_POLL_OPTIONS).toBe("follower");
  expect(await second.query()).toEqual([saved, next]);

  await expect(startNode(options)).rejects.toThrow("remove that option");
});

test("a backup without a quorum fails, and keeps the earlier file", async () => {
  const { dataDir } = singleNodeOptions();
  const file = join(dataDir, "backup.db");
  writeFileSync(file, "earlier");
  await using cluster = await startCluster({ stateMachine, timing: SLOW_HOST_TIMING });
  const leader = await cluster.leader();
  await leader.propose(null);
  cluster.partition([leader]);
  const error = await expectRaftError(leader.backup(file, { timeoutMs: 100 }));
  expect(error).toMatchObject({ code: "no-leader", outcome: "failed" });
  expect([readdirSync(dataDir), readFileSync(file, "utf8")]).toEqual([["backup.db"], "earlier"]);
});

test("backup and restoreFrom refuse invalid arguments", async () => {
  const options = singleNodeOptions();
  const joining = { ...options, restoreFrom: "backup.db", join: true };
  await expect(startNode(joining)).rejects.toThrow("found join: true");
  await expect(startNode({ ...options, restoreFrom: 7 as never })).rejects.toThrow(
    "expected a path",
  );
  await using node = await startNode(options);
  const outside = singleNodeOptions().dataDir;
  const identity = join(options.dataDir, "identity");
  const before = readFileSync(identity);
  symlinkSync(options.dataDir, join(outside, "directory-link"));
  symlinkSync(identity, join(outside, "file-link"));
  writeFileSync(join(outside, "file"), "");
  const names = ["", "none/backup.db", "file/backup.db", "nul\0", "file-link", "directory-link"];
  // The node has not written the file `diverged` yet.
  names.push("directory-link/identity", "directory-link/diverged");
  for (const path of [
    undefined as never,
    "",
    identity,
    ...names.map((name) => join(outside, name)),
  ]) {
    const error = await expectRaftError(node.backup(path));
    expect(error, path).toMatchObject({ name: "RaftError", code: "invalid", outcome: "failed" });
  }
  expect(readFileSync(identity)).toEqual(before);
  await node.backup(join(outside, "identity"));
});

test("a backup that the file system refuses rejects with a RaftError", async () => {
  await using node = await startNode(singleNodeOptions());
  // This name is valid, but that of its temporary file is too long.
  const error = await expectRaftError(
    node.backup(join(singleNodeOptions().dataDir, "x".repeat(255))),
  );
  expect(error).toMatchObject({ name: "RaftError", code: "refused", outcome: "failed" });
  expect(error.cause).toHaveProperty("syscall", "open");
});

test("stop() lets a pending backup finish, and refuses a new one", async () => {
  const file = join(singleNodeOptions().dataDir, "backup.db");
  const node = await startNode({ ...singleNodeOptions(), stateMachine });
  const saved = await node.propose(null);
  // The grace period must not end on a slow host.
  const clock = vi.spyOn(performance, "now").mockReturnValue(performance.now());
  onTestFinished(() => clock.mockRestore());
  const pending = node.backup(file);
  const stopped = node.stop();
  expect(await expectRaftError(node.backup(file))).toMatchObject({ code: "stopped" });
  await pending;
  clock.mockRestore();
  await stopped;
  await using restored = await startNode({
    ...singleNodeOptions(),
    stateMachine,
    restoreFrom: file,
  });
  expect(await restored.query()).toEqual([saved]);
});

describe("a backup that is interrupted between its steps", () => {
  type Interrupt = (node: ByteNode, controller: AbortController) => unknown;
  const INTERRUPTIONS: [name: string, code: string, interrupt: Interrupt][] = [
    ["stop()", "stopped", (node) => node.stop()],
    ["a crash", "stopped", (node) => HostedNode.internalsOf(node as HostedNode).crash()],
    ["its signal", "aborted", (_node, controller) => controller.abort()],
    ["an exception in snapshot()", "rejected", () => expect.fail("cannot read the state")],
  ];
  const CHUNK = new Uint8Array(64 * 1024);

  test.each(INTERRUPTIONS)(
    "by %s fails, and keeps the earlier file",
    async (_name, code, interrupt) => {
      const directory = singleNodeOptions().dataDir;
      const file = join(directory, "backup.db");
      const controller = new AbortController();
      let isEndless = false;
      let hasBegun = false;
      let openCount = 0;
      function* snapshot(): Generator<Uint8Array> {
        openCount += 1;
        try {
          do {
            // Pause, so that the file stays small during the grace period of stop().
            Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
            yield CHUNK;
            // The temporary file exists from the second step on.
            if (hasBegun || readdirSync(directory).length < 2) continue;
            hasBegun = true;
            interrupt(node, controller);
            // oxlint-disable-next-line no-unmodified-loop-condition -- The test changes it.
          } while (isEndless);
        } finally {
          openCount -= 1;
        }
      }
      const create = (): StateMachine => ({ ...createReplica(stateMachine), snapshot });
      await using node = await startNode({
        ...singleNodeOptions(),
        stateMachine: { name: "endless", create },
      });
      await node.propose(new TextEncoder().encode("null"));
      await node.backup(file);
      const earlier = readFileSync(file);

      isEndless = true;
      const error = await expectRaftError(node.backup(file, { signal: controller.signal }));
      expect(error).toMatchObject({ name: "RaftError", code, outcome: "failed" });
      expect([readdirSync(directory), openCount]).toEqual([["backup.db"], 0]);
      expect(readFileSync(file).equals(earlier)).toBe(true);
    },
  );
});
