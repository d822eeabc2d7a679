/** Tests the hand-written codec for forwarded requests against the generated code. */
import { fromBinary, toBinary } from "@bufbuild/protobuf";
import { concatenateBytes } from "@raftarium/bytes";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { decodeFrame, encodeFrame, frameFromWire, frameToWire } from "./frame.ts";
import { FrameSchema } from "../gen/raftarium/raft/v1/raft_pb.ts";
import { decodeForwardedFrame, encodeLargeResponseFrame } from "./forwarded-codec.ts";

const number = fc.oneof(fc.nat(300), fc.maxSafeNat());
const logIndex = number.filter((index) => index > 0);
const text = fc.string({ unit: "grapheme", maxLength: 20 });
const headers = fc.array(fc.record({ name: text, value: text }), { maxLength: 3 });
const message = fc.uint8Array({ maxLength: 300 });
const frames = fc.oneof(
  fc.record({
    kind: fc.constant("requests" as const),
    requests: fc.array(
      fc.record({ id: number, method: text, message, patienceMs: number, headers }),
      { maxLength: 5 },
    ),
  }),
  fc.record({
    kind: fc.constant("answers" as const),
    answers: fc.array(
      fc.record(
        { id: number, code: fc.nat(16), details: text, message, headers, logIndex },
        { requiredKeys: ["id", "code", "details", "message", "headers"] },
      ),
      { maxLength: 5 },
    ),
  }),
);

test("forwarded frames encode to the same bytes as with the generated code, and round-trip", async () => {
  await fc.assert(
    fc.property(frames, (frame) => {
      const bytes = encodeFrame(frame);
      expect(bytes).toEqual(toBinary(FrameSchema, frameToWire(frame)));
      expect(decodeForwardedFrame(bytes)).toEqual(frame);
      expect(frameFromWire(fromBinary(FrameSchema, bytes))).toEqual(frame);
    }),
  );
});

test("a large response is encoded without being copied", () => {
  const large = new Uint8Array(64 * 1024).fill(7);
  const response = { id: 3, code: 0, details: "", message: large, headers: [], logIndex: 9 };
  const frame = { kind: "answers", answers: [response] } as const;
  const buffers = encodeLargeResponseFrame(frame)!;
  expect(buffers.includes(large)).toBe(true);
  expect(concatenateBytes(buffers).join()).toBe(encodeFrame(frame).join());
});

test("an unknown field in a forwarded request falls back to the generated code, which skips it", () => {
  const frame = {
    kind: "requests",
    requests: [{ id: 1, method: "/a/B", message: new Uint8Array(2), patienceMs: 5, headers: [] }],
  } as const;
  const bytes = encodeFrame(frame);
  // Append an unknown varint field with number 15 to the request.
  const later = Uint8Array.of(...bytes, 0x78, 7);
  later[1] = (later[1] as number) + 2;
  later[3] = (later[3] as number) + 2;
  expect(decodeForwardedFrame(later)).toBeNull();
  expect(decodeFrame(later)).toEqual(frame);
});
