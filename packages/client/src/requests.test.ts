/** Tests strings in requests, and the rejection of malformed requests and unknown options. */
import { runInNewContext } from "node:vm";
import { create } from "@bufbuild/protobuf";
import { createRouterTransport } from "@connectrpc/connect";
import { bytesOf } from "@raftarium/bytes";
import {
  CompareSchema,
  Compare_CompareResult,
  Compare_CompareTarget,
  KV,
  Lease,
  Watch,
} from "@raftarium/protocol/etcd";
import { SessionService } from "@raftarium/protocol/machine";
import { KeyValueSchema } from "@raftarium/protocol/mvcc";
import { assert, expect, test, vi } from "vitest";
import { createRaftClient, type RaftClient } from "./client.ts";
import { connectNodes, connectPlayground } from "./connect.ts";
import { campaign, holdLease, lock } from "./lease.ts";
import * as library from "./library.ts";
import { prefixEnd } from "./requests.ts";
import { openSession } from "./session.ts";
import { watch } from "./watch.ts";

function connect() {
  const txn = vi.fn((_request: object) => ({}));
  const ready = vi.fn(async () => {});
  const transport = createRouterTransport(({ service }) => service(KV, { txn }));
  return { client: createRaftClient({ endpoints: [{ name: "a", transport, ready }] }), txn, ready };
}

/** Passes a value as a JavaScript program could. */
const untyped = (value: unknown): never => value as never;

test("strings are sent as UTF-8 at any depth, and a number may stand for a bigint", async () => {
  const { client, txn } = connect();
  await client.txn({
    compare: [{ key: "größe", targetUnion: { case: "value", value: "🍐" } }],
    success: [{ request: { case: "requestPut", value: { key: "a", lease: untyped(7) } } }],
  });
  expect(txn.mock.calls[0]![0]).toMatchObject({
    compare: [{ key: bytesOf("größe"), targetUnion: { value: bytesOf("🍐") } }],
    success: [{ request: { value: { key: bytesOf("a"), lease: 7n } } }],
  });
});

const targetUnion = { case: "modRevision", value: 3n } as const;

test.each(CompareSchema.oneofs[0]!.fields)(
  "a comparison of $localName gets its target, and is refused with any other",
  async ({ localName }) => {
    const { client, txn } = connect();
    const name = localName.replace("Revision", "").toUpperCase();
    const expected = Compare_CompareTarget[name as keyof typeof Compare_CompareTarget];
    const union = untyped({ case: localName, value: "3" });
    for (const target of [
      undefined,
      ...CompareSchema.field.target.enum!.values.map(({ number }) => number),
    ]) {
      const { outcome } = await client.txn({
        compare: [{ target: untyped(target), targetUnion: union }],
      });
      expect(outcome).toBe((target ?? expected) === expected ? "ok" : "failed");
    }
    const sent = [{ compare: [{ target: expected, result: Compare_CompareResult.EQUAL }] }];
    expect(txn.mock.calls.map(([request]) => [request])).toMatchObject([sent, sent]);
  },
);

test.each<[string, object]>([
  ["targetUnion: expected { case", { target: Compare_CompareTarget.MOD }],
  ["targetUnion: expected { case", { targetUnion: { case: undefined } }],
  ["targetUnion: expected { case", { targetUnion: { value: 3n } }],
  ["targetUnion: expected { case", { targetUnion: 3n }],
  ["got the field modRevision", { targetUnion: { modRevision: 3n } }],
  ["got the field result", { targetUnion: { ...targetUnion, result: 1 } }],
  ["value: expected a value of type int64", { targetUnion: { case: "modRevision" } }],
  ["value: expected a value of type int64", { targetUnion: { case: "modRevision", value: "" } }],
  ["result: expected CompareResult.EQUAL", { targetUnion, result: undefined }],
])("a malformed comparison is refused, also in a nested transaction: %s", async (text, compare) => {
  const { client, ready } = connect();
  const value = untyped({ compare: [compare] });
  for (const request of [value, { success: [{ request: { case: "requestTxn", value } } as const] }])
    expect(await client.txn(untyped(request))).toMatchObject({
      outcome: "failed",
      message: expect.stringContaining(text) as string,
    });
  expect(ready).not.toHaveBeenCalled();
});

