/**
 * Property tests that compare the key-value state machine with the reference model and check its
 * codecs.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { withKnobs } from "@raftarium/knobs";
import { decodeResult } from "./codec/result.ts";
import { decodeCommand, decodeRange, encodeCommand, encodePut } from "./codec/command.ts";
import { createKv, type KvMachine } from "./state-machine.ts";
import { commandArbitrary, keyArbitrary, rangeArbitrary } from "./testing/arbitrary.ts";
import { ReferenceModel, normalizeResult, textOfBytes } from "./testing/reference-model.ts";
import { apply, del, put, WHOLE_STORE_RANGE } from "./testing/requests.ts";
import type { Command, KeyCommand, KeyValue, Operation } from "./types.ts";
import { validate } from "./validate.ts";
import { eventsOfKey } from "./watch/events.ts";

const encodeRange = (range: Operation): Uint8Array => encodeCommand(range as Command);

/** `pnpm test:slow` multiplies the size of these tests by ten. */
const SCALE = Number(process.env["TEST_SCALE"] ?? 1);

// Each test has thousands of runs, which take many seconds on a busy host.

const stepsArbitrary = fc.array(
  fc.oneof(
    { weight: 6, arbitrary: fc.record({ command: commandArbitrary }) },
    { weight: 3, arbitrary: fc.record({ range: rangeArbitrary }) },
    { weight: 1, arbitrary: fc.constant({ restored: true as const }) },
  ),
  { minLength: 1, maxLength: 40 },
);

function copyOf(machine: KvMachine, chunkBytes: number): KvMachine {
  const copy = createKv();
  const restore = copy.restore();
  for (const chunk of machine.snapshot()) {
    for (let at = 0; at < chunk.length; at += chunkBytes)
      restore.write(chunk.subarray(at, at + chunkBytes));
  }
  restore.end();
  return copy;
}

function bytesOfSnapshot(machine: KvMachine): Buffer {
  return Buffer.concat([...machine.snapshot()]);
}

test("the store matches the reference model, before and after a restore from its snapshot", async () => {
  let compared = 0;
  await fc.assert(
    fc.property(stepsArbitrary, (steps) => {
      const model = new ReferenceModel();
      let machine = createKv();
      for (const step of steps) {
        if ("restored" in step) {
          machine = copyOf(machine, 3);
        } else if ("range" in step) {
          const expected = model.range(step.range);
          expect(normalizeResult(machine.range(step.range))).toEqual(expected);
          const response = machine.query(encodeRange(step.range));
          expect(normalizeResult(decodeResult(response))).toEqual(expected);
          compared += 1;
        } else {
          const validationError = validate(step.command);
          const { result, changes, isPartial } = machine.apply(encodeCommand(step.command), 1);
          if (validationError !== null) {
            expect(result).toEqual(validationError);
            continue;
          }
          const before = model.newest;
          expect(normalizeResult(result)).toEqual(model.apply(step.command));
          compared += 1;
          // Replaying the reported changes on the old state must produce the new state.
          const state = new Map([...before].map(([key, { value }]) => [key, value]));
          for (const { key, value } of changes) {
            if (value === null) state.delete(textOfBytes(key));
            else state.set(textOfBytes(key), textOfBytes(value));
          }
          const after = new Map([...model.newest].map(([key, { value }]) => [key, value]));
          if (isPartial === true) expect(machine.rows(after.size + 1)).toHaveLength(after.size);
          else expect(state).toEqual(after);
        }
      }
      expect(machine.stats().revision).toBe(model.revision);
      expect(machine.stats().compactedRevision).toBe(model.compacted);
    }),
    { numRuns: 200 * SCALE },
  );
  expect(compared).toBeGreaterThan(500 * SCALE);
});

const historyStepArbitrary = fc.record({
  action: fc.constantFrom("put", "put", "put", "leased put", "delete", "compact", "restore"),
  key: fc.constantFrom("a", "b", "c"),
  value: fc.string({ maxLength: 10 }),
  age: fc.oneof(fc.nat(15), fc.nat(80)),
});

