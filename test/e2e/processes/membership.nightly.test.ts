/** Tests membership across restarts, removals and lost data directories, on real processes. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Client, credentials } from "@grpc/grpc-js";
import { expect, onTestFinished, test } from "vitest";
import { Cluster, KV, Maintenance } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { MembershipService } from "@raftarium/protocol/machine";
import type { NodeStatus } from "./playground.ts";
import { eventually } from "./spawn.ts";
import type { StablePlayground } from "./stable-playground.ts";
import { startStableCluster, type StableCluster } from "./stable-cluster.ts";
import { fireTimer } from "./elections.ts";
import { changeMembership, ids, rejectionMessage, start } from "./membership-changes.ts";

const emptyDirectory = () => mkdtempSync(join(tmpdir(), "raftarium-members-"));

test("adding nodes preserves the playground's speed, and the membership persists across a playground restart", async () => {
  const directory = emptyDirectory();
  const arguments_ = ["--nodes", "3", "--data-dir", directory];
  const first = await start(...arguments_);
  await first.put("kept", "yes");
  await first.call("SetSpeed", { speed: 0.5 });
  await changeMembership(first, "AddNode");
  await changeMembership(first, "AddNode");
  expect(await first.call("GetCluster")).toMatchObject({ speed: 0.5 });
  await changeMembership(first, "RemoveNode", { nodeId: "5" });
  await changeMembership(first, "RemoveNode", { nodeId: "1" });
  await first.electLeader();
  const addresses = (nodes: readonly NodeStatus[]) => nodes.map(({ address }) => address);
  const before = addresses(await first.nodes());
  await first.close();

  const second = await start(...arguments_);
  expect(await ids(second)).toEqual(["2", "3", "4"]);
  expect(addresses(await second.nodes())).toEqual(before);
  expect(await second.get("kept", "4")).toBe("yes");
  expect((await changeMembership(second, "AddNode")).nodeId).toBe("6");
});

test("after a playground restart a demoted node stays a learner, and a node that was still joining is promoted", async () => {
  const directory = emptyDirectory();
  const arguments_ = ["--nodes", "1", "--data-dir", directory];
  const first = await start(...arguments_);
  await changeMembership(first, "AddNode");
  await changeMembership(first, "AddNode");
  const client = new Client((await first.leader()).address, credentials.createInsecure());
  onTestFinished(() => client.close());
  const voters = { nodeIds: [1n] };
  const deadline = Date.now() + 20_000;
  await callUnary(client, MembershipService.method.setVoters, voters, { deadline });
  // The demotion can commit before the demoted nodes have received it.
  await eventually("nodes 2 and 3 have stored their demotion", async () => {
    const nodes = await first.nodes();
    const applied = new Set(nodes.map(({ appliedIndex }) => appliedIndex));
    return applied.size === 1 && nodes.slice(1).every(({ role }) => role === "ROLE_LEARNER");
  });
  await first.close();

  // Simulate a playground that exited while node 3 was catching up.
  const file = join(directory, "members.json");
  const members = JSON.parse(readFileSync(file, "utf8")) as { nodes: { id: number }[] };
  expect(members.nodes).not.toContainEqual(expect.objectContaining({ joining: true }));
  const nodes = members.nodes.map((node) => (node.id === 3 ? { ...node, joining: true } : node));
  writeFileSync(file, JSON.stringify({ ...members, nodes }));

  const second = await start(...arguments_);
  const roleOf = async (id: string) =>
    (await second.nodes()).find((node) => node.id === id)?.role ?? "none";
  await eventually("node 3 votes", async () =>
    ["ROLE_FOLLOWER", "ROLE_LEADER"].includes(await roleOf("3")),
  );
  expect(await roleOf("2")).toBe("ROLE_LEARNER");
  await eventually(
    "the promotion is saved in members.json",
    () => !readFileSync(file, "utf8").includes("joining"),
  );
});

/** Returns the node's response to the Status RPC. */
function statusOf(cluster: StableCluster, id: number) {
  const deadline = Date.now() + 20_000;
  return callUnary(cluster.member(id).client, Maintenance.method.status, {}, { deadline });
}