test("a call sends the bytes that it was given, from any realm, although their buffer is reused", async () => {
  const { client, txn } = connect();
  const key = runInNewContext("Uint8Array.of(1)") as Uint8Array;
  const sent = client.txn({ compare: [{ key, targetUnion, rangeEnd: untyped(undefined) }] });
  key.fill(2);
  await sent;
  expect(txn.mock.calls[0]![0]).toMatchObject({ compare: [{ key: Uint8Array.of(1) }] });
});

test("bytesOf refuses anything but a string, and works as a callback", () => {
  expect(["a", "b"].map(library.bytesOf)).toEqual([bytesOf("a"), bytesOf("b")]);
  for (const value of [bytesOf("a"), {}, undefined])
    expect(() => library.bytesOf(untyped(value))).toThrow("bytesOf: expected a string");
});

const RECEIVED = create(KeyValueSchema, { key: bytesOf("a"), modRevision: 3n, lease: 7n });

test("a received message can be passed back in a request of another type", async () => {
  const { client, txn } = connect();
  const value = untyped({ ...RECEIVED, value: "new", comment: undefined });
  await client.txn({ success: [{ request: { case: "requestPut", value } }] });
  expect(txn.mock.calls[0]![0]).toMatchObject({
    success: [{ request: { value: { key: bytesOf("a"), value: bytesOf("new"), lease: 7n } } }],
  });
});

test.each<[string, (client: RaftClient) => Promise<unknown>]>([
  ["PutRequest: expected an object", ({ put }) => put(untyped("key"))],
  ["PutRequest.value: expected a string", ({ put }) => put({ key: "a", value: untyped(5) })],
  ["Uint8Array, got Array", ({ put }) => put({ value: untyped([1, 300]) })],
  ["Uint8Array, got Float32Array", ({ put }) => put({ value: untyped(new Float32Array(1)) })],
  ["prevKv: expected a value of type bool", ({ put }) => put({ prevKv: untyped("false") })],
  [
    "success[0].request: expected { case, value } with one of the cases requestRange, requestPut, requestDeleteRange, requestTxn, got the field lease",
    ({ txn }) =>
      txn(untyped({ success: [{ request: { case: "requestPut", value: {}, lease: 7n } }] })),
  ],
  ['got the kind "read"; remove', ({ call }) => call(KV.method.put, {}, untyped("read"))],
  ["method: expected a unary method", ({ call }) => call(untyped(undefined), {})],
  ["got the streaming method Watch", ({ call }) => call(untyped(Watch.method.watch), {})],
  ["PutRequest.lease: expected a value of type int64", ({ put }) => put({ lease: untyped({}) })],
  [
    "sortOrder: expected a value of type SortOrder",
    ({ range }) => range(untyped({ sortOrder: "UP" })),
  ],
  ["TxnRequest.compare: expected an array", ({ txn }) => txn({ compare: untyped({}) })],
  [
    "compare[0].targetUnion: expected { case",
    ({ txn }) => txn(untyped({ compare: [{ version: 3n }] })),
  ],
  [
    "success[0].request: expected { case",
    ({ txn }) => txn(untyped({ success: [{ request: { case: "put" } }] })),
  ],
  [
    "only the fields compare, success, failure, got compares",
    ({ txn }) => txn(untyped({ compares: [] })),
  ],
  [
    "compare[0]: expected only the fields",
    ({ txn }) => txn(untyped({ compare: [{ targetUnion, range_end: "b" }] })),
  ],
  ["got leaseId", ({ put }) => put(untyped({ ...RECEIVED, leaseId: 7n }))],
  ["got timeoutMs; it belongs in the options", ({ put }) => put(untyped({ timeoutMs: 1 }))],
  ["got lease; it belongs in the request", ({ put }) => put({}, untyped({ lease: 7n }))],
  [
    "pass rangeEnd: prefixEnd(key)",
    ({ deleteRange }) => deleteRange({}, untyped({ prefix: true })),
  ],
  [
    "got user; it belongs in the options of connectNodes",
    ({ range }) => range({}, untyped({ user: {} })),
  ],
  ["options: expected an object, got 5000", ({ txn }) => txn({}, untyped(5000))],
  ["got an AbortSignal", ({ txn }) => txn({}, untyped(new AbortController().signal))],
  ["got timeout", ({ call }) => call(KV.method.txn, {}, untyped({ timeout: 1 }))],
  ["got timeout", async (client) => (await client.status(untyped({ timeout: 1 })))[0]!.outcome],
  ["got timeout", (client) => client.moveLeader(1n, untyped({ timeout: 1 }))],
  ["holdLease, lock or campaign", (client) => openSession(client, untyped({ ttlSeconds: 1 }))],
  [
    "only ttlSeconds, timeoutMs, signal, headers, got ttl",
    (client) => holdLease(client, untyped({ ttl: 300 })),
  ],
  ["got ttl", (client) => lock(client, "job", untyped({ ttl: 300 }))],
  ["got ttl", (client) => campaign(client, "job", "me", untyped({ ttl: 300 }))],
  ["name: expected a string", (client) => lock(client, untyped(undefined))],
  ["value: expected a string", (client) => campaign(client, "job", untyped(1))],
  [
    "ttlSeconds: expected a whole number, got 2.5",
    (client) => holdLease(client, { ttlSeconds: 2.5 }),
  ],
])("a malformed request fails without an attempt: %s", async (message, send) => {
  const { client, ready } = connect();
  expect(await send(client)).toMatchObject({
    outcome: "failed",
    code: "invalid argument",
    message: expect.stringContaining(message) as string,
  });
  expect(ready).not.toHaveBeenCalled();
});

