/** A change of the members that had to wait is made of those of the moment, and checked anew. */
import type { ConfigurationChange } from "@raftarium/node";
import { Cluster } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { MembershipService } from "@raftarium/protocol/machine";
import { describe, expect, test } from "vitest";
import { refusalOf, serveScriptedNode } from "../testing/scripted-node.ts";
import type { ScriptedNode, ServedNode } from "../testing/scripted-node.ts";

const request = { peerURLs: ["http://127.0.0.1:9"] };
const add = (node: ServedNode) => callUnary(node.client, Cluster.method.memberAdd, request);
const remove = (node: ServedNode, ID: bigint) =>
  callUnary(node.client, Cluster.method.memberRemove, { ID });

/** Leads voters 1 to 3, and is handing over at first; what is proposed after that is in `made`. */
async function handingOver(meanwhile: (node: ScriptedNode) => void) {
  const node = await serveScriptedNode(1);
  Object.assign(node.addresses, { 1: "a:1", 2: "b:1", 3: "c:1" });
  const made: ConfigurationChange[] = [];
  const { api } = node;
  const later = api.changeConfiguration.bind(api);
  node.onChange = (change) => made.push(change);
  api.changeConfiguration = (_change, done) => {
    api.changeConfiguration = later;
    meanwhile(node);
    done({ kind: "refused", reason: "transferring", leaderId: 1 });
  };
  return { node, made };
}

describe("while it waited", () => {
  test("who was removed stays removed", async () => {
    const { node, made } = await handingOver((now) => {
      now.voters = [1, 2];
    });
    await using _end = node;
    await add(node);
    expect(made).toMatchObject([{ voters: [1, 2, 4] }]);
  });

  test("who was added keeps its id for itself", async () => {
    const { node, made } = await handingOver((now) => {
      now.voters = [1, 2, 3, 4];
      now.addresses[4] = "d:1";
    });
    await using _end = node;
    expect((await add(node)).member?.ID).toBe(5n);
    expect(made).toMatchObject([
      { voters: [1, 2, 3, 4, 5], addresses: { 4: "d:1", 5: "127.0.0.1:9" } },
    ]);
  });

  test("too few may run by now", async () => {
    const { node, made } = await handingOver((now) => {
      now.active = [1, 2];
    });
    await using _end = node;
    expect(await refusalOf(add(node))).toContain("2 of the 4 voters would run");
    expect(made).toEqual([]);
  });

  test("another may have removed whom it is about", async () => {
    const { node, made } = await handingOver((now) => {
      now.voters = [1, 2];
    });
    await using _end = node;
    expect(await refusalOf(remove(node, 3n))).toContain("etcdserver: member not found");
    expect(made).toEqual([]);
  });
});

test("who was heard just before the request is not known to run: its next answer is awaited", async () => {
  await using node = await serveScriptedNode(1);
  const made: ConfigurationChange[] = [];
  node.onChange = (change) => made.push(change);
  node.hung = [3];
  const refusal = refusalOf(add(node));
  await expect.poll(() => node.ticks).toBeGreaterThan(4);
  expect(made).toEqual([]);
  node.active = [1, 2];
  expect(await refusal).toContain("2 of the 4 voters would run");
  // Two of three are enough, whatever the third does.
  await remove(node, 3n);
  node.active = [1, 2, 3];
  node.hung = [];
  await add(node);
  expect(made).toMatchObject([{ kind: "remove" }, { voters: [1, 2, 3, 4] }]);
});

test("a change that nobody waits for any more is not made later", async () => {
  await using node = await serveScriptedNode(1, { requestTimeoutMs: () => 50 });
  const made: ConfigurationChange[] = [];
  node.onChange = (change) => made.push(change);
  node.hung = [2, 3]; // And time stands still: they never count as silent.
  await refusalOf(add(node));
  node.hung = [];
  await remove(node, 3n);
  expect(made).toEqual([{ kind: "remove", nodeId: 3 }]);
});

test("voters who vote already are no mistake, though the core has nothing to change", async () => {
  await using node = await serveScriptedNode(1);
  const set = (...nodeIds: bigint[]) =>
    callUnary(node.client, MembershipService.method.setVoters, { nodeIds });
  await set(3n, 1n, 2n);
  expect(await refusalOf(set(1n, 2n))).toContain("cannot change the membership");
});
