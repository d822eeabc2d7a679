/** Tests the conversion of observations to and from their protobuf messages. */
import { create, equals, fromBinary, toBinary, type MessageInitShape } from "@bufbuild/protobuf";
import type { Observation } from "@raftarium/observer";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { CodecError } from "../base/codec-error.ts";
import {
  Health,
  MessageKind,
  ObservationSchema,
  Role,
  type Observation as WireObservation,
} from "../gen/raftarium/observer/v1/observer_pb.ts";
import { SetLinkRequestSchema } from "../gen/raftarium/playground/v1/playground_pb.ts";
import {
  healths,
  linkFromWire,
  observationFromWire,
  observationToWire,
  roles,
} from "./observation.ts";
import type { MissingFields } from "../base/field-coverage.ts";
import { messageArbitraryOf } from "../testing/wire.ts";

type ExpectNoneMissing<Missing extends string> = [Missing] extends [never]
  ? true
  : `no protobuf field for ${Missing}`;

test("every field of an observation has a corresponding protobuf field", () => {
  // If a field is missing from the proto, this line fails to compile and the error names the field.
  const isComplete: ExpectNoneMissing<MissingFields<Observation, WireObservation>> = true;
  expect(isComplete).toBe(true);
});

describe("observation round trip", () => {
  const [body] = ObservationSchema.oneofs;
  test.each(body!.fields.map((field) => [field.name, field] as const))(
    "a %s observation round-trips through the wire format",
    async (_name, field) => {
      const message = messageArbitraryOf(ObservationSchema);
      const value = messageArbitraryOf(field.message!).map((each) => ({
        case: field.localName,
        value: each,
      }));
      const wire = fc.tuple(message, value).map(([rest, one]) => ({ ...rest, body: one }));
      await fc.assert(
        fc.property(wire, (sent) => {
          const plain = observationFromWire(sent as unknown as WireObservation);
          const again = fromBinary(
            ObservationSchema,
            toBinary(ObservationSchema, observationToWire(plain)),
          );
          expect(observationFromWire(again)).toEqual(plain);
          expect(equals(ObservationSchema, again, sent as unknown as WireObservation)).toBe(true);
        }),
        { numRuns: 50 },
      );
    },
  );
});

test("an attached node that reports no timing, such as an etcd member, round-trips", () => {
  const body = { kind: "attached", clockErrorUs: 0, program: "etcd 3.4.23" } as const;
  const observation = { nodeId: 1, incarnation: 1, sequence: 0, timeUs: 0, body };
  expect(observationFromWire(observationToWire(observation))).toEqual(observation);
});

test("linkFromWire converts a SetLinkRequest to a LinkView", () => {
  const request = create(SetLinkRequestSchema, {
    source: 1n,
    target: 2n,
    delayMs: 40,
    messageKinds: [MessageKind.PRE_VOTE],
  });
  expect(linkFromWire(request)).toEqual({
    source: 1,
    target: 2,
    cut: false,
    delayMs: 40,
    jitterMs: 0,
    dropRate: 0,
    duplicateRate: 0,
    messageKinds: ["pre-vote"],
  });
});

test("Role and Health values convert to names, and UNSPECIFIED converts to null", () => {
  expect(roles.fromWire(Role.PRE_CANDIDATE)).toBe("pre-candidate");
  expect(roles.toWire("learner")).toBe(Role.LEARNER);
  expect(roles.fromWire(Role.UNSPECIFIED)).toBeNull();
  expect(healths.toWire("crashed")).toBe(Health.CRASHED);
  expect(healths.toWire(null)).toBe(Health.UNSPECIFIED);
  expect(() => roles.fromWire(99 as Role)).toThrow(
    "cannot decode raftarium.observer.v1.Role: expected one of 1 (follower), 2 (pre-candidate)",
  );
});

const decode = (init: MessageInitShape<typeof ObservationSchema>) => () =>
  observationFromWire(create(ObservationSchema, init));
const decodeRole = (role: number) =>
  decode({ body: { case: "roleChanged", value: { role: role as Role } } });

describe("invalid observations", () => {
  test("observationFromWire rejects an unsafe integer and names the field", () => {
    const far = decode({ nodeId: 2n ** 53n, body: { case: "gap", value: {} } });
    expect(far).toThrow(
      "cannot decode raftarium.observer.v1.Observation.node_id: " +
        "expected at most 2^53 - 1, got 9007199254740992",
    );
    expect(far).toThrow(CodecError);
  });

  test("observationFromWire rejects an observation without a body", () => {
    expect(decode({})).toThrow(/Observation\.body: expected one of role-changed, .*, got nothing/);
  });

  test("observationFromWire rejects an unspecified or unknown enum value", () => {
    expect(decodeRole(0)).toThrow(/RoleChanged\.role: expected one of 1 \(follower\), .*, got 0/);
    expect(decodeRole(77)).toThrow(/got 77/);
  });

  test("observationFromWire rejects an observation that lacks a required nested message", () => {
    expect(decode({ body: { case: "progressChanged", value: {} } })).toThrow(
      /ProgressChanged\.progress: expected a value, got nothing/,
    );
  });

  test("observationToWire rejects out-of-range numbers, unknown kinds and wrong types", () => {
    const stamp = { nodeId: 1, incarnation: 1, sequence: 1, timeUs: 0 };
    const encode =
      (body: object, overrides: object = {}) =>
      () =>
        observationToWire({ ...stamp, ...overrides, body } as never);
    expect(encode({ kind: "gap", droppedCount: -1 })).toThrow(
      /Gap\.dropped_count: expected a whole number from 0 to 2\^53 - 1, got -1/,
    );
    expect(encode({ kind: "gap", droppedCount: 1 }, { timeUs: 0.5 })).toThrow(/time_us/);
    expect(encode({ kind: "whisper" })).toThrow(/body: expected kind to be one of .*got whisper/);
    expect(encode({ kind: "gap" })).toThrow(/dropped_count: .*got undefined/);
    const health = { kind: "health-changed", health: "running", address: "", cause: "" };
    expect(encode({ ...health, lastWords: "", pid: 2 ** 32 })).toThrow(
      /pid: expected a whole number from 0 to 2\^32 - 1, got 4294967296/,
    );
    expect(encode({ ...health, pid: 1 })).toThrow(/last_words: expected a string, got undefined/);
    const configuration = { voters: [], votersOutgoing: [], learners: [], addresses: { a: "" } };
    const changed = { kind: "configuration-changed", configuration, index: 1, committed: true };
    expect(encode(changed)).toThrow(/addresses: expected keys of at most 2\^53 - 1, got a/);
  });
});
