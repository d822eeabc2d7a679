/** Tests the Watch service on a scripted node. */
import { Client, credentials, status as Status, type ServiceError } from "@grpc/grpc-js";
import type { MessageInitShape } from "@bufbuild/protobuf";
import { bytesOf, textOf } from "@raftarium/kv";
import { KV, Watch, type WatchResponse } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { callBidiStream } from "@raftarium/grpc/testing/streams";
import { expect, onTestFinished, test } from "vitest";
import { WATCH_SETTINGS, serveScriptedNode, type ServedNode } from "../testing/scripted-node.ts";

type Union = NonNullable<MessageInitShape<typeof Watch.method.watch.input>["requestUnion"]>;

function openWatchStream({ client }: Pick<ServedNode, "client">) {
  const call = callBidiStream(client, Watch.method.watch);
  const responses: WatchResponse[] = [];
  const ended: ServiceError[] = [];
  call.on("data", (response: WatchResponse) => responses.push(response));
  call.on("error", (error: ServiceError) => ended.push(error));
  const send = (requestUnion: Union): boolean => call.write({ requestUnion });
  return { call, responses, ended, send };
}

function create(key: string, more: object = {}): Union {
  return { case: "createRequest", value: { key: bytesOf(key), ...more } };
}

function put({ client }: ServedNode, key: string, value: string | Uint8Array) {
  const bytes = typeof value === "string" ? bytesOf(value) : value;
  return callUnary(client, KV.method.put, { key: bytesOf(key), value: bytes });
}

const seen = ({ watchId, header, events }: WatchResponse) => ({
  watchId,
  revision: header?.revision,
  events: events.map(({ kv }) => `${textOf(kv!.key)}=${textOf(kv!.value)}@${kv!.modRevision}`),
});

test("a watch's creation response has the current revision, and an event response has the revision of its last event", async () => {
  await using node = await serveScriptedNode(1);
  for (const value of ["1", "2", "3"]) await put(node, "a", value);
  const { call, responses, send } = openWatchStream(node);
  send(create("a", { startRevision: 3n }));
  send(create("a"));
  await expect.poll(() => responses.length).toBe(3);
  await put(node, "a", "4");
  await expect.poll(() => responses.length).toBe(5);
  expect(responses.map(seen)).toEqual([
    { watchId: 0n, revision: 4n, events: [] },
    { watchId: 0n, revision: 4n, events: ["a=2@3", "a=3@4"] },
    { watchId: 1n, revision: 4n, events: [] },
    { watchId: 0n, revision: 5n, events: ["a=4@5"] },
    { watchId: 1n, revision: 5n, events: ["a=4@5"] },
  ]);
  call.cancel();
});

test("a progress response is sent once all watches on the stream have caught up", async () => {
  await using node = await serveScriptedNode(1);
  for (const value of ["1", "2", "3"]) await put(node, "a", value);
  const { call, responses, send } = openWatchStream(node);
  send(create("a", { startRevision: 2n }));
  send({ case: "progressRequest", value: {} });
  await expect.poll(() => responses.length).toBe(3);
  expect(seen(responses[2]!)).toEqual({ watchId: -1n, revision: 4n, events: [] });
  call.cancel();
});

test("events are not buffered for a slow client, which catches up from the history instead", async () => {
  await using node = await serveScriptedNode(1);
  const { call, responses, send } = openWatchStream(node);
  send(create("a"));
  await expect.poll(() => responses.length).toBe(1);
  call.pause();
  const value = new Uint8Array(100_000).fill(120);
  const puts = async (count: number): Promise<void> => {
    for (let at = 0; at < count; at += 1) await put(node, "a", value);
  };
  const revisions = (): bigint[] =>
    responses.flatMap(({ events }) => events.map(({ kv }) => kv!.modRevision));
  await puts(60);
  call.resume();
  // The client receives all events, because none has been compacted yet.
  await expect.poll(() => revisions().length).toBe(60);
  call.pause();
  await puts(60);
  await callUnary(node.client, KV.method.compact, { revision: 121n });
  call.resume();
  await expect.poll(() => responses.at(-1)?.canceled).toBe(true);
  expect(responses.at(-1)).toMatchObject({ watchId: 0n, compactRevision: 121n });
  const received = revisions();
  expect(received).toEqual(received.map((_, at) => BigInt(at + 2)));
  expect(received.length).toBeLessThan(100);
  call.cancel();
});

test("watch streams end with UNAVAILABLE when the node stops", async () => {
  await using node = await serveScriptedNode(1);
  const { responses, ended, send } = openWatchStream(node);
  send(create("a"));
  await expect.poll(() => responses.length).toBe(1);
  node.services.close();
  await expect.poll(() => ended.map(({ code }) => code)).toEqual([Status.UNAVAILABLE]);
  expect(ended[0]?.details).toBe("etcdserver: server stopped");
});

