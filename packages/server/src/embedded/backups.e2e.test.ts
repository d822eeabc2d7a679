/** Tests `node.backup` and `restoreFrom`. */
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { defineStateMachine } from "@raftarium/state-machine";
import { expect, onTestFinished, test } from "vitest";
import {
  EXPECT_POLL_OPTIONS,
  SLOW_HOST_TIMING,
  expectRaftError,
  singleNodeOptions,
} from "../testing/embedded.ts";
import { startCluster, startNode } from "./index.ts";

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
  const paths = ["identity", "none/backup.db"].map((name) => join(options.dataDir, name));
  for (const path of [undefined as never, "", ...paths])
    expect(await expectRaftError(node.backup(path))).toMatchObject({ code: "invalid" });
});
