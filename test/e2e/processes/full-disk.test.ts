/** Nodes on small file systems of their own, which fill up. */
import { appendFileSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { status as Status, type ServiceError } from "@grpc/grpc-js";
import { AlarmType, KV, Maintenance } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { ADVICE_HEADER } from "@raftarium/protocol/refusal";
import { afterEach, expect } from "vitest";
import { startCluster, type Member, type TestCluster } from "./cluster.ts";
import { mount, mountTest, unmount } from "./mounts.ts";
import { eventually } from "./spawn.ts";

const MIB = 1024 * 1024;
const VALUE_BYTES = 64 * 1024;

let directory = "";
let cluster: TestCluster | undefined;
let mounts: string[] = [];

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const diskOf = (id: number): string => join(directory, `node-${id}`);

async function start(count: number, mebibytes: number): Promise<TestCluster> {
  directory = mkdtempSync(join(tmpdir(), "raftarium-full-"));
  for (let id = 1; id <= count; id += 1) {
    mount(diskOf(id), mebibytes);
    mounts.push(diskOf(id));
  }
  cluster = await startCluster(count, {}, directory);
  return cluster;
}

afterEach(async () => {
  await cluster?.close();
  cluster = undefined;
  for (const path of mounts) unmount(path);
  mounts = [];
});

const keyOf = (number: number): Uint8Array => bytes(`key-${String(number).padStart(6, "0")}`);

const put = ({ client }: Member, number: number) =>
  callUnary(
    client,
    KV.method.put,
    { key: keyOf(number), value: new Uint8Array(VALUE_BYTES).fill(number) },
    { deadline: Date.now() + 10_000 },
  );

/** What etcdctl asks for. */
const alarms = async ({ client }: Member) =>
  (await callUnary(client, Maintenance.method.alarm, {})).alarms.map(({ alarm }) => alarm);

/** What a person does: delete, compact, and go on. */
async function freeSpace(member: Member, from: number, to: number): Promise<void> {
  const { client } = member;
  const range = { key: keyOf(from), rangeEnd: keyOf(to) };
  const { header } = await callUnary(client, KV.method.deleteRange, range);
  await callUnary(client, KV.method.compact, { revision: header!.revision });
  await eventually("puts are taken again", async () => {
    await put(member, to);
    return true;
  });
}

/** Puts key after key until one is refused; returns how many there are, and why no more. */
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
 * The same, until the alarm is seen as well. It may end before anybody asks: a snapshot that is under
 * way frees the log.
 */
function fillUntilAlarm(member: Member): ReturnType<typeof fill> {
  let count = 0;
  return eventually("a refusal and its alarm", async () => {
    const filled = await fill(member, count);
    count = filled.count;
    expect(await alarms(member)).toEqual([AlarmType.NOSPACE]);
    return count > 0 && filled;
  });
}

/** Somebody else's file takes all that is left. */
function takeAllSpace(id: number): string {
  const file = join(diskOf(id), "somebody-elses");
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

mountTest(
  "a cluster of one: deletes and a compaction free the disk, without a restart",
  async () => {
    const mebibytes = 40;
    const { members } = await start(1, mebibytes);
    const only = members[0] as Member;
    await cluster!.leader();
    // More than the disk holds: snapshots alone can't make room for that.
    for (let written = 0; written <= mebibytes * MIB;) {
      const { count, error } = await fillUntilAlarm(only);
      expect(error).toMatchObject({ code: Status.RESOURCE_EXHAUSTED });
      const [advice] = (error as ServiceError).metadata.get(ADVICE_HEADER);
      expect(advice).toContain("delete keys and compact");
      // A fair part of the disk was of use.
      if (written === 0) expect(count * VALUE_BYTES).toBeGreaterThan(8 * MIB);
      written += count * VALUE_BYTES;
      await freeSpace(only, 0, Math.floor(count / 2));
      await expect.poll(() => alarms(only)).toEqual([]);
      // What was not deleted is there.
      const { kvs } = await callUnary(only.client, KV.method.range, { key: keyOf(count - 1) });
      expect(kvs[0]?.value).toEqual(new Uint8Array(VALUE_BYTES).fill(count - 1));
      await freeSpace(only, 0, count);
    }
    // One may be under way still; none stays behind.
    const unfinished = (): string[] =>
      readdirSync(diskOf(1)).filter((name) => name.endsWith(".tmp"));
    await expect.poll(unfinished).toEqual([]);
    expect(only.process?.output()).toContain("the disk is full");
  },
);

mountTest("a leader whose disk is full hands over, follows, and catches up", async () => {
  await start(3, 64);
  const first = await cluster!.leader();
  const others = cluster!.members.filter(({ id }) => id !== first.id);
  await put(first, 0);
  const file = takeAllSpace(first.id);
  let written = 0;
  const next = await eventually("a leader with room", async () => {
    written += 1;
    await put(others[0] as Member, written);
    const leader = await cluster!.leader();
    return leader.id === first.id ? undefined : leader;
  });
  // More than the full disk has kept for what is promised.
  for (const until = written + 160; written < until;) await put(next, (written += 1));
  expect((await cluster!.leader()).id).not.toBe(first.id);
  const move = callUnary(next.client, Maintenance.method.moveLeader, {
    targetID: BigInt(first.id),
  });
  await expect(move).rejects.toMatchObject({ code: Status.FAILED_PRECONDITION });
  rmSync(file);
  await eventually("the node has caught up", async () => {
    const request = { key: keyOf(written), serializable: true };
    const { kvs } = await callUnary(first.client, KV.method.range, request);
    return kvs.length === 1;
  });
  const said = (): string => first.process?.output() ?? "";
  await eventually("it says that there is room", () =>
    said().includes("the disk has free space again"),
  );
  expect(said().match(/the disk is full/g)).toHaveLength(1);
});

mountTest("where all disks are full the leader still takes what frees them", async () => {
  await start(3, 32);
  const leader = await cluster!.leader();
  const { count, error } = await fill(leader);
  expect(error).toMatchObject({ code: Status.RESOURCE_EXHAUSTED });
  await freeSpace(leader, 0, count);
  // Of three, two are enough to refuse puts; the third may have had a little room left.
  const full = cluster!.members.filter(({ process }) => process?.output().includes("disk is full"));
  expect(full.length).toBeGreaterThanOrEqual(2);
});

mountTest("a node starts on a full disk, and can be freed", async () => {
  const { members } = await start(1, 32);
  const only = members[0] as Member;
  await cluster!.leader();
  const { count } = await fill(only);
  takeAllSpace(only.id);
  await cluster!.kill(only.id);
  cluster!.start(only.id);
  await cluster!.leader();
  // A snapshot that was under way may have left some room.
  const more = await fill(only);
  expect(more.error).toMatchObject({ code: Status.RESOURCE_EXHAUSTED });
  await freeSpace(only, 0, Math.max(count, more.count));
});
