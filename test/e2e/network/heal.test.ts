/** Tests how quickly a node recovers after a long network partition. */
import { KV } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { expect, onTestFinished } from "vitest";
import type { Member } from "../processes/cluster.ts";
import { eventually } from "../processes/spawn.ts";
import { startNetworkCluster } from "./cluster.ts";
import { networkTest } from "./network-test.ts";

/** The duration of the partition, which is longer than any connection attempt of a node. */
const PARTITION_MS = 9000;

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const shortDeadline = (): { deadline: number } => ({ deadline: Date.now() + 500 });

const put = ({ client }: Member, value: string) =>
  callUnary(client, KV.method.put, { key: bytes("key"), value: bytes(value) }, shortDeadline());

/** Reads the key from the node's local state, without contacting the leader. */
async function localValue({ client }: Member): Promise<string | undefined> {
  const request = { key: bytes("key"), serializable: true };
  const { kvs } = await callUnary(client, KV.method.range, request, shortDeadline());
  return kvs[0] === undefined ? undefined : new TextDecoder().decode(kvs[0].value);
}

networkTest("a node recovers from a long partition well before TCP would retransmit", async () => {
  const cluster = await startNetworkCluster(3);
  onTestFinished(() => cluster.close());
  const { members, network } = cluster;
  const leader = await cluster.leader();
  for (const victim of [members.find((member) => member !== leader)!, leader]) {
    await network.isolate(victim.id);
    await new Promise((resolve) => setTimeout(resolve, PARTITION_MS));
    const [other, third] = members.filter((member) => member !== victim);
    const value = `without node ${victim.id}`;
    await eventually("a write without the isolated node", () => put(other!, value));

    await network.heal();
    const healedMs = performance.now();
    const since = (): number => Math.round(performance.now() - healedMs);
    const seen = eventually("the missed write on the isolated node", async () =>
      (await localValue(victim)) === value ? since() : undefined,
    );
    const written = eventually("a write through the isolated node", () =>
      put(victim, value).then(since),
    );
    const [seenMs, writtenMs] = await Promise.all([seen, written]);
    const role = victim === leader ? "the leader" : "a follower";
    process.stdout.write(
      `${role} was isolated for ${PARTITION_MS} ms, caught up after ${seenMs} ms and accepted a write after ${writtenMs} ms\n`,
    );
    // With TCP's retransmission backoff alone, recovery would take about as long as the partition.
    expect(Math.max(seenMs, writtenMs)).toBeLessThan(PARTITION_MS / 3);
    await put(third!, "all are there");
    const output = victim.process?.output() ?? "";
    expect(output).toMatch(
      /no leader for \d+ s: can reach 1 of 3 voters \(itself\); 2 are needed; node/,
    );
    expect(output).toMatch(/cannot reach a peer/);
  }
  for (const { id, process: node } of members) {
    expect(node?.child.exitCode, `node ${id}: ${node?.output()}`).toBeNull();
  }
});
