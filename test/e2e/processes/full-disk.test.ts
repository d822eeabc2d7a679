/** Tests how nodes handle a full disk, by giving each node its own small file system. */
import { createHash } from "node:crypto";
import { appendFileSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { status as Status, type ServiceError } from "@grpc/grpc-js";
import { AlarmType, KV, Maintenance } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { createKv, encodePut } from "@raftarium/kv";
import { ADVICE_HEADER } from "@raftarium/protocol/refusal";
import { describe, expect, type TestContext } from "vitest";
import { createLog } from "../../../packages/server/src/base/logger.ts";
import { restore } from "../../../packages/server/src/commands/restore.ts";
import { validateConfig } from "../../../packages/server/src/config/load.ts";
import { backupOf } from "../../../packages/server/src/data-dir/backup-file.ts";
import type { Member } from "./cluster.ts";
import { STABLE_TIMING } from "./elections.ts";
import { mount, mountTest, unmount } from "./mounts.ts";
import { eventually, retryOn } from "./spawn.ts";
import { startStableCluster, type StableCluster } from "./stable-cluster.ts";

const MIB = 1024 * 1024;
const VALUE_BYTES = 64 * 1024;
/** A node that has filled its own disk lacks about one and a half WAL segments. */
const DELETED_KEYS_MIN = (6 * MIB) / VALUE_BYTES;

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const diskOf = (directory: string, id: number): string => join(directory, `node-${id}`);

/** Mounts a disk for each node until the test ends. Returns the disks' parent directory. */
function mountDisks({ onTestFinished }: TestContext, count: number, mebibytes: number): string {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-full-"));
  for (let id = 1; id <= count; id += 1) {
    mount(diskOf(directory, id), mebibytes);
    onTestFinished(() => unmount(diskOf(directory, id)));
  }
  return directory;
}

async function start(
  context: TestContext,
  count: number,
  mebibytes: number,
): Promise<StableCluster> {
  const cluster = await startStableCluster(count, {}, mountDisks(context, count, mebibytes));
  context.onTestFinished(() => cluster.close());
  return cluster;
}

const keyOf = (number: number): Uint8Array => bytes(`key-${String(number).padStart(6, "0")}`);
const valueOf = (number: number): Uint8Array =>
  new Uint8Array(
    createHash("shake256", { outputLength: VALUE_BYTES }).update(`${number}`).digest(),
  );

const put = ({ client }: Member, number: number) =>
  callUnary(
    client,
    KV.method.put,
    { key: keyOf(number), value: valueOf(number) },
    // A put waits for the transfer, which a new leader begins only after an election timeout.
    { deadline: Date.now() + STABLE_TIMING.requestTimeoutMs },
  );

/** Lists the active alarms, as `etcdctl alarm list` does. */
const alarms = async ({ client }: Member) =>
  (await callUnary(client, Maintenance.method.alarm, {})).alarms.map(({ alarm }) => alarm);

/**
 * Frees space as an operator would: deletes a key range, compacts, and waits until a put succeeds.
 */
async function freeSpace(member: Member, from: number, to: number): Promise<void> {
  const { client } = member;
  const range = { key: keyOf(from), rangeEnd: keyOf(to) };
  const { header } = await callUnary(client, KV.method.deleteRange, range);
  await callUnary(client, KV.method.compact, { revision: header!.revision });
  await retryOn(/RESOURCE_EXHAUSTED/, "puts succeed again", async () => {
    await put(member, to);
    return true;
  });
}

/** Puts consecutive keys until a put fails. Returns the total number of keys and the error. */
async function fill(member: Member, from = 0): Promise<{ count: number; error: unknown }> {
  for (let count = from; ; count += 1) {
    try {
      await put(member, count);
    } catch (error) {
      return { count, error };
    }
  }
}

/**
 * Repeats `fill` until the NOSPACE alarm is observed too. The alarm can clear before it is queried,
 * because a snapshot in progress frees WAL space.
 */
function fillUntilAlarm(member: Member): ReturnType<typeof fill> {
  let count = 0;
  return eventually("a rejected put and a NOSPACE alarm", async () => {
    const filled = await fill(member, count);
    count = filled.count;
    const active = await alarms(member);
    if (active.length === 0) return undefined;
    expect(active).toEqual([AlarmType.NOSPACE]);
    return count > 0 && filled;
  });
}

/** Fills the rest of the node's disk with an unrelated file, and returns the file's path. */
function exhaustDisk({ directory }: StableCluster, id: number): string {
  const file = join(diskOf(directory, id), "unrelated-file");
  for (const size of [MIB, 4096]) {
    for (let full = false; !full;) {
      try {
        appendFileSync(file, new Uint8Array(size));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
        full = true;
      }
    }
  }
  return file;
}

// A full node waits for an election timeout before it takes another snapshot or transfers leadership.
describe.concurrent("a running cluster", () => {
  mountTest(
    "a single node recovers from a full disk through deletes and compaction, without a restart",
    async (context) => {
      const mebibytes = 40;
      const cluster = await start(context, 1, mebibytes);
      const only = cluster.members[0] as Member;
      await cluster.leader();
      // Write more in total than the disk holds, so that snapshots alone cannot free enough space.
      for (let written = 0; written <= mebibytes * MIB;) {
        const { count, error } = await fillUntilAlarm(only);
        expect(error).toMatchObject({ code: Status.RESOURCE_EXHAUSTED });
        const [advice] = (error as ServiceError).metadata.get(ADVICE_HEADER);
        expect(advice).toContain("free or add as much disk space");
        // The node must store a reasonable amount of data before it reports a full disk.
        if (written === 0) expect(count * VALUE_BYTES).toBeGreaterThan(8 * MIB);
        written += count * VALUE_BYTES;
        const deletedCount = Math.max(Math.floor(count / 2), DELETED_KEYS_MIN);
        await freeSpace(only, 0, Math.min(deletedCount, count - 1));
        await context.expect.poll(() => alarms(only)).toEqual([]);
        // Keys that were not deleted are intact.
        const { kvs } = await callUnary(only.client, KV.method.range, { key: keyOf(count - 1) });
        expect(kvs[0]?.value).toEqual(valueOf(count - 1));
        await freeSpace(only, 0, count);
      }
      // A snapshot may still be in progress, but no temporary file may remain once it completes.
      const unfinished = (): string[] =>
        readdirSync(diskOf(cluster.directory, 1)).filter((name) => name.endsWith(".tmp"));
      await context.expect.poll(unfinished).toEqual([]);
      expect(only.process?.output()).toMatch(/the disk is full: it lacks \d+ MiB/);
    },
  );

  mountTest(
    "a leader with a full disk transfers leadership, and catches up once space is freed",
    async (context) => {
      const cluster = await start(context, 3, 64);
      const first = await cluster.leader();
      const others = cluster.members.filter(({ id }) => id !== first.id);
      await put(first, 0);
      const file = exhaustDisk(cluster, first.id);
      let written = 0;
      const { raftTerm } = await callUnary(first.client, Maintenance.method.status, {});
      await retryOn(/leader changed|transfer/, "a put in a later term", async () => {
        written += 1;
        return (await put(others[0] as Member, written)).header!.raftTerm > raftTerm;
      });
      const next = await cluster.successor();
      // Write more than the space that the full node has reserved for votes and log entries.
      for (const until = written + 160; written < until;) await put(next, (written += 1));
      expect((await cluster.leader()).id).not.toBe(first.id);
      const move = callUnary(next.client, Maintenance.method.moveLeader, {
        targetID: BigInt(first.id),
      });
      await context.expect(move).rejects.toMatchObject({ code: Status.FAILED_PRECONDITION });
      rmSync(file);
      await eventually("the node has caught up", async () => {
        const request = { key: keyOf(written), serializable: true };
        const { kvs } = await callUnary(first.client, KV.method.range, request);
        return kvs.length === 1;
      });
      const output = (): string => first.process?.output() ?? "";
      await eventually("the node logs that it has free space", () =>
        output().includes("the disk has free space again"),
      );
      expect(output().match(/the disk is full/g)).toHaveLength(1);
    },
  );

  mountTest(
    "when all disks are full the leader still accepts the deletes and compaction that free space",
    async (context) => {
      const cluster = await start(context, 3, 32);
      const leader = await cluster.leader();
      // The leader transfers leadership if its disk is the first to fill up.
      cluster.allowElections();
      // The first rejection can be brief, because a snapshot in progress frees WAL space. Puts are
      // rejected once two of the three disks are full, so the third may still have a little space.
      let count = 0;
      await eventually("a rejected put and two nodes that log a full disk", async () => {
        const filled = await fill(leader, count);
        expect(filled.error).toMatchObject({ code: Status.RESOURCE_EXHAUSTED });
        count = filled.count;
        const logs = cluster.members.map(({ process }) => process?.output() ?? "");
        return logs.filter((log) => log.includes("disk is full")).length >= 2;
      });
      await freeSpace(leader, 0, count);
    },
  );

  mountTest(
    "a node starts on a full disk and recovers through deletes and compaction",
    async (context) => {
      const cluster = await start(context, 1, 32);
      const only = cluster.members[0] as Member;
      await cluster.leader();
      const { count } = await fill(only);
      exhaustDisk(cluster, only.id);
      await cluster.kill(only.id);
      cluster.start(only.id);
      await cluster.electLeader();
      // Fill the disk again, because a snapshot that was in progress at the crash may have left some
      // free space.
      const more = await fill(only);
      expect(more.error).toMatchObject({ code: Status.RESOURCE_EXHAUSTED });
      await freeSpace(only, 0, Math.max(count, more.count));
    },
  );
});

mountTest(
  "a restore that runs out of space can be repeated once there is enough",
  async (context) => {
    const directory = mountDisks(context, 1, 16);
    const [dataDir, file, listen] = [
      diskOf(directory, 1),
      join(directory, "backup.db"),
      "127.0.0.1:9",
    ];
    const store = createKv();
    for (let key = 0; key < 48; key += 1) store.apply(encodePut(keyOf(key), valueOf(key)), 1);
    const metadata = {
      cluster: "old",
      stateMachine: "kv",
      revision: 49,
      takenAt: "today",
    } as const;
    const chunks = [...backupOf(metadata, store.snapshot())];
    writeFileSync(file, Buffer.concat(chunks.map((chunk) => chunk.bytes)));
    const settings = {
      cluster: "new",
      id: 1,
      listen,
      dataDir,
      peers: [{ id: 1, address: listen }],
    };
    const { config } = validateConfig(settings, file);
    const restoreWith = (freeMebibytes: number): Promise<string> => {
      writeFileSync(join(dataDir, "other"), new Uint8Array((16 - freeMebibytes) * MIB));
      return restore(config, file, file, createLog("silent", 1));
    };
    // The WAL does not fit in the first attempt, and the snapshot does not fit in the second.
    for (const freeMebibytes of [2, 6]) {
      await expect(restoreWith(freeMebibytes)).rejects.toThrow("run this command again");
      expect(readdirSync(dataDir).toSorted()).toEqual(["lock.db", "other", "restoring"]);
    }
    expect(await restoreWith(16)).toContain("node 1 of cluster new");
  },
);
