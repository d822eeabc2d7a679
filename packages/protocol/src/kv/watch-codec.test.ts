/** Tests that watch responses decode correctly and share their encoded events. */
import { fromBinary } from "@bufbuild/protobuf";
import { bytesOf, textOf, type KvEvent } from "@raftarium/kv";
import { expect, test } from "vitest";
import { WatchResponseSchema } from "../gen/etcdserverpb/rpc_pb.ts";
import { WatchResponseEncoder } from "./watch-codec.ts";

const RESPONDER = { clusterId: 1n, memberId: 2n, raftTerm: 3n };

function eventOf(name: string, value: Uint8Array | null): KvEvent {
  const pair = { key: bytesOf(name), createRevision: 2, modRevision: 5, version: 2 };
  const prevKv = { ...pair, value: bytesOf("old"), modRevision: 2, version: 1 };
  return { key: pair.key, revision: 5, order: 0, kv: value && { ...pair, value }, prevKv };
}

function setUp() {
  const encoder = new WatchResponseEncoder();
  return (watchId: bigint, events: readonly KvEvent[], withPrevious = false) => {
    const batch = encoder.begin(withPrevious);
    for (const event of events) batch.add(event);
    return encoder.finish(batch, watchId, RESPONDER, false);
  };
}

test("watches that receive equal events share their encoding, and a large value is not copied", () => {
  const encode = setUp();
  const value = new Uint8Array(1 << 20);
  const events = () => [
    ...Array.from({ length: 600 }, (_, at) => eventOf(`k${at}`, bytesOf("v"))),
    eventOf("large", value),
  ];
  const [first, second] = [encode(1n, events()), encode(2n, events())];
  expect(second.list.filter((chunk) => !first.list.includes(chunk))).toHaveLength(1);
  expect(second.list.includes(value)).toBe(true);
  const decoded = fromBinary(WatchResponseSchema, second.join());
  expect([decoded.watchId, decoded.header?.revision]).toEqual([2n, 5n]);
  expect(decoded.events.map(({ kv }) => textOf(kv!.key))).toEqual(
    events().map(({ key }) => textOf(key)),
  );
});

test("events of one revision are not shared if their keys or their previous values differ", () => {
  const encode = setUp();
  const responses = [
    encode(0n, [eventOf("a", null)]),
    encode(0n, [eventOf("b", null)]),
    encode(0n, [eventOf("b", null)], true),
  ];
  const events = responses.map((each) => fromBinary(WatchResponseSchema, each.join()).events[0]!);
  expect(events.map(({ kv, prevKv }) => [textOf(kv!.key), prevKv?.version])).toEqual([
    ["a", undefined],
    ["b", undefined],
    ["b", 1n],
  ]);
});
