/**
 * Fuzzes the hand-written codecs against the generated ones. The mutations keep the lengths of
 * enclosing messages valid, so they reach nested fields. Set FUZZ_RUNS for a longer campaign.
 */
import { create, fromBinary, toBinary, type DescMessage } from "@bufbuild/protobuf";
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { EnvelopeSchema, FrameSchema } from "./gen/raftarium/raft/v1/raft_pb.ts";
import { decodeAppendFrame } from "./peer/append-codec.ts";
import type { Frame } from "./peer/envelope.ts";
import { decodeForwardedFrame } from "./peer/forwarded-codec.ts";
import { decodeFrame, encodeFrame, frameFromWire } from "./peer/frame.ts";
import { messageArbitraryOf } from "./testing/wire.ts";

const RUNS = Number(process.env["FUZZ_RUNS"] ?? 1000);
/** Only a campaign uses a random seed, so that the ordinary test run is reproducible. */
const SEED = process.env["FUZZ_RUNS"] === undefined ? {} : { seed: Date.now() };

/** A field on the wire. `padding` adds redundant bytes to its tag, its varint or its length. */
interface WireField {
  number: number;
  value: bigint | Uint8Array | WireField[];
  padding: readonly [tag: number, value: number];
}

function parse(desc: DescMessage, bytes: Uint8Array): WireField[] {
  const fields: WireField[] = [];
  for (const reader = new BinaryReader(bytes); reader.pos < reader.len;) {
    const [number, wireType] = reader.tag();
    const nested = desc.fields.find((field) => field.number === number)?.message;
    const value = wireType === WireType.Varint ? BigInt(reader.uint64()) : reader.bytes();
    const isNested = nested !== undefined && typeof value !== "bigint";
    fields.push({ number, value: isNested ? parse(nested, value) : value, padding: [0, 0] });
  }
  return fields;
}

function varint(value: bigint, padding: number): number[] {
  const groups: number[] = [];
  for (let rest = value; rest > 0n || groups.length === 0; rest >>= 7n)
    groups.push(Number(rest & 0x7fn));
  groups.push(...new Uint8Array(padding));
  return groups.map((group, at) => (at < groups.length - 1 ? group | 0x80 : group));
}

function serialize(fields: readonly WireField[]): number[] {
  return fields.flatMap(({ number, value, padding }) => {
    const tag = varint(BigInt(8 * number + (typeof value === "bigint" ? 0 : 2)), padding[0]);
    if (typeof value === "bigint") return [...tag, ...varint(value, padding[1])];
    const bytes = Array.isArray(value) ? serialize(value) : value;
    return [...tag, ...varint(BigInt(bytes.length), padding[1]), ...bytes];
  });
}

/** Returns each field at every depth, as the list that holds it and its index there. */
function placesIn(fields: WireField[]): [WireField[], number][] {
  return fields.flatMap(({ value }, at): [WireField[], number][] => [
    [fields, at],
    ...(Array.isArray(value) ? placesIn(value) : []),
  ]);
}

const EDGE_VALUES = [
  ...[0n, 31n, 32n, 53n, 63n].flatMap((bits) => [2n ** bits - 1n, 2n ** bits, 2n ** bits + 1n]),
  // An empty string, a byte order mark, invalid UTF-8 and an encoded surrogate.
  ...[[], [0xef, 0xbb, 0xbf, 0x61], [0xff], [0xed, 0xa0, 0x80]].map((bytes) =>
    Uint8Array.from(bytes),
  ),
];

type Mutation = (list: WireField[], at: number, choice: number) => unknown;
const MUTATIONS: readonly Mutation[] = [
  (list, at) => list.splice(at, 1),
  (list, at) => list.push(structuredClone(list[at]!)),
  (list, at) => list.push({ ...list[at]!, value: [] }),
  (list, at) => list.unshift(...list.splice(at, 1)),
  (list, at, choice) => (list[at]!.number = choice % 17),
  (list, at, choice) => (list[at]!.value = EDGE_VALUES[choice % EDGE_VALUES.length]!),
  (list, at, choice) => (list[at]!.padding = choice % 2 === 0 ? [choice % 9, 0] : [0, choice % 11]),
];

