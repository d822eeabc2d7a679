/** Tests the recording of client operations and fault periods. */
import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { checkLinearizable } from "@raftarium/linearizability";
import { cut, health, killed, link, links, stampObservations } from "@raftarium/observer/testing";
import {
  DeleteRangeRequestSchema,
  PutRequestSchema,
  RangeRequestSchema,
  RangeResponseSchema,
} from "@raftarium/protocol/etcd";
import { beforeEach, expect, test } from "vitest";
import { createClientHistory, type ClientHistory } from "./client-history.ts";

const bytes = (text: string) => Buffer.from(text);
let timeUs = 0;
let history: ClientHistory;
beforeEach(() => {
  timeUs = 100;
  history = createClientHistory(() => (timeUs += 1));
});

const put = (key: string, value: string, respond = (): Promise<object> => Promise.resolve({})) =>
  history.record(
    "put",
    create(PutRequestSchema, { key: bytes(key), value: bytes(value) }),
    respond,
  );
const get = (
  key: string,
  value: string | null,
  more: MessageInitShape<typeof RangeRequestSchema> = {},
) => {
  const kvs = value === null ? [] : [{ key: bytes(key), value: bytes(value) }];
  return history.record("range", create(RangeRequestSchema, { key: bytes(key), ...more }), () =>
    Promise.resolve(create(RangeResponseSchema, { kvs })),
  );
};

test("sequential operations are recorded under one client id", async () => {
  await put("x", "1");
  await get("x", "1");
  expect(history.operations()).toEqual([
    {
      client: 1,
      action: { kind: "put", key: "x", value: "1" },
      call: 1000,
      return: 2000,
      outcome: "ok",
    },
    {
      client: 1,
      action: { kind: "get", key: "x", value: "1" },
      call: 3000,
      return: 4000,
      outcome: "ok",
    },
  ]);
});

test("a rejected request is recorded as failed; after any other error its outcome is unknown and its client id is not reused", async () => {
  const refused = new ConnectError("no", Code.Unavailable, { "raftarium-outcome": "failed" });
  await expect(put("x", "1", () => Promise.reject(refused))).rejects.toBe(refused);
  const lost = new ConnectError("gone", Code.Unavailable);
  await expect(put("x", "2", () => Promise.reject(lost))).rejects.toBe(lost);
  await get("x", null);
  expect(history.operations().map(({ client, outcome }) => [client, outcome])).toEqual([
    [1, "fail"],
    [1, "unknown"],
    [2, "ok"],
  ]);
});

test("a history with a stale linearizable read is illegal", async () => {
  await put("x", "1");
  await put("x", "2");
  await get("x", "1");
  expect(checkLinearizable(history.operations()).verdict).toBe("illegal");
});

test("serializable reads and reads at a revision are excluded from the history", async () => {
  await put("x", "1");
  await get("x", null, { serializable: true });
  await get("x", null, { revision: 1n });
  expect(history.operations()).toHaveLength(1);
});

test("serializable reads are counted, and those that are certainly stale are identified", async () => {
  const old = { serializable: true };
  await get("x", null, old);
  await put("x", "1");
  await get("x", "1", old);
  await put("x", "2");
  await get("x", "2", old);
  expect(history.staleReads()).toEqual([]);
  await get("x", "1", old);
  await get("x", null, old);
  // A value without a recorded write cannot be classified as stale.
  await get("x", "0", old);
  const stale = history.staleReads().map(({ read, current }) => [read.value, current]);
  expect(stale).toEqual([
    ["1", "2"],
    [null, "2"],
  ]);
  expect([...history.unchecked()]).toEqual([["serializable-read", 6]]);
  expect(history.excludedKeys()).toEqual([]);
  expect(checkLinearizable(history.operations()).verdict).toBe("ok");
});

test("a serializable read is not stale if the newer write is still in flight", async () => {
  await put("x", "1");
  let end = (_response: object) => {};
  const writing = put("x", "2", () => new Promise((resolve) => (end = resolve)));
  await get("x", "1", { serializable: true });
  end({});
  await writing;
  expect(history.staleReads()).toEqual([]);
});

test("a key is excluded from the history when a read returns an externally written value", async () => {
  await put("x", "1");
  await get("x", "external");
  await put("y", "1");
  expect(history.excludedKeys()).toEqual(["x"]);
  expect(history.operations().map(({ action }) => action)).toEqual([
    { kind: "put", key: "y", value: "1" },
  ]);
});

test("keys written before a range delete are excluded from the history", async () => {
  await put("x", "1");
  const range = create(DeleteRangeRequestSchema, { key: bytes("a"), rangeEnd: bytes("y") });
  await history.record("deleteRange", range, () => Promise.resolve({}));
  await get("x", null);
  await put("z", "1");
  expect(history.excludedKeys()).toEqual(["x"]);
});

test("a crash appears in the history as a fault that ends at the restart, or has no end if there is no restart", () => {
  const events = stampObservations([
    [1, killed, 111],
    [1, health("running"), 121],
    [2, killed, 131],
  ]);
  expect(history.faults(events)).toEqual([
    { label: "node 1 killed", from: 10_000, to: 20_000 },
    { label: "node 2 killed", from: 30_000, to: null },
  ]);
});

test("a partition appears in the history as a fault labeled with its groups of nodes", () => {
  const events = stampObservations([
    ...[1, 2, 3].map((nodeId) => [nodeId, health("running"), 100] as const),
    [0, links(cut(1, 2), cut(2, 1), cut(3, 2), cut(2, 3)), 111],
  ]);
  expect(history.faults(events).map(({ label }) => label)).toEqual(["cut: 1, 3 | 2"]);
});

test("cut links appear in the history as a fault that lasts until the set of cut links changes", () => {
  const slow = link(2, 3, { delayMs: 5 });
  const events = stampObservations([
    [0, links(cut(1, 2), slow), 111],
    [0, links(cut(1, 2), slow), 116],
    [0, links(slow), 121],
    [0, links(cut(2, 1), cut(1, 2), slow), 131],
  ]);
  expect(history.faults(events)).toEqual([
    { label: "cut: 1→2", from: 10_000, to: 20_000 },
    { label: "cut: 2→1, 1→2", from: 30_000, to: null },
  ]);
});
