/** Runs nodes with the default timing on real TCP, behind a bottleneck that also loses packets. */
import { randomBytes } from "node:crypto";
import { callUnary } from "@raftarium/grpc";
import { KV } from "@raftarium/protocol/etcd";
import { expect, onTestFinished } from "vitest";
import type { Member } from "../processes/cluster.ts";
import { eventually } from "../processes/spawn.ts";
import { startNetworkCluster } from "./cluster.ts";
import { networkTest } from "./network-test.ts";

/** Returns the term in which the put was acknowledged. */
async function put({ client }: Member, key: string, bytes: number): Promise<bigint | undefined> {
  const request = { key: Buffer.from(key), value: randomBytes(bytes) };
  return (await callUnary(client, KV.method.put, request)).header?.raftTerm;
}

networkTest(
  "a snapshot and large puts cross 1.5 Mbit/s with 1 % loss without an election",
  async () => {
    const cluster = await startNetworkCluster(3, {
      limits: { snapshotEntries: 100, trailingEntries: 5 },
      timing: { requestTimeoutMs: 60_000 },
    });
    onTestFinished(() => cluster.close());
    const leader = await cluster.leader();
    const [late, other] = cluster.members.filter((member) => member !== leader) as [Member, Member];
    const term = await put(late, "small", 1);
    await cluster.kill(late.id);
    for (let count = 0; count < 20; count += 1) await put(leader, `large/${count}`, 100_000);
    for (let count = 0; count < 200; count += 1) await put(leader, "small", 1);

    for (const { namespace } of cluster.network.hosts) {
      // Without segmentation offload, the firewall drops single packets.
      await namespace.exec("ip", "link set eth0 gso_max_segs 1".split(" "));
      const bottleneck = "qdisc add dev eth0 root tbf rate 1500kbit burst 16kb latency 50ms";
      await namespace.exec("tc", bottleneck.split(" "));
    }
    await cluster.network.setPacketLoss(1);
    cluster.start(late.id);
    await eventually("the start of the transfer", () =>
      late.process!.output().includes("started receiving a snapshot"),
    );
    await cluster.kill(other.id);

    expect(await put(leader, "small", 1)).toBe(term);
    expect(await put(leader, "large", 500_000)).toBe(term);
    expect(await put(late, "relayed", 500_000)).toBe(term);
  },
);
