/** Tests the incremental response encoders against the generated code. */
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import * as fc from "fast-check";
import type { Arbitrary } from "fast-check";
import { expect, test } from "vitest";
import { runToCompletion } from "@raftarium/kv";
import type { KeyValue, OperationResponse, RangeResponse } from "@raftarium/kv";
import {
  DeleteRangeResponseSchema,
  PutResponseSchema,
  RangeResponseSchema,
  TxnResponseSchema,
} from "../gen/etcdserverpb/rpc_pb.ts";
import { RangeResponseEncoder, encodeResponseIncrementally } from "./incremental-codec.ts";
import { deleteRangeToWire, putToWire, rangeToWire, txnToWire } from "./kv.ts";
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
      for (const kv of response.kvs) encoder.take(kv);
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
  encoder.take(kv);
  const expected = create(RangeResponseSchema, rangeToWire(response, RESPONDER));
  const written = Buffer.from(encoder.finish(response, RESPONDER).join());
  const field = toBinary(RangeResponseSchema, create(RangeResponseSchema, { kvs: expected.kvs }));
  expect(written.toString("hex")).toContain(Buffer.from(field).toString("hex"));
});
