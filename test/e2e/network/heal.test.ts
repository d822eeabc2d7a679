/** Tests that recovery from a long network partition does not depend on TCP's retransmissions. */
import { execFileSync } from "node:child_process";
import { KV } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { expect, onTestFinished } from "vitest";
import type { Member } from "../processes/cluster.ts";
import { eventually, retryOn, NOT_SERVING } from "../processes/spawn.ts";
import { startNetworkCluster } from "./cluster.ts";
import { namespaceOf } from "./namespace.ts";
import { networkTest } from "./network-test.ts";

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const shortDeadline = (): { deadline: number } => ({ deadline: Date.now() + 2000 });

const put = ({ client }: Member, value: string) =>
  callUnary(client, KV.method.put, { key: bytes("key"), value: bytes(value) }, shortDeadline());

/** Reads the key from the node's local state, without contacting the leader. */
async function localValue({ client }: Member): Promise<string | undefined> {
  const request = { key: bytes("key"), serializable: true };
  const { kvs } = await callUnary(client, KV.method.range, request, shortDeadline());
  return kvs[0] === undefined ? undefined : new TextDecoder().decode(kvs[0].value);
}

type SocketState = "established" | "syn-sent";

/** Returns the local addresses of the sockets with which one node dials another. */
function socketsOf(from: Member, to: Member, state: SocketState): string[] {
  const filter = ["--no-header", "--tcp", "--numeric", "state", state, "dst", to.address];
  const [program, ...args] = namespaceOf(from.process!.pid).inside("ss", filter);
  return execFileSync(program, args, { encoding: "utf8" }).match(/\S+(?=\s+\S+\s*$)/gm) ?? [];
}

/**
 * Waits until a node redials an unresponsive peer, and then until it replaces that connection
 * attempt with a new one. A node that relied on the kernel's retransmissions instead would recover
 * late, because of their exponential backoff.
 */
async function expectRedialing(from: Member, to: Member): Promise<void> {
  const link = `from node ${from.id} to node ${to.id}`;
  const attempts = () => socketsOf(from, to, "syn-sent");
  const first = await eventually(`a connection attempt ${link}`, () => attempts().at(0));
  await eventually(`another attempt ${link} in place of the first`, () => {
    const now = attempts();
    return now.length > 0 && !now.includes(first);
  });
}

networkTest("nodes keep dialing each other during a partition, and recover after it", async () => {
  const cluster = await startNetworkCluster(3);
  onTestFinished(() => cluster.close());
  const { members, network } = cluster;
  for (const role of ["follower", "leader"]) {
    const leader = await cluster.leader();
    const follower = members.find((member) => member !== leader)!;
    const [victim, other] = role === "leader" ? [leader, follower] : [follower, leader];
    await eventually("connections in both directions", () =>
      [socketsOf(victim, other, "established"), socketsOf(other, victim, "established")].every(
        ({ length }) => length > 0,
      ),
    );
    await network.isolate(victim.id);
    await expectRedialing(victim, other);
    await expectRedialing(other, victim);
    const value = `without the ${role}`;
    await retryOn(NOT_SERVING, "a write without the isolated node", () => put(other, value));
    const output = (): string => victim.process?.output() ?? "";
    await expect
      .poll(output)
      .toMatch(/no leader for \d+ s: can reach 1 of 3 voters \(itself\); 2 are needed; node/);
    await expect.poll(output).toMatch(/cannot reach a peer/);

    await network.heal();
    await expect.poll(() => localValue(victim)).toBe(value);
    await retryOn(NOT_SERVING, "a write through the formerly isolated node", () =>
      put(victim, value),
    );
  }
  for (const { id, process: node } of members) {
    expect(node?.child.exitCode, `node ${id}: ${node?.output()}`).toBeNull();
  }
});