/** Compares the events of a key after `revision` with the differences between the model's states. */
function expectEventsAfter(
  machine: KvMachine,
  model: ReferenceModel,
  key: string,
  revision: number,
): void {
  const expected = [];
  for (let at = revision + 1; at <= model.revision; at += 1) {
    const [before, after] = [model.stateAt(at - 1).get(key), model.stateAt(at).get(key)];
    if (before?.modRevision !== after?.modRevision)
      expected.push([at, before?.value ?? null, after?.value ?? null]);
  }
  const events = [...eventsOfKey(machine.store(), key, revision + 1, model.revision)];
  const textOf = (kv: KeyValue | null): string | null => kv && textOfBytes(kv.value);
  expect(events.map((event) => [event.revision, textOf(event.prevKv), textOf(event.kv)])).toEqual(
    expected,
  );
}

test.each([1, 2])(
  "past reads and events match the reference model with an index interval of %i",
  async (interval) => {
    const knobs = {
      "store.packedVersionsMax": 3,
      "versionLog.blockBytes": 96,
      "versionLog.indexInterval": interval,
    };
    const property = fc.property(fc.array(historyStepArbitrary, { minLength: 80 }), (steps) =>
      withKnobs(knobs, () => {
        const model = new ReferenceModel();
        let machine = createKv();
        const run = (command: Parameters<typeof apply>[1]): void =>
          expect(normalizeResult(apply(machine, command))).toEqual(
            model.apply(command as KeyCommand),
          );
        run({ kind: "lease-grant", id: 7n, ttl: 10 });
        for (const { action, key, value, age } of steps) {
          const revision = Math.max(1, model.compacted, model.revision - age);
          if (action === "restore") machine = copyOf(machine, 50);
          else if (action === "compact") run({ kind: "compact", revision });
          else if (action === "delete") run(del(key));
          else
            run(put(key, value, { prevKv: true, ...(action === "leased put" && { lease: 7n }) }));
          const request = { kind: "range", ...WHOLE_STORE_RANGE, revision } as const;
          expect(normalizeResult(machine.range(request))).toEqual(model.range(request));
          expectEventsAfter(machine, model, key, revision);
        }
      }),
    );
    await fc.assert(property, { numRuns: 10 * SCALE });
  },
);

test("stores that applied the same commands write identical snapshots, even if pruning differs", async () => {
  await fc.assert(
    fc.property(fc.array(commandArbitrary, { maxLength: 30 }), (commands) => {
      const straight = createKv();
      const held = createKv();
      const holding = held.snapshot();
      let restored = createKv();
      for (const command of commands) {
        const bytes = encodeCommand(command);
        for (const machine of [straight, held, restored]) machine.apply(bytes, 1);
        restored = copyOf(restored, 1000);
      }
      const expected = bytesOfSnapshot(straight);
      expect(bytesOfSnapshot(held).equals(expected)).toBe(true);
      expect(bytesOfSnapshot(restored).equals(expected)).toBe(true);
      holding.return?.();
      expect(bytesOfSnapshot(held).equals(expected)).toBe(true);
    }),
    { numRuns: 30 * SCALE },
  );
});

test("a snapshot captures the state at the time of the call, despite later writes", async () => {
  await fc.assert(
    fc.property(
      fc.array(commandArbitrary, { maxLength: 30 }),
      fc.array(commandArbitrary, { maxLength: 60 }),
      (before, during) => {
        const machine = createKv();
        // Write enough data for several chunks.
        for (let key = 0; key < 40; key += 1) {
          machine.apply(encodePut(Uint8Array.of(97, key), new Uint8Array(8000)), 1);
        }
        for (const command of before) machine.apply(encodeCommand(command), 1);
        const expected = bytesOfSnapshot(machine);
        const consumed: Uint8Array[] = [];
        const chunks = machine.snapshot();
        const waiting = [...during];
        for (const chunk of chunks) {
          consumed.push(chunk);
          for (const command of waiting.splice(0, 12)) machine.apply(encodeCommand(command), 1);
        }
        expect(Buffer.concat(consumed).equals(expected)).toBe(true);
      },
    ),
    { numRuns: 10 * SCALE },
  );
});