const mutations = fc.array(fc.tuple(fc.nat(MUTATIONS.length - 1), fc.nat(), fc.nat()), {
  maxLength: 3,
});
const byteEdits = fc.oneof(
  fc.constant([]),
  fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 2 }),
);

function inputsOf(desc: DescMessage, messages: fc.Arbitrary<object>) {
  return fc.tuple(messages, mutations, byteEdits).map(([message, list, edits]) => {
    const fields = parse(desc, toBinary(desc, create(desc, message as never)));
    for (const [mutation, place, choice] of list) {
      const places = placesIn(fields);
      if (places.length > 0) MUTATIONS[mutation]!(...places[place % places.length]!, choice);
    }
    const bytes = Uint8Array.from(serialize(fields));
    for (const [at, byte] of edits) bytes[at % bytes.length] = byte;
    return bytes;
  });
}

function framesOf(kind: "requests" | "answers") {
  return messageArbitraryOf(FrameSchema.field[kind].message!).map((value) => ({
    content: { case: kind, value },
  }));
}

function envelopesOf(type: keyof typeof EnvelopeSchema.field) {
  const messages = messageArbitraryOf(EnvelopeSchema.field[type].message!);
  return fc.tuple(messageArbitraryOf(EnvelopeSchema), messages).map(([envelope, value]) => ({
    // Only the envelope of a vote response has a refusal.
    content: {
      case: "envelope",
      value: { ...envelope, refusal: undefined, message: { case: type, value } },
    },
  }));
}

function decodeAppend(input: Uint8Array): object | null {
  const envelope = decodeAppendFrame(input);
  return envelope && { kind: "envelope", envelope };
}

const CODECS = [
  ["forwarded requests", framesOf("requests"), decodeForwardedFrame],
  ["forwarded responses", framesOf("answers"), decodeForwardedFrame],
  ["AppendEntries", envelopesOf("appendEntries"), decodeAppend],
  ["AppendEntries responses", envelopesOf("appendEntriesResponse"), decodeAppend],
  ["ReadIndex", envelopesOf("readIndex"), decodeAppend],
  ["ReadIndex responses", envelopesOf("readIndexResponse"), decodeAppend],
] as const;

test.each(CODECS)(
  "the decoder of %s returns null or what the generated code returns",
  async (_name, messages, decode) => {
    let decodedCount = 0;
    const property = fc.property(inputsOf(FrameSchema, messages), (input) => {
      const decoded = decode(input);
      if (decoded === null) return;
      decodedCount += 1;
      expect(decoded).toEqual(frameFromWire(fromBinary(FrameSchema, input)));
    });
    await fc.assert(property, { numRuns: RUNS, ...SEED });
    expect(decodedCount).toBeGreaterThan(0);
  },
);

/** The encoder omits a `logIndex` of 0, which means that the request wrote no entry. */
function withoutZeroLogIndex(frame: Frame): object {
  if (frame.kind !== "answers") return frame;
  const answers = frame.answers.map((answer) => ({
    ...answer,
    logIndex: answer.logIndex || undefined,
  }));
  return { ...frame, answers };
}

// The messages are generated from the schema, so a new field fails here until its codec knows it.
test.each(CODECS)(
  "the hand-written codec of %s keeps every field of raft.proto",
  async (_name, messages: fc.Arbitrary<object>) => {
    const property = fc.property(messages, (message) => {
      const frame = frameFromWire(create(FrameSchema, message));
      const bytes = encodeFrame(frame);
      const expected = withoutZeroLogIndex(frame);
      expect(frameFromWire(fromBinary(FrameSchema, bytes))).toEqual(expected);
      expect(decodeFrame(bytes)).toEqual(expected);
    });
    await fc.assert(property, { numRuns: Math.ceil(RUNS / 10), ...SEED });
  },
);
