/** Tests the Maintenance service on a scripted node. */
import { hash } from "node:crypto";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { MessageInitShape } from "@bufbuild/protobuf";
import { bytesOf, encodePut } from "@raftarium/kv";
import { AlarmRequest_AlarmAction, AlarmType, KV, Maintenance } from "@raftarium/protocol/etcd";
import type { SnapshotResponse } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { callServerStream } from "@raftarium/grpc/testing/streams";
import { expect, test, vi } from "vitest";
import { openBackup } from "../data-dir/backup-file.ts";
import { rejectionOf, serveScriptedNode, type ScriptedNode } from "../testing/scripted-node.ts";
import { SNAPSHOT_STREAMS_MAX } from "@raftarium/services";

test("Status reports the version, leader, Raft position and database size", async () => {
  await using node = await serveScriptedNode(2);
  await callUnary(node.client, KV.method.put, { key: bytesOf("fruit"), value: bytesOf("x") });
  expect(await callUnary(node.client, Maintenance.method.status, {})).toMatchObject({
    header: { memberId: 2n, revision: 2n },
    // etcd's Go client 3.7 rejects older versions if RejectOldCluster is set.
    version: expect.stringMatching(/^3\.([6-9]|\d\d)\.\d+$/) as string,
    leader: 2n,
    raftIndex: 1n,
    raftTerm: 1n,
    dbSize: 12_345n,
    dbSizeQuota: 100_000n,
    storageVersion: "3.7.0",
    errors: [],
  });
});

test("a full disk raises a NOSPACE alarm until space is freed", async () => {
  let full = false;
  await using node = await serveScriptedNode(2, { diskFull: () => full });
  const alarm = async (request: MessageInitShape<typeof Maintenance.method.alarm.input> = {}) =>
    (await callUnary(node.client, Maintenance.method.alarm, request)).alarms;
  const end = { action: AlarmRequest_AlarmAction.DEACTIVATE, memberID: 2n };
  expect(await alarm()).toEqual([]);
  full = true;
  const raised = [expect.objectContaining({ memberID: 2n, alarm: AlarmType.NOSPACE })];
  expect(await alarm()).toEqual(raised);
  expect(await alarm({ alarm: AlarmType.NOSPACE, memberID: 2n })).toEqual(raised);
  expect(await alarm({ alarm: AlarmType.CORRUPT })).toEqual([]);
  expect(await alarm({ memberID: 3n })).toEqual(raised);
  expect(await callUnary(node.client, Maintenance.method.status, {})).toMatchObject({
    errors: ["memberID:2 alarm:NOSPACE"],
  });
  const refused =
    "cannot clear the alarm: the disk of node 2 is still full; free or add as much space";
  expect(await rejectionOf(alarm(end))).toContain(refused);
  full = false;
  expect(await alarm(end)).toEqual([]);
  // The leader also reports the alarms of other members.
  node.full = [3];
  expect(await alarm()).toEqual([expect.objectContaining({ memberID: 3n })]);
});

test("MoveLeader succeeds only on the leader and only with a voter as the target", async () => {
  await using node = await serveScriptedNode(2);
  const move = (targetID: bigint) =>
    callUnary(node.client, Maintenance.method.moveLeader, { targetID });
  expect(await rejectionOf(move(9n))).toBe(
    "FAILED_PRECONDITION, failed: etcdserver: bad leader transferee",
  );
  await move(1n);
  expect(node.leaderId).toBe(1);
  expect(await rejectionOf(move(3n))).toBe("FAILED_PRECONDITION, failed: etcdserver: not leader");
});

