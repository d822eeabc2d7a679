/** Tests that the metrics used by etcd's alert rules reflect events in a cluster of real nodes. */
import { KV, Maintenance } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { VERSION } from "@raftarium/system";
import { beforeAll, expect, test } from "vitest";
import type { Member } from "./cluster.ts";
import { eventually } from "./spawn.ts";
import { startStableCluster, type StableCluster } from "./stable-cluster.ts";

const PUT = 'grpc_type="unary",grpc_service="etcdserverpb.KV",grpc_method="Put"';
const LEADER_CHANGES = "etcd_server_leader_changes_seen_total";
const FAILED_PROPOSALS = "etcd_server_proposals_failed_total";
const KEY = new TextEncoder().encode("fruit");

let cluster: StableCluster;
beforeAll(async () => {
  cluster = await startStableCluster(3, {
    limits: { snapshotEntries: 5 },
    timing: { requestTimeoutMs: 5000 },
  });
  // Scrape each node once, because a node starts collecting metrics only at its first scrape.
  await Promise.all(cluster.members.map((member) => read(member, LEADER_CHANGES)));
  return () => cluster.close();
});

/** Returns the value of one series, or NaN if the node does not export it. */
async function read({ address }: Member, series: string): Promise<number> {
  const lines = (await (await fetch(`http://${address}/metrics`)).text()).split("\n");
  return Number(lines.find((line) => line.startsWith(`${series} `))?.slice(series.length));
}

const untilAbove = (member: Member, series: string, value: number): Promise<unknown> =>
  eventually(`${series} above ${value}`, async () => (await read(member, series)) > value);

const put = ({ client }: Member, lease = 0n): Promise<unknown> =>
  callUnary(client, KV.method.put, { key: KEY, lease }, { deadline: Date.now() + 20_000 });

const runningExcept = (member: Member): Member[] =>
  cluster.members.filter((other) => other !== member && other.process !== null);

test("no HELP line contains a metric name followed by a number, which a script could mistake for a sample", async () => {
  const text = await (await fetch(`http://${cluster.members[0]!.address}/metrics`)).text();
  const helpLines = text.split("\n").filter((line) => line.startsWith("# HELP "));
  expect(helpLines).toContainEqual(expect.stringContaining("etcd_server_is_leader"));
  expect(helpLines.filter((line) => /_\w+ [-+]?\d/.test(line))).toEqual([]);
});

test("a forwarded write is counted once, and a write that the store rejects is not counted as a failed proposal", async () => {
  const leader = await cluster.leader();
  const follower = runningExcept(leader)[0]!;
  await expect(put(follower, 7n)).rejects.toThrow("lease not found");
  expect(await read(follower, `grpc_server_handling_seconds_count{${PUT}}`)).toBe(1);
  expect(await read(leader, `grpc_server_handling_seconds_count{${PUT}}`)).toBeNaN();
  expect(await read(follower, FAILED_PROPOSALS)).toBe(0);
});

test("the metrics record WAL fsyncs, snapshot fsyncs and the round-trip time to each peer", async () => {
  const leader = await cluster.leader();
  for (let count = 0; count < 12; count += 1) await put(leader);
  await untilAbove(leader, "etcd_disk_wal_fsync_duration_seconds_count", 11);
  await untilAbove(leader, "etcd_disk_wal_fsync_duration_seconds_sum", 0);
  await untilAbove(leader, "etcd_disk_backend_commit_duration_seconds_sum", 0);
  for (const { id } of runningExcept(leader)) {
    await untilAbove(leader, `etcd_network_peer_round_trip_time_seconds_sum{To="${id}"}`, 0);
  }
});

test("the quota metric matches the quota in the Status response, which is counted", async () => {
  const member = cluster.member(1);
  const quota = await read(member, "etcd_server_quota_backend_bytes");
  const status = await callUnary(member.client, Maintenance.method.status, {});
  expect(quota).toBeGreaterThan(Number(status.dbSize));
  const labels = 'grpc_type="unary",grpc_service="etcdserverpb.Maintenance",grpc_method="Status"';
  expect(await read(member, `grpc_server_handled_total{${labels},grpc_code="OK"}`)).toBeGreaterThan(
    0,
  );
  // Other programs use the same disk, so the two readings can differ a little.
  expect(quota / Number(status.dbSizeQuota)).toBeCloseTo(1, 0);
});

test("a metric and the Status response name the release", async () => {
  const member = cluster.member(1);
  expect(await read(member, `raftarium_build_info{version="${VERSION}"}`)).toBe(1);
  const status = await callUnary(member.client, Maintenance.method.status, {});
  expect(status.raftariumVersion).toBe(VERSION);
});

test("a leader crash increments the leader change counter and the send failure counter for that node", async () => {
  const old = await cluster.leader();
  const witness = runningExcept(old)[0]!;
  const before = await read(witness, LEADER_CHANGES);
  expect(before).toBeGreaterThan(0);
  await cluster.kill(old.id);
  const leader = await cluster.electLeader();
  await untilAbove(witness, LEADER_CHANGES, before);
  await untilAbove(leader, `etcd_network_peer_sent_failures_total{To="${old.id}"}`, 0);
  expect(await read(witness, LEADER_CHANGES)).toBeLessThanOrEqual(
    await read(witness, "raftarium_term"),
  );
});

test("without a quorum a write counts as a failed proposal, and a read does not", async () => {
  const leader = await cluster.leader();
  const survivor = runningExcept(leader)[0]!;
  await cluster.kill(leader.id);
  const before = await read(survivor, FAILED_PROPOSALS);
  const range = callUnary(survivor.client, KV.method.range, { key: KEY });
  await Promise.all([
    expect(put(survivor)).rejects.toThrow("UNAVAILABLE"),
    expect(range).rejects.toThrow("UNAVAILABLE"),
  ]);
  expect(await read(survivor, FAILED_PROPOSALS)).toBe(before + 1);
});
