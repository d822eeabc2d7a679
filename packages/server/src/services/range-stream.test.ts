/** Tests KV.RangeStream on a scripted node. */
import { bytesOf } from "@raftarium/kv";
import { KV, type RangeResponse, type RangeStreamResponse } from "@raftarium/protocol/etcd";
import { callServerStream, callUnary } from "@raftarium/grpc";
import { expect, test } from "vitest";
import { rejectionOf, serveScriptedNode } from "../testing/scripted-node.ts";

test("the chunks of RangeStream add up to the Range response, despite concurrent writes", async () => {
  await using node = await serveScriptedNode(1);
  const { client } = node;
  const put = (index: number, value: Uint8Array) =>
    callUnary(client, KV.method.put, { key: bytesOf(`key ${1000 + index}`), value });
  await Promise.all(Array.from({ length: 200 }, (_, index) => put(index, Buffer.alloc(500, 1))));
  const all = { key: bytesOf("key"), rangeEnd: bytesOf("kez") };
  for (const [limit, revision] of [
    [0n, 0n],
    [1n, 0n],
    [150n, 0n],
    [0n, -1n],
  ] as const) {
    const request = { ...all, limit, revision };
    const whole = await callUnary(client, KV.method.range, request);
    const kvs: RangeResponse["kvs"] = [];
    let last: RangeResponse | undefined;
    let parts = 0;
    for await (const part of callServerStream(client, KV.method.rangeStream, request)) {
      last = (part as RangeStreamResponse).rangeResponse!;
      kvs.push(...last.kvs);
      parts += 1;
      await put(199, bytesOf(`after part ${parts} of ${limit} at ${revision}`));
    }
    expect({ ...last, kvs }).toEqual(whole);
    expect(parts > 1).toBe(limit !== 1n);
  }
});

test("RangeStream rejects custom sort orders and revision filters with etcd's errors", async () => {
  await using node = await serveScriptedNode(1);
  const send = async (request: object): Promise<void> => {
    const call = callServerStream(node.client, KV.method.rangeStream, request);
    for await (const _ of call);
  };
  const key = bytesOf("a");
  const refusals = [{ key, sortOrder: 2 }, { key, maxModRevision: 3n }, {}].map((request) =>
    rejectionOf(send(request)),
  );
  expect(await Promise.all(refusals)).toEqual([
    "UNIMPLEMENTED, failed: RangeStream does not support custom sort orders",
    "UNIMPLEMENTED, failed: RangeStream does not support revision filters",
    "INVALID_ARGUMENT, failed: etcdserver: key is not provided",
  ]);
});