test("removed nodes that keep running do not disrupt the cluster, whether or not they saw their removal", async () => {
  const cluster = await startStableCluster(4);
  onTestFinished(() => cluster.close());
  const leader = await cluster.leader();
  const [awareId = 0, pausedId = 0] = cluster.members
    .map(({ id }) => id)
    .filter((id) => id !== leader.id);
  const pausedProcess = cluster.member(pausedId).process?.child;
  const remove = (id: number) =>
    callUnary(
      leader.client,
      Cluster.method.memberRemove,
      { ID: BigInt(id) },
      { deadline: Date.now() + 20_000 },
    );
  const put = (key: string, id = leader.id) =>
    callUnary(
      cluster.member(id).client,
      KV.method.put,
      { key: Buffer.from(key), value: Buffer.from("x") },
      { deadline: Date.now() + 10_000 },
    );
  pausedProcess?.kill("SIGSTOP");
  for (const id of [pausedId, awareId]) await remove(id);
  await eventually(
    "the removed node reports no leader",
    async () => (await statusOf(cluster, awareId)).leader === 0n,
  );
  // The removed node immediately rejects requests and tells the client to use a member.
  expect(await rejectionMessage(put("x", awareId))).toContain(
    `node ${awareId} was removed from the cluster; use one of its members`,
  );
  const logOf = (id: number) => cluster.member(id).process?.output() ?? "";
  expect(logOf(awareId).match(/"msg":"was removed from the cluster/g)).toHaveLength(1);
  expect(logOf(leader.id).match(/"msg":"became leader"/g)).toHaveLength(1);
  const { raftTerm } = await statusOf(cluster, leader.id);
  pausedProcess?.kill("SIGCONT");
  await eventually("the node that was paused during its removal reports no leader", async () => {
    await fireTimer(cluster.member(pausedId).client);
    return (
      logOf(pausedId).includes("was removed from the cluster") &&
      (await statusOf(cluster, pausedId)).leader === 0n
    );
  });
  // The resumed node learns of its removal while looking for a leader, and its error lists the
  // members' addresses.
  const errorMessage = await rejectionMessage(put("x", pausedId));
  expect(errorMessage).toContain(`node ${pausedId} was removed from the cluster`);
  expect(errorMessage).toContain(leader.address);
  // Give both removed nodes several opportunities to campaign.
  for (let count = 0; count < 5; count += 1) {
    for (const id of [awareId, pausedId]) await fireTimer(cluster.member(id).client);
    await put(`k${count}`);
  }
  const after = await statusOf(cluster, leader.id);
  expect({ leader: after.leader, term: after.raftTerm }).toEqual({
    leader: BigInt(leader.id),
    term: raftTerm,
  });
});

/** Deletes the data directory of a stopped node, to simulate an accidental cleanup. */
function loseDirectory(directory: string, id: string): void {
  rmSync(join(directory, `node-${id}`), { recursive: true });
}

/**
 * Writes a key and waits until all nodes have applied both the write and the entry that registers
 * their data directory ids. Returns the status of node 2.
 */
async function writeAndReplicate(playground: StablePlayground): Promise<NodeStatus> {
  await playground.put("kept", "yes");
  return eventually(
    "all nodes to apply the leader's first entry, the directory ids and the write",
    async () => {
      const nodes = await playground.nodes();
      return nodes.every(({ appliedIndex }) => Number(appliedIndex) >= 3) ? nodes[1] : undefined;
    },
  );
}

/** Waits until node 2 has been replaced by a new voter that has the existing data. */
async function expectReplaced(
  playground: StablePlayground,
  { address }: NodeStatus,
): Promise<void> {
  await eventually("node 4 to replace node 2 as a voter", async () => {
    const nodes = await playground.nodes();
    const successor = nodes.find(({ id }) => id === "4");
    const follows = successor?.role === "ROLE_FOLLOWER" && Number(successor.leaderId) > 0;
    const votes = follows || successor?.role === "ROLE_LEADER";
    return nodes.length === 3 && votes && successor?.address === address;
  });
  expect(await ids(playground)).toEqual(["1", "3", "4"]);
  expect(await playground.get("kept", "4")).toBe("yes");
  await eventually("the playground to log the replacement", () => {
    const output = playground.running.output();
    const lines = [
      "Node 2 is fenced because its data directory was lost",
      "Node 4 replaced node 2",
    ];
    return lines.every((line) => output.includes(line));
  });
  expect(await playground.violations()).toEqual([]);
}

test("the playground automatically replaces a node whose data directory was deleted while the node was down", async () => {
  const directory = emptyDirectory();
  const playground = await start("--nodes", "3", "--data-dir", directory);
  const before = await writeAndReplicate(playground);
  // Restart node 2 first to raise its incarnation above 1. This checks that the observations after
  // its replacement are not treated as stale.
  await playground.call("CrashNode", { nodeId: "2" });
  await playground.call("RestartNode", { nodeId: "2" });
  await playground.call("CrashNode", { nodeId: "2" });
  await playground.electLeader();
  loseDirectory(directory, "2");
  await playground.call("RestartNode", { nodeId: "2" });
  await expectReplaced(playground, before);
});

test("the playground automatically replaces a node whose data directory was deleted while the playground was stopped", async () => {
  const directory = emptyDirectory();
  const first = await start("--nodes", "3", "--data-dir", directory);
  const before = await writeAndReplicate(first);
  await first.close();
  loseDirectory(directory, "2");
  await expectReplaced(await start("--nodes", "3", "--data-dir", directory), before);
});