/** Opens another connection to the node. */
function dial({ address }: ServedNode, options: object = {}): { client: Client } {
  const settings = { "grpc.use_local_subchannel_pool": 1, ...options };
  const client = new Client(address, credentials.createInsecure(), settings);
  onTestFinished(() => client.close());
  return { client };
}

test.each([
  ["an uncompressed", {}],
  ["a compressed", { "grpc.default_compression_algorithm": 2 }],
])("a put that exceeds the limits reaches every watch of %s connection", async (_, options) => {
  await using node = await serveScriptedNode(1);
  const connection = dial(node, options);
  const streams = Array.from({ length: 10 }, () => openWatchStream(connection));
  const counts = (): number[] => streams.map(({ responses }) => responses.length);
  for (const { send } of streams) for (const _each of [1, 2, 3]) send(create("a"));
  await expect.poll(counts).toEqual(streams.map(() => 3));
  await put(node, "a", new Uint8Array(300_000));
  for (const { send } of streams) send({ case: "progressRequest", value: {} });
  await expect.poll(counts).toEqual(streams.map(() => 7));
  for (const { responses, call } of streams) {
    const lengths = responses.slice(3).map(({ events }) => events[0]?.kv?.value.length);
    expect(lengths).toEqual([300_000, 300_000, 300_000, undefined]);
    call.cancel();
  }
});

test("a watch beyond the memory limit of its connection or node is rejected until another is canceled", async () => {
  const limits = { watchBytesPerClientMax: 32_000, watchBytesMax: 50_000 };
  await using node = await serveScriptedNode(1, {
    watchSettings: { ...WATCH_SETTINGS, ...limits },
  });
  const [one, other] = [openWatchStream(node), openWatchStream(dial(node))];
  const reasonOf = async ({ send, responses }: typeof one, request: Union): Promise<string> => {
    const { length } = responses;
    send(request);
    await expect.poll(() => responses.length).toBe(length + 1);
    return responses.at(-1)!.cancelReason;
  };
  const large = create("k".repeat(10_000));
  expect(await reasonOf(one, large)).toBe("");
  expect(await reasonOf(one, large)).toContain("limits.watchBytesPerClientMax");
  expect(await reasonOf(other, large)).toContain("limits.watchBytesMax");
  await reasonOf(one, { case: "cancelRequest", value: { watchId: 0n } });
  expect(await reasonOf(other, large)).toBe("");
  for (const { call } of [one, other]) call.cancel();
});

test("an idle watch that asks for progress notifications gets them at the configured interval", async () => {
  const watchSettings = { ...WATCH_SETTINGS, progressIntervalMs: 20 };
  await using node = await serveScriptedNode(1, { watchSettings });
  const { call, responses, send } = openWatchStream(node);
  send(create("a"));
  send(create("a", { progressNotify: true }));
  await expect.poll(() => responses.length).toBeGreaterThan(3);
  const progress = { watchId: 1n, revision: 1n, events: [] };
  expect(responses.slice(2, 4).map(seen)).toEqual([progress, progress]);
  call.cancel();
});

const CANCEL_FIRST: Union = { case: "cancelRequest", value: { watchId: 0n } };

test("a half-closed stream ends after the response to the cancellation of its last watch", async () => {
  await using node = await serveScriptedNode(1);
  const { call, responses, ended, send } = openWatchStream(node);
  for (const request of [create("a"), CANCEL_FIRST]) send(request);
  call.end();
  await expect.poll(() => ended).toMatchObject([{ code: Status.CANCELLED }]);
  expect(responses).toMatchObject([{ created: true }, { canceled: true }]);
});

test.each([
  ["a watch", [create("a")], 1],
  ["a watch beside a canceled one", [create("b"), create("a"), CANCEL_FIRST], 1],
  ["a watch after a canceled one", [create("b"), CANCEL_FIRST, create("a")], 1],
  ["only a refused watch", [create("a", { startRevision: -1n })], 0],
])("a half-closed stream with %s stays open", async (_title, requests, eventCount) => {
  await using node = await serveScriptedNode(1);
  const { call, responses, ended, send } = openWatchStream(node);
  for (const request of requests) send(request);
  call.end();
  await expect.poll(() => responses.length).toBe(requests.length);
  await put(node, "a", "1");
  await expect.poll(() => responses.length).toBe(requests.length + eventCount);
  node.services.close();
  await expect.poll(() => ended).toMatchObject([{ code: Status.UNAVAILABLE }]);
});