test("commands and range queries round-trip through their encoding", async () => {
  await fc.assert(
    fc.property(commandArbitrary, (command) => {
      // An omitted flag decodes as false, so exact equality holds only from the second
      // encode-decode round trip on.
      const once = decodeCommand(encodeCommand(command));
      if ("ok" in once) throw new Error(once.message);
      expect(decodeCommand(encodeCommand(once))).toEqual(once);
      expect(once).toMatchObject(plainObject(command));
    }),
  );
  await fc.assert(
    fc.property(rangeArbitrary, (request) => {
      expect(decodeRange(encodeRange(request))).toEqual(request);
    }),
  );
});

function plainObject(command: object): object {
  const { lease: _lease, ...rest } = command as { lease?: bigint };
  return rest;
}

test("a malformed command returns an error result and leaves the state unchanged", async () => {
  const damage = fc.record({
    command: commandArbitrary,
    at: fc.nat(),
    byte: fc.integer({ min: 0, max: 255 }),
    cut: fc.boolean(),
  });
  let unreadable = 0;
  await fc.assert(
    fc.property(fc.oneof(fc.uint8Array({ maxLength: 40 }), damage), (input) => {
      let bytes: Uint8Array;
      if (input instanceof Uint8Array) bytes = input;
      else {
        bytes = encodeCommand(input.command);
        const at = input.at % bytes.length;
        if (input.cut) bytes = bytes.subarray(0, at);
        else bytes[at] = input.byte;
      }
      const machine = createKv();
      machine.describe(bytes);
      machine.query(bytes);
      decodeResult(bytes);
      const { result } = machine.apply(bytes, 1);
      if (!result.ok) {
        unreadable += 1;
        expect(machine.stats().revision).toBe(1);
      }
    }),
    { numRuns: 300 * SCALE },
  );
  expect(unreadable).toBeGreaterThan(100 * SCALE);
});

test("restoring a truncated or overlong snapshot throws and leaves the state unchanged", () => {
  const machine = createKv();
  machine.apply(encodePut(Uint8Array.of(97), Uint8Array.of(1)), 1);
  machine.apply(encodePut(Uint8Array.of(98), Uint8Array.of(2)), 1);
  const whole = bytesOfSnapshot(machine);
  for (let length = 0; length < whole.length; length += 1) {
    const other = createKv();
    const restore = other.restore();
    restore.write(whole.subarray(0, length));
    expect(() => restore.end()).toThrow(/cannot restore the key-value state: expected/);
    expect(other.stats().revision).toBe(1);
  }
  const longer = createKv().restore();
  expect(() => {
    longer.write(Buffer.concat([whole, Uint8Array.of(1)]));
    longer.end();
  }).toThrow(/expected nothing after the end/);
});

test("a range returns keys in order after thousands of puts and deletes", async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.boolean(), fc.integer({ min: 0, max: 3000 })), {
        minLength: 2000,
        maxLength: 4000,
        size: "max",
      }),
      (changes) => {
        const machine = createKv({ historyRevisionsMax: 10 });
        const present = new Set<number>();
        const keyOf = (number: number): Uint8Array => Uint8Array.of(107, number >> 8, number & 255);
        for (const [add, number] of changes) {
          if (add) present.add(number);
          else present.delete(number);
          const key = keyOf(number);
          const command = add ? encodePut(key, key) : encodeCommand({ kind: "delete-range", key });
          machine.apply(command, 1);
          const compaction = machine.maintenance();
          if (compaction !== null) machine.apply(compaction, 1);
        }
        const found = machine.range({
          kind: "range",
          key: Uint8Array.of(0),
          rangeEnd: Uint8Array.of(0),
        });
        if (!found.ok) throw new Error(found.message);
        expect(found.response.kvs.map(({ key }) => [...key])).toEqual(
          [...present].toSorted((left, right) => left - right).map((number) => [...keyOf(number)]),
        );
      },
    ),
    { numRuns: SCALE },
  );
});

test("keys that differ in any byte are stored separately", async () => {
  await fc.assert(
    fc.property(fc.uniqueArray(keyArbitrary, { selector: textOfBytes }), (keys) => {
      const machine = createKv();
      for (const key of keys) machine.apply(encodePut(key, key), 1);
      for (const key of keys) {
        const found = machine.range({ kind: "range", key });
        expect(found).toMatchObject({ response: { kvs: [{ value: key, version: 1 }] } });
      }
    }),
  );
});
