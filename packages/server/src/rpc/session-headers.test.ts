/** Tests deduplication by session over gRPC, with a scripted node. */
import { Metadata, status as Status, type ServiceError } from "@grpc/grpc-js";
import { bytesOf } from "@raftarium/kv";
import { Cluster, KV } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { SessionService } from "@raftarium/protocol/machine";
import { describe, expect, test } from "vitest";
import { ERROR_MESSAGES } from "@raftarium/services";
import { rejectionOf, servePair, serveScriptedNode } from "../testing/scripted-node.ts";
import type { ServedNode } from "../testing/scripted-node.ts";

const key = bytesOf("fruit");

async function open(node: ServedNode): Promise<bigint> {
  return (await callUnary(node.client, SessionService.method.openSession, {})).session;
}

function inSession(headers: Readonly<Record<string, string>>): { readonly metadata: Metadata } {
  const metadata = new Metadata();
  for (const [name, value] of Object.entries(headers)) metadata.set(name, value);
  return { metadata };
}

function put(node: ServedNode, session: bigint, sequence: number, answered = 0) {
  const headers = {
    "raftarium-session": `${session}`,
    "raftarium-sequence": `${sequence}`,
    "raftarium-answered": `${answered}`,
  };
  const request = { key, value: bytesOf(`${sequence}`), prevKv: true };
  return callUnary(node.client, KV.method.put, request, inSession(headers));
}

describe("writes in a session", () => {
  test("a retried write in a session returns the original response", async () => {
    await using node = await serveScriptedNode(1);
    const session = await open(node);
    const first = await put(node, session, 1);
    const second = await put(node, session, 2);
    expect(second.prevKv).toMatchObject({ value: bytesOf("1"), version: 1n });
    expect(await put(node, session, 2)).toEqual(second);
    expect(await put(node, session, 1)).toEqual(first);
    const { kvs } = await callUnary(node.client, KV.method.range, { key });
    expect(kvs).toMatchObject([{ value: bytesOf("2"), version: 2n }]);
  });

  test("a write forwarded by a follower is deduplicated at the leader", async () => {
    await using nodes = await servePair();
    const { follower, leader } = nodes;
    const session = await open(follower);
    await put(follower, session, 1);
    await put(leader, session, 1);
    const { kvs } = await callUnary(leader.client, KV.method.range, { key });
    expect(kvs).toMatchObject([{ version: 1n }]);
  });

  test("a write in a closed session has an unknown outcome", async () => {
    await using node = await serveScriptedNode(1);
    const session = await open(node);
    await put(node, session, 1);
    await callUnary(node.client, SessionService.method.closeSession, { session });
    const refused = `FAILED_PRECONDITION, unknown: ${ERROR_MESSAGES.sessionExpired}`;
    expect(await rejectionOf(put(node, session, 1))).toBe(refused);
    expect(await rejectionOf(put(node, 999n, 1))).toBe(refused);
  });

  test("a follower relays the session-not-open reason to the client", async () => {
    await using nodes = await servePair();
    const error = await put(nodes.follower, 999n, 1).catch(
      (reason: unknown) => reason as ServiceError,
    );
    expect(error).toMatchObject({ code: Status.FAILED_PRECONDITION });
    expect((error as ServiceError).metadata.get("raftarium-reason")).toEqual(["session-not-open"]);
  });

  test("a write whose response the client has acknowledged cannot be retried", async () => {
    await using node = await serveScriptedNode(1);
    const session = await open(node);
    await put(node, session, 1);
    await put(node, session, 2, 1);
    expect(await rejectionOf(put(node, session, 1))).toBe(
      `ALREADY_EXISTS, unknown: ${ERROR_MESSAGES.answerForgotten}`,
    );
  });

  test("reusing a sequence number for another kind of write is rejected, and the session stays usable", async () => {
    await using node = await serveScriptedNode(1);
    const session = await open(node);
    await put(node, session, 1);
    const headers = { "raftarium-session": `${session}`, "raftarium-sequence": "1" };
    const deletion = callUnary(node.client, KV.method.deleteRange, { key }, inSession(headers));
    expect(await rejectionOf(deletion)).toMatch(/^INVALID_ARGUMENT, .*number/);
    await put(node, session, 2);
  });

  test("a write with an invalid session header is rejected with the header's name", async () => {
    await using node = await serveScriptedNode(1);
    const session = { "raftarium-session": "1" };
    const cases: [headers: Record<string, string>, text: string][] = [
      [session, "raftarium-sequence: expected a whole number from 1 up, got nothing"],
      [
        { "raftarium-session": "one", "raftarium-sequence": "1" },
        "raftarium-session: expected a whole number from 1 up, got one",
      ],
      [
        { ...session, "raftarium-sequence": "1", "raftarium-answered": "-1" },
        "raftarium-answered: expected a whole number from 0 up, got -1",
      ],
    ];
    for (const [headers, text] of cases) {
      const call = callUnary(node.client, KV.method.put, { key }, inSession(headers));
      expect(await rejectionOf(call)).toBe(`INVALID_ARGUMENT, failed: ${text}`);
    }
    expect(node.proposalCount).toBe(0);
  });

  test("session headers are rejected on a method that cannot be deduplicated", async () => {
    await using node = await serveScriptedNode(1);
    const headers = inSession({ "raftarium-session": "1", "raftarium-sequence": "1" });
    const call = callUnary(node.client, Cluster.method.memberRemove, { ID: 3n }, headers);
    expect(await rejectionOf(call)).toBe(
      "INVALID_ARGUMENT, failed: MemberRemove: expected no session, got 1",
    );
  });
});
