/** Tests when a write that was forwarded as a gRPC call is retried. */
import { constants, createServer, type ServerHttp2Stream } from "node:http2";
import { Metadata } from "@grpc/grpc-js";
import { bytesOf } from "@raftarium/kv";
import { KV } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { FORWARDED_HEADER } from "@raftarium/protocol/headers";
import { OUTCOME_HEADER } from "@raftarium/protocol/refusal";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { expect, onTestFinished, test, vi } from "vitest";
import { rejectionOf, serveScriptedNode } from "../testing/scripted-node.ts";

test("a follower retries a forwarded write if the leader refuses the HTTP/2 stream", async () => {
  await using follower = await serveScriptedNode(1);
  const refused = vi.fn();
  const refusingLeader = createServer().on("stream", (stream: ServerHttp2Stream) => {
    refused();
    stream.on("error", () => undefined).close(constants.NGHTTP2_REFUSED_STREAM);
    follower.leaderId = 1;
  });
  onTestFinished(() => void refusingLeader.close());
  follower.leaderId = 2;
  follower.addresses[2] = `127.0.0.1:${await listenOnLoopback(refusingLeader)}`;
  expect(await callUnary(follower.client, KV.method.put, { key: bytesOf("fruit") })).toMatchObject({
    header: { memberId: 1n, revision: 2n },
  });
  expect(refused).toHaveBeenCalledOnce();
});

test("a follower retries a rejected write on a new connection", async () => {
  await using follower = await serveScriptedNode(1);
  const sessions: unknown[] = [];
  const removed = createServer().on("stream", (stream: ServerHttp2Stream) => {
    if (sessions.push(stream.session) === 2) follower.leaderId = 1;
    const headers = { "content-type": "application/grpc", "grpc-status": "14" };
    stream.respond({ ...headers, [OUTCOME_HEADER]: "failed" }, { endStream: true });
  });
  onTestFinished(() => void removed.close());
  follower.leaderId = 2;
  follower.addresses[2] = `127.0.0.1:${await listenOnLoopback(removed)}`;
  await callUnary(follower.client, KV.method.put, { key: bytesOf("fruit") });
  expect(new Set(sessions).size).toBe(2);
});

test("a follower that cannot connect to its leader names the address in its advice", async () => {
  await using follower = await serveScriptedNode(1, { requestTimeoutMs: () => 200 });
  follower.leaderId = 2;
  // A malformed address fails at once, and must not make the header invalid.
  follower.addresses[2] = "nö host:1";
  const put = callUnary(follower.client, KV.method.put, { key: bytesOf("fruit") });
  expect(await rejectionOf(put)).toMatch(
    /^UNAVAILABLE, failed: etcdserver: no leader; .* its leader, node 2, at n\? host:1;/,
  );
});

const failWith = (text: string) => (stream: ServerHttp2Stream) =>
  stream.respond(
    { "content-type": "application/grpc", "grpc-status": "14", "grpc-message": encodeURI(text) },
    { endStream: true },
  );

test.each<[string, (stream: ServerHttp2Stream) => void]>([
  ["an error with grpc-js's text for a refused stream", failWith("Stream refused by server")],
  ["an error with grpc-js's text for no connection", failWith("No connection established")],
  ["a reset that is not a refusal", (stream) => stream.close(constants.NGHTTP2_CANCEL)],
  ["a closed connection", (stream) => stream.session?.destroy()],
  [
    "a GOAWAY with the code of a refusal",
    (stream) => stream.session?.goaway(constants.NGHTTP2_REFUSED_STREAM),
  ],
])("a forwarded write is not sent again after %s", async (_, fail) => {
  await using follower = await serveScriptedNode(1);
  const leader = createServer().on("stream", (stream: ServerHttp2Stream) => {
    // Make the follower the leader, so that a wrongful retry would succeed locally.
    follower.leaderId = 1;
    fail(stream.on("error", () => undefined));
  });
  onTestFinished(() => void leader.close());
  follower.leaderId = 2;
  follower.addresses[2] = `127.0.0.1:${await listenOnLoopback(leader)}`;
  const put = callUnary(follower.client, KV.method.put, { key: bytesOf("fruit") });
  expect(await rejectionOf(put)).toMatch(/^UNAVAILABLE, unknown/);
  expect(follower.machine.stats().revision).toBe(1);
});

test("a write that is forwarded to the leader of another cluster has no effect there", async () => {
  await using follower = await serveScriptedNode(1);
  await using foreign = await serveScriptedNode(2);
  foreign.leaderId = 2;
  follower.leaderId = 2;
  follower.addresses[2] = foreign.address;
  follower.api.senderTo = () => ({ directoryId: 101, clusterId: 1, targetDirectoryId: 102 });
  foreign.api.senderTo = () => {
    follower.leaderId = 1;
    return { directoryId: 999, clusterId: 7, targetDirectoryId: 0 };
  };
  await callUnary(follower.client, KV.method.put, { key: bytesOf("fruit") });
  expect([follower, foreign].map(({ machine }) => machine.stats().revision)).toEqual([2, 1]);
});

test("a request with an invalid forwarded-by header is treated as a direct client request", async () => {
  await using node = await serveScriptedNode(1);
  for (const source of ["x", "-1", "1.5", ""]) {
    const metadata = new Metadata();
    metadata.set(FORWARDED_HEADER, source);
    const response = callUnary(node.client, KV.method.range, { key: bytesOf("a") }, { metadata });
    expect(await response).toMatchObject({ header: { memberId: 1n } });
  }
});

test("a write waits for the next leader if the known leader was removed from the cluster", async () => {
  await using follower = await serveScriptedNode(1);
  follower.leaderId = 4;
  // If the member with the highest id is removed, it remains in the configuration with an empty
  // address.
  const left = vi.fn(() => {
    follower.leaderId = 1;
    return "";
  });
  Object.defineProperty(follower.addresses, 4, { get: left, enumerable: true });
  expect(await callUnary(follower.client, KV.method.put, { key: bytesOf("fruit") })).toMatchObject({
    header: { memberId: 1n, revision: 2n },
  });
  expect(left).toHaveBeenCalled();
});
