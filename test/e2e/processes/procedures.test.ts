/**
 * Runs the guides' procedures for address changes, backup and recovery to their last step, under write
 * load, with snapshots and with more log than fits in one message.
 */
import { expect, test } from "vitest";
import { unusedPeerAddresses, OperatedCluster, type PeerAddresses } from "./operated-cluster.ts";
import { eventually, retryOn } from "./spawn.ts";

test("nodes change their addresses in each documented way, and a stale copy that boots at an old address stays excluded", async () => {
  const { cluster, peers: founded, writers } = await OperatedCluster.found();
  const moved = await unusedPeerAddresses(2, 3);

  // Move one node, and update only its own configuration file.
  await cluster.stop("node-2");
  cluster.copyDirectory("node-2", "moved-2");
  let peers: PeerAddresses = { ...founded, 2: moved[2]! };
  await cluster.start({ id: 2, address: moved[2]!, name: "moved-2", peers });
  await cluster.expectServing(peers);

  // Edit node 1's file but keep node 2's old address in it. Then boot node 2's old copy at that
  // address.
  await cluster.stop("node-1");
  const edited = { ...founded, ...(await unusedPeerAddresses(9)) };
  await cluster.start({ id: 1, address: founded[1]!, name: "node-1", peers: edited });
  const oldMachine = await cluster.start({
    id: 2,
    address: founded[2]!,
    name: "node-2",
    peers: founded,
  });
  await eventually("the old machine to be rejected", () =>
    /older copy|expect node 2 at/.test(oldMachine.output()),
  );
  await cluster.expectServing(peers);
  await cluster.stop("node-2");

  // Move one node after announcing its new address with `member update`.
  peers = { ...peers, 3: moved[3]! };
  await retryOn(/leader/, "node 3's new address to be announced", async () => {
    // A leader cannot change its own address.
    await cluster.client("move-leader", "1");
    const update = ["client", "--endpoints", founded[1]!, "member", "update", "3", moved[3]!];
    // Node 3 cannot list the members from now on, so read the list that the command prints.
    return (await cluster.raftarium(...update)).includes(moved[3]!);
  });
  await cluster.stop("node-3");
  await cluster.start({ id: 3, address: moved[3]!, name: "node-3", peers });
  await cluster.expectServing(peers);

  // Move all nodes at once, with every member's new address in all files.
  await cluster.stop("node-1", "moved-2", "node-3");
  peers = await unusedPeerAddresses(1, 2, 3);
  await cluster.start({ id: 1, address: peers[1]!, name: "node-1", peers });
  await cluster.start({ id: 2, address: peers[2]!, name: "moved-2", peers });
  await expect
    .poll(() => cluster.raftarium("client", "--endpoints", peers[1]!, "status"))
    .toMatch(/Node 1 has no leader: .* every voter must run/);
  await cluster.start({ id: 3, address: peers[3]!, name: "node-3", peers });
  await cluster.expectServing(peers);

  // Switch all files to host names for the same addresses, so that each node has two valid
  // addresses.
  await cluster.stop("node-1", "moved-2", "node-3");
  const renamed = Object.fromEntries(
    Object.entries(peers).map(([id, address]) => [id, address.replace("127.0.0.1", "localhost")]),
  );
  for (const [at, name] of ["node-1", "moved-2", "node-3"].entries()) {
    await cluster.start({ id: at + 1, address: peers[at + 1]!, name, peers: renamed });
  }
  await writers.waitForWrites(10);
  await writers.stop();
  await writers.expectNothingLost();
});

test("a node recovered from quorum loss grows into a cluster of three, whose backup restores another cluster", async () => {
  const { cluster, peers, writers: first } = await OperatedCluster.found();
  // Node 3 must have these writes. Recovery may lose later ones.
  const beforeDisaster = new Map(first.acknowledged);
  await cluster.expectServing(peers);
  await cluster.stop("node-1", "node-2", "node-3");
  const survivor = { id: 3, address: peers[3]!, name: "node-3", peers };
  const recover = ["node", "--config", cluster.configure(survivor), "--recover"];
  expect(await cluster.raftarium(...recover)).toContain("is unreachable");
  await cluster.raftarium(...recover, "--accept-data-loss");
  await first.stop();

  const writers = cluster.startWriters("recovered");
  await cluster.start(survivor);
  await cluster.addVoter(4, peers[1]!, { 3: peers[3]! });
  await cluster.addVoter(5, peers[2]!, { 3: peers[3]! });
  await cluster.expectServing({ 3: peers[3]!, 4: peers[1]!, 5: peers[2]! });
  await cluster.stop("node-3");
  await writers.waitForWrites(10);

  // The backup may come from either running node, so first bring both up to date with linearizable
  // reads.
  const beforeBackup = new Map(writers.acknowledged);
  for (let count = 0; count < 2; count += 1) await cluster.get("up");
  await cluster.client("snapshot", "save", "backup.db");
  await writers.stop();
  await writers.expectNothingLost();
  await cluster.stop("node-4", "node-5");

  const restored = await unusedPeerAddresses(1, 2, 3);
  const files = [1, 2, 3].map((id) => ({
    id,
    address: restored[id]!,
    name: `restored-${id}`,
    peers: restored,
  }));
  const paths = files.map((file) => cluster.configure(file));
  await cluster.raftarium("restore", "backup.db", "--config", ...paths);
  for (const file of files) await cluster.start(file);
  await cluster.expectServing(restored);
  for (const [key, value] of [...beforeDisaster, ...beforeBackup])
    expect(await cluster.get(key), key).toBe(value);
});
