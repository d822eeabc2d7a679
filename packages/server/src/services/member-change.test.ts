/**
 * Tests that a delayed membership change is planned and validated against the current membership.
 */
import type { ConfigurationChange } from "@raftarium/node";
import { Cluster } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { MembershipService } from "@raftarium/protocol/machine";
import { describe, expect, test } from "vitest";
import { rejectionOf, serveScriptedNode } from "../testing/scripted-node.ts";
import type { ScriptedNode, ServedNode } from "../testing/scripted-node.ts";

const request = { peerURLs: ["http://127.0.0.1:9"] };
const add = (node: ServedNode) => callUnary(node.client, Cluster.method.memberAdd, request);
const remove = (node: ServedNode, ID: bigint) =>
  callUnary(node.client, Cluster.method.memberRemove, { ID });

/**
 * Starts a test server whose node leads voters 1 to 3. It rejects the first membership change
 * because of a leadership transfer, and records later changes.
 */
async function transferringLeader(meanwhile: (node: ScriptedNode) => void) {
  const node = await serveScriptedNode(1);
  Object.assign(node.addresses, { 1: "a:1", 2: "b:1", 3: "c:1" });
  const changes: ConfigurationChange[] = [];
  const { api } = node;
  const later = api.changeConfiguration.bind(api);
  node.onChange = (change) => changes.push(change);
  api.changeConfiguration = (_change, done) => {
    api.changeConfiguration = later;
    meanwhile(node);
    done({ kind: "refused", reason: "transferring", leaderId: 1 });
  };
  return { node, changes };
}

describe("a membership change that had to wait", () => {
  test("a delayed MemberAdd does not restore a member that was removed meanwhile", async () => {
    const { node, changes } = await transferringLeader((now) => {
      now.voters = [1, 2];
    });
    await using _end = node;
    await add(node);
    expect(changes).toMatchObject([{ voters: [1, 2, 4] }]);
  });

  test("a delayed MemberAdd does not reuse an id that was assigned meanwhile", async () => {
    const { node, changes } = await transferringLeader((now) => {
      now.voters = [1, 2, 3, 4];
      now.addresses[4] = "d:1";
    });
    await using _end = node;
    expect((await add(node)).member?.ID).toBe(5n);
    expect(changes).toMatchObject([
      { voters: [1, 2, 3, 4, 5], addresses: { 4: "d:1", 5: "127.0.0.1:9" } },
    ]);
  });

  test("a delayed MemberAdd is rejected if too few voters are still running", async () => {
    const { node, changes } = await transferringLeader((now) => {
      now.active = [1, 2];
    });
    await using _end = node;
    expect(await rejectionOf(add(node))).toContain("the leader would reach 2 of the 4 voters");
    expect(changes).toEqual([]);
  });

  test("a delayed MemberRemove fails if the member was removed meanwhile", async () => {
    const { node, changes } = await transferringLeader((now) => {
      now.voters = [1, 2];
    });
    await using _end = node;
    expect(await rejectionOf(remove(node, 3n))).toContain("etcdserver: member not found");
    expect(changes).toEqual([]);
  });
});

test("a membership change waits for voters to respond after the request arrived", async () => {
  await using node = await serveScriptedNode(1);
  const changes: ConfigurationChange[] = [];
  node.onChange = (change) => changes.push(change);
  node.hung = [3];
  const refusal = rejectionOf(add(node));
  await expect.poll(() => node.ticks).toBeGreaterThan(4);
  expect(changes).toEqual([]);
  node.active = [1, 2];
  expect(await refusal).toContain("the leader would reach 2 of the 4 voters");
  // Two of the three voters suffice, even if the third hangs.
  await remove(node, 3n);
  node.active = [1, 2, 3];
  node.hung = [];
  await add(node);
  expect(changes).toMatchObject([{ kind: "remove" }, { voters: [1, 2, 3, 4] }]);
});

test("a membership change that has timed out is not proposed later", async () => {
  await using node = await serveScriptedNode(1, { requestTimeoutMs: () => 50 });
  const changes: ConfigurationChange[] = [];
  node.onChange = (change) => changes.push(change);
  node.hung = [2, 3]; // The hung nodes still count as active, so the change keeps waiting for them.
  await rejectionOf(add(node));
  node.hung = [];
  await remove(node, 3n);
  expect(changes).toEqual([{ kind: "remove", nodeId: 3 }]);
});

test("SetVoters succeeds as a no-op if the voters are unchanged", async () => {
  await using node = await serveScriptedNode(1);
  const set = (...nodeIds: bigint[]) =>
    callUnary(node.client, MembershipService.method.setVoters, { nodeIds });
  await set(3n, 1n, 2n);
  expect(await rejectionOf(set(1n, 2n))).toContain("cannot change the membership");
});