test("a snapshot stream beyond the limit starts when an earlier one ends", async () => {
  await using node = await serveScriptedNode(2);
  const { client, machine } = node;
  for (let count = 0; count < 20; count++) {
    machine.apply(encodePut(bytesOf(`key ${count}`), new Uint8Array(300_000)), 1);
  }
  const started = vi.spyOn(machine, "snapshot");
  const streams = Array.from({ length: SNAPSHOT_STREAMS_MAX.value + 1 }, () =>
    callServerStream(client, Maintenance.method.snapshot, {}).on("error", () => undefined),
  );
  // The server handles the calls of a connection in order, so it has seen all streams by now.
  await callUnary(client, Maintenance.method.status, {});
  await expect.poll(() => started.mock.calls.length).toBe(SNAPSHOT_STREAMS_MAX.value);
  streams[0]!.cancel();
  await expect.poll(() => started.mock.calls.length).toBe(SNAPSHOT_STREAMS_MAX.value + 1);
  for (const stream of streams) stream.cancel();
});

test("canceling a snapshot stream releases the history that it pinned", async () => {
  await using node = await serveScriptedNode(1);
  const { machine, client } = node;
  const value = new Uint8Array(2 ** 20);
  for (let at = 0; at < 20; at += 1) machine.apply(encodePut(bytesOf(`k${at}`), value), 1);
  const stream = callServerStream(client, Maintenance.method.snapshot, {});
  const first = await new Promise<SnapshotResponse>((resolve) => stream.once("data", resolve));
  expect(first).toMatchObject({ header: { revision: 21n } });
  expect(first.remainingBytes).toBeGreaterThan(0n);
  await callUnary(client, KV.method.deleteRange, { key: bytesOf("k"), rangeEnd: bytesOf("l") });
  await callUnary(client, KV.method.compact, { revision: 22n });
  // The store keeps the snapshot's data while the stream is open.
  expect(machine.snapshotBytes()).toBeGreaterThan(20 * value.length);
  stream.on("error", () => {}).cancel();
  await expect.poll(() => machine.snapshotBytes()).toBeLessThan(value.length);
});

test.each<[string, Partial<ScriptedNode>]>([
  ["a leader", {}],
  ["a follower", { leaderId: 2 }],
])("each backup of %s has the state, index and revision of a moment at rest", async (_, fields) => {
  await using node = Object.assign(await serveScriptedNode(1), fields);
  const { machine, api } = node;
  const write = (): void => node.applyNext(encodePut(bytesOf("k"), new Uint8Array(30_000)));
  for (let count = 0; count < 5; count += 1) write();
  const moments: object[] = [];
  // The state changes just before and after each moment, so that an early or a late copy differs.
  api.atRest = (task) =>
    void setImmediate(() => {
      write();
      const { revision } = machine.stats();
      const state = hash("sha1", Buffer.concat([...machine.snapshot()]));
      const index = api.basicStatus().appliedIndex;
      moments.push({ index, revision, headers: new Set([revision]), state });
      task();
      write();
    });
  const takeBackup = async () => {
    const stream = callServerStream(node.client, Maintenance.method.snapshot, {});
    const responses = (await stream.toArray()) as SnapshotResponse[];
    const file = join(mkdtempSync(join(tmpdir(), "raftarium-backup-")), "backup");
    writeFileSync(file, Buffer.concat(responses.map(({ blob }) => blob)));
    const backup = await openBackup(file);
    const chunks: Uint8Array[] = [];
    for await (const chunk of backup.chunks) chunks.push(chunk.slice());
    await backup.close();
    const { index, revision } = backup.metadata;
    const headers = new Set(responses.map(({ header }) => Number(header!.revision)));
    return { index, revision, headers, state: hash("sha1", Buffer.concat(chunks)) };
  };
  // The last backup waits for a free stream.
  const backups = Array.from({ length: SNAPSHOT_STREAMS_MAX.value + 1 }, takeBackup);
  expect(await Promise.all(backups)).toEqual(moments);
});

test("MoveLeader refuses a target whose disk is full", async () => {
  await using node = await serveScriptedNode(1);
  node.full = [2];
  const moved = callUnary(node.client, Maintenance.method.moveLeader, { targetID: 2n });
  expect(await rejectionOf(moved)).toContain("the disk of node 2 is full");
  expect(node.leaderId).toBe(1);
});
