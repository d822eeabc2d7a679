/**
 * Tests that the hand-written put and range codecs either match the generated code or return null.
 */
import type { DescMessage, MessageInitShape, MessageShape } from "@bufbuild/protobuf";
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import * as fc from "fast-check";
import type { Arbitrary } from "fast-check";
import { describe, expect, test } from "vitest";
import {
  PutRequestSchema,
  PutResponseSchema,
  RangeRequestSchema,
  RangeResponseSchema,
} from "../gen/etcdserverpb/rpc_pb.ts";
import {
  readPutRequest,
  readRangeRequest,
  writePutResponse,
  writeRangeResponse,
} from "./kv-codec.ts";
import { integer } from "../testing/arbitraries.ts";

const bytes = fc.uint8Array({ maxLength: 300 });
const safeBigInt = integer.map(BigInt);
const int64 = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
const uint64 = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n });
const bool = fc.boolean();

const header = fc.record({
  clusterId: uint64,
  memberId: safeBigInt,
  revision: safeBigInt,
  raftTerm: safeBigInt,
});
const keyValue = fc.record({
  key: bytes,
  value: bytes,
  createRevision: safeBigInt,
  modRevision: safeBigInt,
  version: safeBigInt,
});

function testDecoder<D extends DescMessage>(
  desc: D,
  read: (found: Uint8Array<ArrayBuffer>) => MessageShape<D> | null,
  common: Arbitrary<MessageInitShape<D>>,
  uncommon: Arbitrary<MessageInitShape<D>>,
): void {
  const write = (value: MessageInitShape<D>): Uint8Array<ArrayBuffer> =>
    toBinary(desc, create(desc, value)).slice();

  test("the hand-written decoder decodes every common request", () => {
    fc.assert(
      fc.property(common, (value) => {
        expect(read(write(value))).toEqual(create(desc, value));
      }),
    );
  });

  test("the hand-written decoder matches the generated code or returns null for uncommon and corrupted requests", () => {
    const damage = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 3 });
    let readCount = 0;
    fc.assert(
      fc.property(fc.oneof(common, uncommon), damage, (value, corruptions) => {
        const damaged = write(value);
        for (const [at, byte] of corruptions)
          if (damaged.length > 0) damaged[at % damaged.length] = byte;
        const found = read(damaged);
        if (found === null) return;
        readCount += 1;
        expect(found).toEqual(fromBinary(desc, damaged));
      }),
      { numRuns: 2000 },
    );
    expect(readCount).toBeGreaterThan(100);
  });
}

describe("PutRequest", () => {
  const common = fc.record({ key: bytes, value: bytes, prevKv: bool });
  const uncommon = fc.record({ key: bytes, lease: int64, ignoreValue: bool, ignoreLease: bool });
  testDecoder(PutRequestSchema, readPutRequest, common, uncommon);
});

describe("RangeRequest", () => {
  const common = fc.record({ key: bytes, rangeEnd: bytes, serializable: bool });
  const uncommon = fc.record({
    key: bytes,
    limit: int64,
    revision: int64,
    sortOrder: fc.constantFrom<(0 | 1 | 2)[]>(0, 1, 2),
    sortTarget: fc.constantFrom<(0 | 1 | 4)[]>(0, 1, 4),
    keysOnly: bool,
    countOnly: bool,
    minModRevision: int64,
    maxCreateRevision: int64,
  });
  testDecoder(RangeRequestSchema, readRangeRequest, common, uncommon);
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
  test("the hand-written encoder matches the generated code for every common response", () => {
    fc.assert(
      fc.property(common, (value) => {
        expect(write(value)).toEqual(toBinary(desc, create(desc, value)));
      }),
    );
  });

  test("the hand-written encoder matches the generated code or returns null for uncommon responses", () => {
    fc.assert(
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
    fc.record({ header }),
    uncommon as Arbitrary<MessageInitShape<typeof PutResponseSchema>>,
  );
});

describe("RangeResponse", () => {
  const kvs = fc.array(keyValue, { maxLength: 1 });
  const uncommon = fc.record({ header: anyHeader, kvs: fc.array(anyKeyValue), count: int64 });
  testEncoder(
    RangeResponseSchema,
    writeRangeResponse,
    fc.record({ header, kvs, more: bool, count: safeBigInt }),
    uncommon as Arbitrary<MessageInitShape<typeof RangeResponseSchema>>,
  );
});
