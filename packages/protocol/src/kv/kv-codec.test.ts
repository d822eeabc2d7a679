/**
 * Tests that the hand-written put and range codecs either match the generated code or return null.
 */
import { create, toBinary, type DescMessage, type MessageInitShape } from "@bufbuild/protobuf";
import * as fc from "fast-check";
import type { Arbitrary } from "fast-check";
import { describe, expect, test } from "vitest";
import {
  PutResponseSchema,
  RangeResponseSchema,
  ResponseHeaderSchema,
} from "../gen/etcdserverpb/rpc_pb.ts";
import { KeyValueSchema } from "../gen/mvccpb/kv_pb.ts";
import { writePutResponse, writeRangeResponse } from "./kv-codec.ts";
import { messageArbitraryOf } from "../testing/wire.ts";
import { integer } from "../testing/arbitraries.ts";

const bytes = fc.uint8Array({ maxLength: 300 });
const safeBigInt = integer.map(BigInt);
const int64 = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
const uint64 = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n });

/** Generates every field of the schema, so that a new field fails until the encoder writes it. */
function messagesOf(
  desc: DescMessage,
  fields: Record<string, Arbitrary<unknown>>,
): Arbitrary<object> {
  return fc
    .tuple(messageArbitraryOf(desc), fc.record(fields))
    .map(([all, common]) => ({ ...all, ...common }));
}

const header = messagesOf(ResponseHeaderSchema, { clusterId: uint64, revision: safeBigInt });
const keyValue = messagesOf(KeyValueSchema, {
  createRevision: safeBigInt,
  modRevision: safeBigInt,
  version: safeBigInt,
  lease: fc.constant(0n),
});

/**
 * Defines tests which check that `write` can encode every `common` message, and that its bytes
 * never differ from those of the generated code.
 */
function testEncoder<D extends DescMessage>(
  desc: D,
  write: (value: MessageInitShape<D>) => Uint8Array | null,
  common: Arbitrary<MessageInitShape<D>>,
  uncommon: Arbitrary<MessageInitShape<D>>,
): void {
  test("the hand-written encoder matches the generated code for every common response", async () => {
    await fc.assert(
      fc.property(common, (value) => {
        expect(write(value)).toEqual(toBinary(desc, create(desc, value)));
      }),
    );
  });

  test("the hand-written encoder matches the generated code or returns null for uncommon responses", async () => {
    await fc.assert(
      fc.property(uncommon, (value) => {
        const found = write(value);
        if (found !== null) expect(found).toEqual(toBinary(desc, create(desc, value)));
      }),
    );
  });
}

const anyHeader = fc.oneof(
  header,
  fc.constant(undefined),
  fc.record({ clusterId: uint64, memberId: uint64, revision: int64 }, { requiredKeys: [] }),
);
const anyKeyValue = fc.record(
  {
    key: bytes,
    value: bytes,
    createRevision: int64,
    modRevision: int64,
    version: int64,
    lease: int64,
  },
  { requiredKeys: [] },
);

describe("PutResponse", () => {
  const uncommon = fc.record({
    header: anyHeader,
    prevKv: fc.option(anyKeyValue, { nil: undefined }),
  });
  testEncoder(
    PutResponseSchema,
    writePutResponse,
    messagesOf(PutResponseSchema, { header, prevKv: fc.constant(undefined) }),
    uncommon as Arbitrary<MessageInitShape<typeof PutResponseSchema>>,
  );
});

describe("RangeResponse", () => {
  const kvs = fc.array(keyValue, { maxLength: 1 });
  const uncommon = fc.record({ header: anyHeader, kvs: fc.array(anyKeyValue), count: int64 });
  testEncoder(
    RangeResponseSchema,
    writeRangeResponse,
    messagesOf(RangeResponseSchema, { header, kvs, count: safeBigInt }),
    uncommon as Arbitrary<MessageInitShape<typeof RangeResponseSchema>>,
  );
});