test.each<[string, () => unknown]>([
  ["got timeout", () => connectNodes(["127.0.0.1:1"], untyped({ timeout: 1 }))],
  ["belongs in the option tls", () => connectNodes(["127.0.0.1:1"], untyped({ certFile: "a" }))],
  ["tls: expected only", () => connectNodes(["127.0.0.1:1"], { tls: untyped({ ca: "a" }) })],
  ["user: expected an object", () => connectNodes(["127.0.0.1:1"], { user: untyped("ann:a") })],
  ["addresses: expected an array", () => connectNodes(untyped("127.0.0.1:1"))],
  [
    "readAttemptMs: expected a number",
    () => connectNodes(["127.0.0.1:1"], { readAttemptMs: untyped("1") }),
  ],
  ["got headers", () => connectPlayground("http://127.0.0.1:1", untyped({ headers: {} }))],
  ["options of connectNodes", () => createRaftClient(untyped({ endpoints: [], tls: {} }))],
  ["got timeout", () => connect().client.findLeader(untyped({ timeout: 1 }))],
])("a function without an outcome throws for an unknown option: %s", async (message, act) => {
  await expect(async () => act()).rejects.toThrow(message);
});

test("an unknown option leaves a session open and a lease held", async () => {
  const transport = createRouterTransport(({ service }) => {
    service(SessionService, { openSession: () => ({ session: 1n }) });
    service(Lease, { leaseGrant: () => ({ ID: 1n, TTL: 600n }), leaseRevoke: () => ({}) });
  });
  const client = createRaftClient({ endpoints: [{ name: "a", transport }] });
  const [session, lease] = [await openSession(client), await holdLease(client)];
  assert(session.outcome === "ok" && lease.outcome === "ok");
  const invalid = { code: "invalid argument", attempts: 0 };
  expect(await session.value.put({}, untyped(5000))).toMatchObject(invalid);
  expect(await session.value.close(untyped(5000))).toMatchObject(invalid);
  expect(await lease.value.revoke(untyped({ timeout: 1 }))).toMatchObject(invalid);
  expect(lease.value.lost.aborted).toBe(false);
  await lease.value.revoke();
});

test.each([
  ["key", {}],
  ["watch", { key: "a", prefix: true }],
  ["rangeEnd", { key: "a", rangeEnd: true }],
  ["fromRevision", { key: "a", fromRevision: Number.NaN }],
])("a watch with a malformed %s throws instead of retrying", async (field, options) => {
  await expect(watch(connect().client, untyped(options)).next()).rejects.toThrow(
    `${field}: expected`,
  );
});

test("prefixEnd accepts a string, and leaves a Buffer unchanged", () => {
  const buffer = Buffer.from("a/");
  expect([prefixEnd("a/"), prefixEnd(buffer)]).toEqual([bytesOf("a0"), bytesOf("a0")]);
  expect(buffer.toString()).toBe("a/");
});
