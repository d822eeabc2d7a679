/** Tests the incremental response encoders against the generated code. */
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import * as fc from "fast-check";
import type { Arbitrary } from "fast-check";
import { expect, test } from "vitest";
import { bytesOf } from "@raftarium/bytes";
import { withKnobs } from "@raftarium/knobs";
import {
  createKv,
  encodeCommand,
  encodePut,
  runToCompletion,
  type KeyValue,
  type KvMachine,
  type OperationResponse,
  type RangeRequest,
  type RangeResponse,
} from "@raftarium/kv";
import {
  DeleteRangeResponseSchema,
  PutResponseSchema,
  RangeResponseSchema,
  TxnResponseSchema,
} from "../gen/etcdserverpb/rpc_pb.ts";
import type { Chunks } from "../base/chunks.ts";
import { RangeResponseEncoder, encodeResponseIncrementally } from "./incremental-codec.ts";
import { putToWire, rangeToWire } from "./kv.ts";
import { deleteRangeToWire, txnToWire } from "../testing/responses.ts";
import { integer } from "../testing/arbitraries.ts";

const RESPONDER = { clusterId: 2n ** 62n + 5n, memberId: 3n, raftTerm: 7n };

// Generates both short values, which the encoder copies, and long ones, which it emits as separate
// chunks.
const bytes = fc.oneof(
  fc.uint8Array({ maxLength: 200 }),
  fc.integer({ min: 0, max: 20_000 }).map((length) => new Uint8Array(length).fill(7)),
);
const keyValue: Arbitrary<KeyValue> = fc.record({
  key: bytes,
  value: bytes,
  createRevision: integer,
  modRevision: integer,
  version: integer,
  lease: fc.oneof(fc.constant(0n), fc.constant(-5n), fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n)),
});
const kvs = fc.array(keyValue, { maxLength: 5 });
const range: Arbitrary<RangeResponse> = fc.record({
  kind: fc.constant("range"),
  revision: integer,
  kvs,
  more: fc.boolean(),
  count: integer,
});

const { operation } = fc.letrec<{ operation: OperationResponse }>((tie) => ({
  operation: fc.oneof(
    { depthSize: "small" },
    range,
    fc.record({
      kind: fc.constant("put" as const),
      revision: integer,
      prevKv: fc.option(keyValue),
    }),
    fc.record({
      kind: fc.constant("delete-range" as const),
      revision: integer,
      deleted: integer,
      prevKvs: kvs,
    }),
    fc.record({
      kind: fc.constant("txn" as const),
      revision: integer,
      succeeded: fc.boolean(),
      responses: fc.array(tie("operation"), { maxLength: 4 }),
    }),
  ),
}));

test("an incrementally encoded put, delete or transaction response decodes to the expected message", async () => {
  await fc.assert(
    fc.property(operation, (response) => {
      if (response.kind === "range") return;
      const written = runToCompletion(encodeResponseIncrementally(response, RESPONDER)).join();
      if (response.kind === "put") {
        const expected = create(PutResponseSchema, putToWire(response, RESPONDER));
        expect(fromBinary(PutResponseSchema, written)).toEqual(expected);
      } else if (response.kind === "txn") {
        const expected = create(TxnResponseSchema, txnToWire(response, RESPONDER));
        expect(fromBinary(TxnResponseSchema, written)).toEqual(expected);
      } else {
        const expected = create(DeleteRangeResponseSchema, deleteRangeToWire(response, RESPONDER));
        expect(fromBinary(DeleteRangeResponseSchema, written)).toEqual(expected);
      }
    }),
  );
});

test("a range response encoded key by key decodes to the expected message", async () => {
  await fc.assert(
    fc.property(range, (response) => {
      const encoder = new RangeResponseEncoder();
      for (const kv of response.kvs) encoder.take(kv, false);
      const chunks = encoder.finish(response, RESPONDER);
      expect(chunks.length).toBe(chunks.join().length);
      const expected = create(RangeResponseSchema, rangeToWire(response, RESPONDER));
      expect(fromBinary(RangeResponseSchema, chunks.join())).toEqual(expected);
    }),
  );
});

// The generated decoder tolerates a length prefix that is too short, but the decoders of other clients do not.
test("a key with a negative lease id is encoded with the correct length prefix", () => {
  const key = Uint8Array.of(1);
  const kv = { key, value: key, createRevision: 2, modRevision: 2, version: 1, lease: -5n };
  const response = { kind: "range", revision: 2, kvs: [kv], more: false, count: 1 } as const;
  const encoder = new RangeResponseEncoder();
  encoder.take(kv, false);
  const expected = create(RangeResponseSchema, rangeToWire(response, RESPONDER));
  const written = Buffer.from(encoder.finish(response, RESPONDER).join());
  const field = toBinary(RangeResponseSchema, create(RangeResponseSchema, { kvs: expected.kvs }));
  expect(written.toString("hex")).toContain(Buffer.from(field).toString("hex"));
});

const ALL = { key: bytesOf("a"), rangeEnd: bytesOf("z") };

function encodeRange(
  machine: KvMachine,
  sortOrder: NonNullable<RangeRequest["sortOrder"]>,
): Chunks {
  const encoder = new RangeResponseEncoder();
  const request = { kind: "range", ...ALL, sortOrder } as const;
  const found = runToCompletion(machine.rangeInSteps(request, encoder.take));
  if (!found.ok) throw new Error(found.message);
  return encoder.finish(found.response, RESPONDER);
}

test.for(["none", "descend"] as const)(
  "an encoded range with the sort order %s is unchanged by a deletion that rewrites its page",
  (sortOrder) => {
    // These pages hold keys and values that would otherwise be too large to copy.
    withKnobs({ "packedKeys.pageBytes": 32 * 1024, "encoder.zeroCopyBytesMin": 64 }, () => {
      const machine = createKv();
      for (const text of ["ab", "cd"]) {
        const long = bytesOf(text.repeat(1000));
        machine.apply(encodePut(long, long), 1);
      }
      const chunks = encodeRange(machine, sortOrder);
      const before = Buffer.from(chunks.join());
      expect(fromBinary(RangeResponseSchema, before).kvs).toHaveLength(2);
      machine.apply(encodeCommand({ kind: "delete-range", ...ALL }), 2);
      expect(before.equals(chunks.join())).toBe(true);
    });
  },
);

test.for(["none", "descend"] as const)(
  "a range with the sort order %s does not copy a large value",
  (sortOrder) => {
    const machine = createKv();
    const command = encodePut(bytesOf("b"), new Uint8Array(20_000));
    machine.apply(command, 1);
    const { list } = encodeRange(machine, sortOrder);
    expect(list.some(({ buffer }) => buffer === command.buffer)).toBe(true);
  },
);
