/**
 * Nodes on hosts of their own, whose packets vanish: connections don't break, nobody gets an error. Not
 * deterministic, as all that runs for real.
 */
import { KV } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { expect, onTestFinished } from "vitest";
import type { Member } from "../processes/cluster.ts";
import { eventually } from "../processes/spawn.ts";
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

networkTest("a leader that nobody hears is replaced, and comes back when it is heard", async () => {
  const cluster = await startNetworkCluster(3);
  onTestFinished(() => cluster.close());
  const { members, network } = cluster;
  const first = await cluster.leader();
  await put(first, "fruit", "pear");

  await network.isolate(first.id);
  const others = members.filter(({ id }) => id !== first.id);
  await eventually("a write without the first leader", () => put(others[0]!, "fruit", "plum"));
  expect(await get(others[1]!, "fruit")).toBe("plum");
  // It is alive and can be asked, but knows that it may know too little.
  await expect(get(first, "fruit")).rejects.toThrow(/./);

  await network.heal();
  expect(await eventually("an answer of the first leader", () => get(first, "fruit"))).toBe("plum");
});

networkTest("each change of what arrives is reported, when it is made", async () => {
  const answers: boolean[] = [];
  const network = await openNetwork(2, undefined, () => void answers.push(network.reaches(1, 2)));
  onTestFinished(() => network.close());
  await network.cutOneWay([2], [1]);
  await network.isolate(1);
  await network.rejoin();
  expect(answers).toEqual([true, false, true]);
});
