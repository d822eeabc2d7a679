/**
 * Tests real nodes under silent packet loss, which neither closes connections nor reports errors.
 * These tests are not deterministic.
 */
import { KV } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { expect, onTestFinished } from "vitest";
import type { Member } from "../processes/cluster.ts";
import { retryOn, NOT_SERVING } from "../processes/spawn.ts";
import { startNetworkCluster } from "./cluster.ts";
import { networkTest } from "./network-test.ts";
import { openNetwork } from "./network.ts";

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

const put = (member: Member, key: string, value: string) =>
  callUnary(
    member.client,
    KV.method.put,
    { key: bytes(key), value: bytes(value) },
    { deadline: Date.now() + 1000 },
  );

async function get(member: Member, key: string): Promise<string | undefined> {
  const { kvs } = await callUnary(
    member.client,
    KV.method.range,
    { key: bytes(key) },
    { deadline: Date.now() + 1000 },
  );
  return kvs[0] === undefined ? undefined : new TextDecoder().decode(kvs[0].value);
}

networkTest(
  "an isolated leader is replaced, and serves current data after the network heals",
  async () => {
    const cluster = await startNetworkCluster(3);
    onTestFinished(() => cluster.close());
    const { members, network } = cluster;
    const first = await cluster.leader();
    await put(first, "fruit", "pear");

    await network.isolate(first.id);
    const others = members.filter(({ id }) => id !== first.id);
    await retryOn(NOT_SERVING, "a write without the first leader", () =>
      put(others[0]!, "fruit", "plum"),
    );
    expect(await get(others[1]!, "fruit")).toBe("plum");
    // Clients can still reach the old leader, but without a quorum it must not serve a linearizable
    // read.
    await expect(get(first, "fruit")).rejects.toThrow(/./);

    await network.heal();
    expect(
      await retryOn(NOT_SERVING, "a response from the first leader", () => get(first, "fruit")),
    ).toBe("plum");
  },
);

networkTest("the network calls its change listener after each change of connectivity", async () => {
  const reachable: boolean[] = [];
  const network = await openNetwork(2, undefined, () => void reachable.push(network.reaches(1, 2)));
  onTestFinished(() => network.close());
  await network.cutOneWay([2], [1]);
  await network.isolate(1);
  await network.rejoin();
  expect(reachable).toEqual([true, false, true]);
});
