/**
 * Tests that the hand-written AppendEntries and ReadIndex codec either matches the generated code
 * or returns null.
 */
import { fromBinary, toBinary } from "@bufbuild/protobuf";
import * as fc from "fast-check";
import { envelope as sent, heartbeat } from "@raftarium/node/testing";
import type { AppendEntries } from "@raftarium/raft";
import { describe, expect, test } from "vitest";
import { decodeAppendFrame, encodeAppendFrame, encodeLargeAppendFrame } from "./append-codec.ts";
import { encodeFrame, frameFromWire, frameToWire } from "./frame.ts";
import type { Envelope } from "./envelope.ts";
import { FrameSchema } from "../gen/raftarium/raft/v1/raft_pb.ts";
import { envelope, messages } from "../testing/arbitraries.ts";
import { WireReader, WireWriter } from "../base/wire.ts";

const appendEnvelope = envelope(
  fc.oneof(
    messages["append-entries"],
    messages["append-entries-response"],
    messages["read-index"],
    messages["read-index-response"],
  ),
);

const encodeWithGenerated = (value: Envelope): Uint8Array =>
  toBinary(FrameSchema, frameToWire({ kind: "envelope", envelope: value }));

/** Decodes an envelope with the generated code. Returns null if the bytes are rejected. */
function decodeWithGenerated(bytes: Uint8Array): Envelope | null {
  try {
    const frame = frameFromWire(fromBinary(FrameSchema, bytes));
    return frame.kind === "envelope" ? frame.envelope : null;
  } catch {
    return null;
  }
}

test("encodeAppendFrame produces the same bytes as the generated code", async () => {
  await fc.assert(
    fc.property(appendEnvelope, (value) => {
      expect(encodeAppendFrame(value)).toEqual(encodeWithGenerated(value));
    }),
  );
});

test.each([[[70_000]], [[0, 70_000, 70_001, 9]], [[5000, 70_000]]])(
  "encodeLargeAppendFrame shares large entries and matches the generated code: sizes %j",
  (sizes) => {
    const entries = sizes.map((size, at) => {
      const data = new Uint8Array(size).fill(at + 1);
      return { index: at + 1, term: 1, kind: "command" as const, data };
    });
    const value = sent({ ...(heartbeat() as AppendEntries), entries });
    const buffers = encodeLargeAppendFrame(value)!;
    // A later frame must not overwrite the pooled parts of this one.
    expect(encodeAppendFrame(sent(heartbeat()))).not.toBeNull();
    for (const { data } of entries) expect(buffers.includes(data)).toBe(data.length > 60_000);
    expect(Buffer.concat(buffers).equals(encodeWithGenerated(value))).toBe(true);
  },
);

test("decodeAppendFrame decodes the bytes that the generated code produces", async () => {
  await fc.assert(
    fc.property(appendEnvelope, (value) => {
      expect(decodeAppendFrame(encodeWithGenerated(value))).toEqual(value);
    }),
  );
});

test("decodeAppendFrame matches the generated code or returns null for corrupted bytes", async () => {
  let readCount = 0;
  const damage = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1, maxLength: 3 });
  await fc.assert(
    fc.property(appendEnvelope, damage, (value, corruptions) => {
      const bytes = encodeWithGenerated(value);
      for (const [at, byte] of corruptions) bytes[at % bytes.length] = byte;
      const read = decodeAppendFrame(bytes);
      if (read === null) return;
      readCount += 1;
      expect(read).toEqual(decodeWithGenerated(bytes));
    }),
    { numRuns: 3000 },
  );
  expect(readCount).toBeGreaterThan(100);
});

describe("fallback to the generated code", () => {
  const others = Object.entries(messages).filter(
    ([type]) => !/^(append-entries|read-index)/.test(type),
  );

  test.each(others)("the append codec returns null for a %s message", async (_type, message) => {
    await fc.assert(
      fc.property(envelope(message), (value) => {
        expect(encodeAppendFrame(value)).toBeNull();
        expect(decodeAppendFrame(encodeWithGenerated(value))).toBeNull();
      }),
    );
  });

  test("encodeAppendFrame returns null for an invalid value, and encodeFrame then names the field", async () => {
    const bad = fc.constantFrom<unknown>(-1, 1.5, Number.NaN, 2 ** 53, "1", null, undefined);
    await fc.assert(
      fc.property(appendEnvelope, bad, fc.nat(), (value, wrong, at) => {
        const numbers = Object.keys(value).filter((name) => name !== "message");
        const name = numbers[at % numbers.length] ?? "source";
        const broken = { ...value, [name]: wrong } as unknown as Envelope;
        expect(encodeAppendFrame(broken)).toBeNull();
        const inside = Object.entries(value.message).filter(
          ([, found]) => found !== value.message.type,
        );
        const [field = "term"] = inside[at % inside.length] ?? [];
        const message = { ...value.message, [field]: wrong };
        expect(encodeAppendFrame({ ...value, message })).toBeNull();
        expect(() => encodeFrame({ kind: "envelope", envelope: broken })).toThrow(/Envelope\./);
      }),
    );
  });

  test("decodeAppendFrame returns null for an envelope with two messages, of which the last one wins", () => {
    const [first, second] = [1, 2].map((term) => encodeWithGenerated(sent(heartbeat(term))));
    const both = Uint8Array.of(
      0x12,
      first!.length - 2 + 4,
      ...first!.slice(2),
      ...second!.slice(-4),
    );
    expect(decodeWithGenerated(both)?.message.term).toBe(2);
    expect(decodeAppendFrame(both)).toBeNull();
  });
});

test("a varint of any size round-trips, even if the writer starts with no capacity", () => {
  for (let exponent = 0; exponent <= 53; exponent += 1) {
    for (const value of [2 ** exponent - 1, 2 ** exponent, 2 ** exponent + 1]) {
      if (value > Number.MAX_SAFE_INTEGER || value === 0) continue;
      const writer = new WireWriter(0);
      writer.number(1, value);
      const reader = new WireReader(writer.finish()!);
      expect([reader.varint(), reader.varint()]).toEqual([8, value]);
      expect(reader).toMatchObject({ ok: true, at: writer.length });
    }
  }
});
