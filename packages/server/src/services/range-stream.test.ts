/** Tests KV.RangeStream on a scripted node. */
import { once } from "node:events";
import { bytesOf, encodeCommand, textOf } from "@raftarium/kv";
import {
  KV,
  RangeRequest_SortTarget as Target,
  type RangeResponse,
  type RangeStreamResponse,
} from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { callServerStream } from "@raftarium/grpc/testing/streams";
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

test("RangeStream sends large values in chunks that fit gRPC's default message limit", async () => {
  await using node = await serveScriptedNode(1);
  const keys = Array.from({ length: 12 }, (_, index) => `key ${10 + index}`);
  const value = Buffer.alloc(2 ** 20);
  for (const key of keys)
    node.machine.apply(encodeCommand({ kind: "put", key: bytesOf(key), value }), 1);
  const request = { key: bytesOf("key"), rangeEnd: bytesOf("kez") };
  const chunks: string[][] = [];
  for await (const chunk of callServerStream(node.client, KV.method.rangeStream, request))
    chunks.push((chunk as RangeStreamResponse).rangeResponse!.kvs.map(({ key }) => textOf(key)));
  expect(chunks.flat()).toEqual(keys);
  expect(Math.max(...chunks.map(({ length }) => length))).toBeLessThan(4);
});

test("with a sort target and no order, the chunks add up to the sorted Range response", async () => {
  await using node = await serveScriptedNode(1);
  const { client } = node;
  for (let index = 0; index < 150; index += 1) {
    const [key, value] = [
      bytesOf(`key ${1000 + ((index * 7) % 150)}`),
      Buffer.alloc(10_000, -index),
    ];
    node.machine.apply(encodeCommand({ kind: "put", key, value }), 1);
  }
  const all = { key: bytesOf("key"), rangeEnd: bytesOf("kez") };
  for (const [request, chunkCount] of [
    [{ ...all, sortTarget: Target.VALUE }, 2],
    [{ ...all, sortTarget: Target.MOD, limit: 120n }, 2],
    [{ ...all, sortTarget: Target.CREATE, keysOnly: true }, 1],
    [{ ...all, sortTarget: Target.VERSION, countOnly: true }, 1],
    [{ key: bytesOf("key 1000"), sortTarget: Target.VALUE }, 1],
  ] as const) {
    const chunks: RangeResponse[] = [];
    for await (const chunk of callServerStream(client, KV.method.rangeStream, request)) {
      chunks.push((chunk as RangeStreamResponse).rangeResponse!);
    }
    const merged = { ...chunks.at(-1)!, kvs: chunks.flatMap(({ kvs }) => kvs) };
    const expected = await callUnary(client, KV.method.range, request);
    expect(summaryOf(merged)).toEqual(summaryOf(expected));
    expect(chunks).toHaveLength(chunkCount);
  }
});

function summaryOf({ kvs, ...rest }: RangeResponse): object {
  return { ...rest, kvs: kvs.map(({ key, value }) => [textOf(key), value.length, value[0]]) };
}

test("a sorted RangeStream counts as an unread response until it is closed", async () => {
  const backpressureLimits = {
    unsentBytesPerClientMax: 2 ** 20,
    unsentBytesMax: 2 ** 26,
    inflightRequestBytesMax: 2 ** 20,
  };
  await using node = await serveScriptedNode(1, { backpressureLimits });
  const { client } = node;
  const value = Buffer.alloc(2 ** 20);
  for (let index = 0; index < 24; index += 1) {
    node.machine.apply(encodeCommand({ kind: "put", key: bytesOf(`key ${index}`), value }), 1);
  }
  const request = { key: bytesOf("key"), rangeEnd: bytesOf("kez"), sortTarget: Target.MOD };
  const unread = callServerStream(client, KV.method.rangeStream, request).on("error", () => {});
  await once(unread, "readable");
  const get = (timeoutMs: number) =>
    callUnary(client, KV.method.range, { key: bytesOf("a") }, { deadline: Date.now() + timeoutMs });
  await expect(get(200)).rejects.toThrow(/RESOURCE_EXHAUSTED|DEADLINE_EXCEEDED/);
  unread.cancel();
  expect((await get(10_000)).count).toBe(0n);
});

test("RangeStream rejects custom sort orders and revision filters with etcd's errors", async () => {
  await using node = await serveScriptedNode(1);
  const send = async (request: object): Promise<void> => {
    const call = callServerStream(node.client, KV.method.rangeStream, request);
    for await (const _ of call);
  };
  const key = bytesOf("a");
  const refusals = [
    { key, sortOrder: 2 },
    { key, maxModRevision: 3n },
    { key, sortOrder: 9 },
    {},
  ].map((request) => rejectionOf(send(request)));
  expect(await Promise.all(refusals)).toEqual([
    "UNIMPLEMENTED, failed: RangeStream does not support custom sort orders",
    "UNIMPLEMENTED, failed: RangeStream does not support revision filters",
    "INVALID_ARGUMENT, failed: etcdserver: invalid sort option",
    "INVALID_ARGUMENT, failed: etcdserver: key is not provided",
  ]);
});
