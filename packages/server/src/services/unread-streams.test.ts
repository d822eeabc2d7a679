/** Tests that each stream of the client API stops producing while its client does not read. */
import { connect, type ClientHttp2Session } from "node:http2";
import {
  create,
  fromBinary,
  toBinary,
  type DescMethod,
  type MessageInitShape,
  type MessageShape,
} from "@bufbuild/protobuf";
import { callUnary } from "@raftarium/grpc";
import { bytesOf, encodePut, textOf } from "@raftarium/kv";
import { Election } from "@raftarium/protocol/election";
import { KV, Lease, Maintenance, Watch } from "@raftarium/protocol/etcd";
import { Status } from "@raftarium/protocol/rpc";
import { NODE_LOOP } from "@raftarium/system/event-loop";
import { expect, onTestFinished, test, vi } from "vitest";
import { serveScriptedNode, type ServedNode } from "../testing/scripted-node.ts";

const MIB = 2 ** 20;
const PREFIX_BYTES = 5;
const key = bytesOf("key");

/** The node stops after the test's connections have closed, because it waits for a stalled one. */
async function serve(): Promise<ServedNode> {
  const node = await serveScriptedNode(1);
  onTestFinished(() => node[Symbol.asyncDispose]());
  return node;
}

/** Connects with a flow-control window of 0, so that no buffer of the client or the kernel takes a response. */
function connectUnread({ address }: ServedNode): ClientHttp2Session {
  const session = connect(`http://${address}`, { settings: { initialWindowSize: 0 } });
  onTestFinished(() => void session.destroy());
  return session.on("error", () => {});
}

function openUnread<Method extends DescMethod>(
  session: ClientHttp2Session,
  method: Method,
  requests: readonly MessageInitShape<Method["input"]>[],
) {
  const path = `/${method.parent.typeName}/${method.name}`;
  const stream = session.request({
    ":method": "POST",
    ":path": path,
    "content-type": "application/grpc",
  });
  stream.on("error", () => {});
  const frames = requests.flatMap((request) => {
    const message = toBinary(method.input, create(method.input, request as never));
    const prefix = Buffer.alloc(PREFIX_BYTES);
    prefix.writeUInt32BE(message.length, 1);
    return [prefix, message];
  });
  stream.end(Buffer.concat(frames));
  const started = new Promise((resolve) => stream.once("response", resolve));
  const responses: MessageShape<Method["output"]>[] = [];
  const call = {
    responses,
    status: null as number | null,
    /** Gives the node enough turns of its event loop to produce everything, if it does not wait. */
    async stall(): Promise<void> {
      await started;
      for (let turn = 0; turn < 40; turn += 1)
        await new Promise((resolve) => session.ping(resolve));
    },
    read: () => session.settings({ initialWindowSize: MIB }),
  };
  let rest = Buffer.alloc(0);
  stream.on("trailers", (trailers) => (call.status = Number(trailers["grpc-status"])));
  stream.on("data", (bytes: Buffer) => {
    for (rest = Buffer.concat([rest, bytes]); rest.length >= PREFIX_BYTES;) {
      const end = PREFIX_BYTES + rest.readUInt32BE(1);
      if (rest.length < end) return;
      responses.push(fromBinary(method.output, rest.subarray(PREFIX_BYTES, end)) as never);
      rest = rest.subarray(end);
    }
  });
  return call;
}

/** Stores values of 1 MiB, and returns a function that deletes them and compacts the history. */
function fill({ machine, client }: ServedNode, count: number): () => Promise<unknown> {
  for (let at = 0; at < count; at += 1)
    machine.apply(encodePut(bytesOf(`key ${at}`), new Uint8Array(MIB)), 1);
  return async () => {
    await callUnary(client, KV.method.deleteRange, { key, rangeEnd: bytesOf("kez") });
    return callUnary(client, KV.method.compact, { revision: BigInt(count + 2) });
  };
}

test("a range stream reads its next chunk only after the client has read the last", async () => {
  const node = await serve();
  const compact = fill(node, 4);
  const call = openUnread(connectUnread(node), KV.method.rangeStream, [
    { key, rangeEnd: bytesOf("kez") },
  ]);
  await call.stall();
  await compact();
  call.read();
  await expect.poll(() => call.status).toBe(Status.OUT_OF_RANGE);
  expect(call.responses).toHaveLength(1);
});

test("a snapshot stream waits for its client, and releases the snapshot after a minute", async () => {
  const node = await serve();
  using after = vi.spyOn(NODE_LOOP, "after");
  const compact = fill(node, 6);
  const call = openUnread(connectUnread(node), Maintenance.method.snapshot, [{}]);
  await call.stall();
  await compact();
  // Each chunk starts this timeout again.
  const timeouts = after.mock.calls.filter(([delayMs]) => delayMs === 60_000);
  expect(timeouts).toHaveLength(1);
  expect(node.machine.snapshotBytes()).toBeGreaterThan(6 * MIB);
  timeouts[0]![1]();
  await expect.poll(() => node.machine.snapshotBytes()).toBeLessThan(MIB);
  call.read();
  await expect.poll(() => call.status).toBe(Status.DEADLINE_EXCEEDED);
});

test.each([
  ["keep-alive", Lease.method.leaseKeepAlive, { ID: 7n }],
  ["watch", Watch.method.watch, { requestUnion: { case: "createRequest", value: { key } } }],
] as const)(
  "a %s stream takes its last requests only after the client has read",
  async (_, method, request) => {
    const node = await serve();
    const count = 600;
    const call = openUnread(
      connectUnread(node),
      method,
      Array.from({ length: count }, () => request),
    );
    await call.stall();
    await callUnary(node.client, KV.method.put, { key: bytesOf("other") });
    call.read();
    await expect.poll(() => call.responses.length).toBe(count);
    expect([0, -1].map((at) => call.responses.at(at)!.header!.revision)).toEqual([1n, 2n]);
  },
);

test.each([
  [
    "watches",
    Watch.method.watch,
    {
      requestUnion: {
        case: "createRequest",
        value: { key, rangeEnd: bytesOf("kez"), startRevision: 1n },
      },
    },
  ],
  ["election observers", Election.method.observe, { name: key }],
] as const)(
  "the %s of one connection stop sending at its limit of 1 MiB",
  async (_, method, request) => {
    const node = await serve();
    const value = new Uint8Array(MIB / 4);
    await callUnary(node.client, Election.method.campaign, { name: key, value });
    const session = connectUnread(node);
    const calls = Array.from({ length: 8 }, () => openUnread(session, method, [request]));
    await calls[0]!.stall();
    // A response has the term in which it was built.
    node.term = 2;
    calls[0]!.read();
    const large = () =>
      calls.flatMap(({ responses }) =>
        responses.filter((each) => !("created" in each && each.created)),
      );
    await expect.poll(() => large().length).toBe(calls.length);
    expect(large().filter(({ header }) => header!.raftTerm === 1n).length).toBeLessThan(4);
  },
);

test("an election's observer has one unread value, and then gets the latest", async () => {
  const node = await serve();
  const { method } = Election;
  const { leader } = await callUnary(node.client, method.campaign, {
    name: key,
    value: bytesOf("a"),
  });
  const call = openUnread(connectUnread(node), method.observe, [{ name: key }]);
  await call.stall();
  for (const value of ["b", "c", "d"]) {
    await callUnary(node.client, method.proclaim, { leader: leader!, value: bytesOf(value) });
    await call.stall();
  }
  call.read();
  const values = () => call.responses.map(({ kv }) => textOf(kv!.value));
  await expect.poll(values).toContain("d");
  expect(values()).toEqual(["a", "d"]);
});
