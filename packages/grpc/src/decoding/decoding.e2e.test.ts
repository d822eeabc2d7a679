/** Tests the scans of requests against the generated decoders. */
import { create, fromBinary, fromJsonString, toBinary, toJsonString } from "@bufbuild/protobuf";
import { TxnRequestSchema, WatchRequestSchema, type TxnRequest } from "@raftarium/protocol/etcd";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { RequestDecoder, type UndecodableRequest } from "./decoder.ts";
import { readMessages } from "./json-reader.ts";
import { scanJson } from "./json-scanner.ts";
import { DEFAULT_REQUEST_LIMITS, type RequestLimits } from "./limits.ts";
import { scanProtobuf } from "./protobuf-scanner.ts";

const key = fc.uint8Array({ maxLength: 6 });
const { txn: txnInit } = fc.letrec<{ txn: object; operation: object }>((tie) => ({
  txn: fc.record({
    compare: fc.array(fc.record({ key }), { maxLength: 4 }),
    success: fc.array(tie("operation"), { maxLength: 3 }),
    failure: fc.array(tie("operation"), { maxLength: 3 }),
  }),
  operation: fc.record({
    request: fc.oneof(
      { maxDepth: 3 },
      fc.record({
        case: fc.constant("requestPut"),
        value: fc.record({ key, lease: fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n) }),
      }),
      fc.record({ case: fc.constant("requestTxn"), value: tie("txn") }),
    ),
  }),
}));
const txns = txnInit.map((init) => create(TxnRequestSchema, init));

/** Returns a txn's operation count, as etcd computes it for its limit on operations. */
function widthOf({ compare, success, failure }: TxnRequest): number {
  const nested = [...success, ...failure].map(({ request }) =>
    request.case === "requestTxn" ? widthOf(request.value) : 0,
  );
  return Math.max(compare.length, success.length, failure.length) + Math.max(0, ...nested);
}

const limitsWith = (overrides: Partial<RequestLimits>) => ({
  ...DEFAULT_REQUEST_LIMITS,
  ...overrides,
});

function errorOf(run: () => unknown): Error | null {
  try {
    run();
    return null;
  } catch (error) {
    return error as Error;
  }
}

/** Replaces a few bytes of the input, or inserts them. */
function mutated(inputs: fc.Arbitrary<Uint8Array>, byte: fc.Arbitrary<number>) {
  const edits = fc.array(fc.tuple(fc.nat(), fc.nat(1), byte), { maxLength: 3 });
  return fc.tuple(inputs, edits).map(([input, list]) => {
    const bytes = [...input];
    for (const [at, removed, added] of list) bytes.splice(at % (bytes.length + 1), removed, added);
    return Buffer.from(bytes);
  });
}

test("the protobuf and JSON scanners accept a txn if and only if it is within etcd's limit on operations", async () => {
  const property = fc.property(txns, fc.boolean(), (txn, useProtoFieldName) => {
    const binary = toBinary(TxnRequestSchema, txn);
    const json = Buffer.from(
      toJsonString(TxnRequestSchema, txn, { useProtoFieldName, prettySpaces: 1 }),
    );
    for (const scan of [
      (limits: RequestLimits) => scanProtobuf(TxnRequestSchema, binary, limits),
      (limits: RequestLimits) => scanJson(TxnRequestSchema, json, 0, limits),
    ]) {
      const width = widthOf(txn);
      expect(errorOf(() => scan(limitsWith({ elementsMax: width })))).toBeNull();
      if (width > 0)
        expect(() => scan(limitsWith({ elementsMax: width - 1 }))).toThrow("elements in a list");
    }
  });
  await fc.assert(property);
});

test("the generated decoder finds no more operations in corrupt bytes than the scan counted", async () => {
  const inputs = mutated(
    txns.map((txn) => toBinary(TxnRequestSchema, txn)),
    fc.nat(255),
  );
  const countOf = ({ compare, success, failure }: TxnRequest): number =>
    [...success, ...failure].reduce(
      (sum, { request }) => sum + 1 + (request.case === "requestTxn" ? countOf(request.value) : 0),
      compare.length,
    );
  const property = fc.property(inputs, (bytes) => {
    let fields = 0;
    if (errorOf(() => (fields = scanProtobuf(TxnRequestSchema, bytes, DEFAULT_REQUEST_LIMITS))))
      return;
    expect(countOf(fromBinary(TxnRequestSchema, bytes))).toBeLessThanOrEqual(fields);
  });
  await fc.assert(property, { numRuns: 1000 });
});

test("the JSON reader returns the same message as the generated parser for any text that the parser accepts", async () => {
  const texts = txns.map((txn) => Buffer.from(toJsonString(TxnRequestSchema, txn)));
  const inputs = mutated(texts, fc.constantFrom(...Buffer.from('{}[]",:\\ \n0-.eAu')));
  const property = fc.property(inputs, (body) => {
    let expected: unknown;
    const options = { ignoreUnknownFields: true };
    if (errorOf(() => (expected = fromJsonString(TxnRequestSchema, body.toString(), options))))
      return;
    const [read] = readMessages(TxnRequestSchema, body, new RequestDecoder());
    expect(read).toEqual(expected);
  });
  await fc.assert(property, { numRuns: 500 });
});

const repeated = (bytes: number[], count: number) =>
  Buffer.alloc(bytes.length * count, Buffer.from(bytes));

test.each([
  ["unknown fields", repeated([0x78, 0], 5000), "4096 fields"],
  ["one field that is repeated", repeated([0x1a, 0], 5000), "4096 fields"],
  ["nested groups", repeated([0x7b], 5000), "100 levels"],
  [
    "a packed list",
    Buffer.from([0x0a, 0xd3, 0x0f, 0x2a, 0xd0, 0x0f, ...repeated([1], 2000)]),
    "1024 elements",
  ],
  ["a message under a varint tag", Buffer.from([0x08, 0x02, 0x28, 0x01]), "wrong wire type"],
])("the protobuf scan rejects %s", (_name, bytes, text) => {
  expect(() => scanProtobuf(WatchRequestSchema, bytes, DEFAULT_REQUEST_LIMITS)).toThrow(text);
});

test.each([
  ["a list under an escaped name", `{"\\u0063ompare":[${"{},".repeat(2000)}{}]}`, "1024 elements"],
  ["a list in an unknown field", `{"x":[${"0,".repeat(5000)}0]}`, "4096 fields"],
  ["a member that is repeated", `{${'"compare":[],'.repeat(5000)}"x":0}`, "4096 fields"],
  ["nested arrays", `{"x":${"[".repeat(5000)}`, "100 levels"],
  ["nested objects", '{"x":'.repeat(5000), "100 levels"],
  ["a long number", `{"x":${"1".repeat(5000)}}`, "128 characters"],
  ["a long number in quotes", `{"compare":[{"lease":"${"1".repeat(500)}"}]}`, "128 characters"],
  ["a long string", `{"x":"${"a".repeat(50_000)}"}`, "30000 bytes"],
  ["a long string of quotes", `{"x":"${'\\"'.repeat(50_000)}"}`, "30000 bytes"],
])("the JSON scan rejects %s", (_name, json, text) => {
  const limits = limitsWith({ payloadBytesMax: 30_000 });
  expect(() => scanJson(TxnRequestSchema, Buffer.from(json), 0, limits)).toThrow(text);
});

test("a request that exceeds a limit is never decoded", () => {
  const read = new RequestDecoder().protobufReader(TxnRequestSchema, () => expect.unreachable());
  const request = read(repeated([0x0a, 0], 2000));
  expect((request as UndecodableRequest).error.details).toContain("1024 elements");
});
