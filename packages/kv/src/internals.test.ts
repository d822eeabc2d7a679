/**
 * Tests of internals that clients cannot observe: pruning, key names, and the command and result
 * codecs.
 */
import { randomFillSync } from "node:crypto";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { bytesOf, compareBytes, decodedText, nameOf } from "@raftarium/bytes";
import { decodeCommand, encodeCommand, encodePut } from "./codec/command.ts";
import { NameRanges, endNameOf } from "./key-range.ts";
import { createKv, type KvMachine } from "./state-machine.ts";
import { decodeResult, encodeResult } from "./codec/result.ts";
import { commandArbitrary } from "./testing/arbitrary.ts";
import { normalizeResult } from "./testing/reference-model.ts";
import { DEFAULT_LIMITS } from "./types.ts";
import { validate } from "./validate.ts";

const NO_END = new Uint8Array(1);

function compactNow(machine: KvMachine): void {
  const { revision } = machine.stats();
  machine.apply(encodeCommand({ kind: "compact", revision }), 1);
}

/** Simulates enough ticks to prune everything that can be freed. */
function pruneFully(machine: KvMachine): void {
  for (let count = 0; count < 200; count += 1) machine.snapshotBytes();
}

function copyOf(machine: KvMachine): KvMachine {
  const copy = createKv();
  const restore = copy.restore();
  for (const chunk of machine.snapshot()) restore.write(chunk);
  restore.end();
  return copy;
}

function keysOf(machine: KvMachine): string[] {
  const found = machine.range({ kind: "range", key: NO_END, rangeEnd: NO_END });
  if (!found.ok) throw new Error(found.message);
  return found.response.kvs.map(({ key }) => nameOf(key));
}

describe("pruning", () => {
  test("a restored store frees the same versions as the store that wrote the snapshot", async () => {
    await fc.assert(
      fc.property(fc.array(commandArbitrary, { maxLength: 25 }), (commands) => {
        const machine = createKv();
        for (const command of commands) machine.apply(encodeCommand(command), 1);
        const restored = copyOf(machine);
        for (const each of [machine, restored]) {
          compactNow(each);
          pruneFully(each);
        }
        expect(restored.stats()).toEqual(machine.stats());
        expect(machine.stats().versionCount).toBe(keysOf(machine).length);
      }),
      { numRuns: 300 },
    );
  });

  test("pruning completes after restoring a snapshot with thousands of revisions", () => {
    const machine = createKv();
    for (let count = 0; count < 5000; count += 1) {
      machine.apply(encodePut(bytesOf(`key ${count % 500}`), bytesOf(`${count}`)), 1);
    }
    const restored = copyOf(machine);
    compactNow(restored);
    pruneFully(restored);
    expect(restored.stats().versionCount).toBe(500);
  });

  test("a snapshot splits a key's long history into chunks and ignores later writes", () => {
    const [machine, copy] = [createKv(), createKv()];
    const put = (key: string) =>
      machine.apply(encodePut(bytesOf(key), randomFillSync(new Uint8Array(40_000))), 1);
    for (let round = 0; round < 20; round += 1) for (const key of ["a", "b"]) put(key);
    const bytesIn = (chunks: Iterable<Uint8Array>) =>
      Array.from(chunks, (chunk) => Buffer.from(chunk).toString("hex")).join("");
    const before = bytesIn(machine.snapshot());
    const restoring = copy.restore();
    for (const chunk of machine.snapshot()) {
      expect(chunk.length).toBeLessThan(150_000);
      restoring.write(chunk);
      put("a");
      compactNow(machine);
      pruneFully(machine);
    }
    restoring.end();
    expect(copy.stats().versionCount).toBe(40);
    expect(bytesIn(copy.snapshot()) === before).toBe(true);
  });

  test("a snapshot yields large values without copying them, and restores to the same state", () => {
    const machine = createKv();
    machine.apply(encodeCommand({ kind: "lease-grant", id: 7n, ttl: 60 }), 1);
    const commands = [70_000, 3, 70_001, 70_002].flatMap((size, at) => [
      encodePut(bytesOf("a"), randomFillSync(new Uint8Array(size))),
      encodeCommand({
        kind: "put",
        key: bytesOf(`b${at}`),
        value: randomFillSync(new Uint8Array(size)),
        lease: 7n,
      }),
    ]);
    for (const command of commands) machine.apply(command, 1);
    const chunks = [...machine.snapshot()];
    const shared = chunks.filter(({ buffer }) => commands.some((each) => each.buffer === buffer));
    expect(shared).toHaveLength(6);
    const copy = createKv();
    const restore = copy.restore();
    for (const chunk of chunks) restore.write(chunk);
    restore.end();
    expect(copy.stats()).toMatchObject({ revision: machine.stats().revision });
    expect(Buffer.concat([...copy.snapshot()]).equals(Buffer.concat(chunks))).toBe(true);
  });

  test("a snapshot that is abandoned before its first chunk no longer blocks pruning", () => {
    const machine = createKv();
    const abandoned = machine.snapshot();
    for (let count = 0; count < 10; count += 1) {
      machine.apply(encodePut(bytesOf("a"), bytesOf("1")), 1);
    }
    compactNow(machine);
    pruneFully(machine);
    expect(machine.stats().versionCount).toBe(10);
    abandoned.return?.();
    pruneFully(machine);
    expect(machine.stats().versionCount).toBe(1);
  });

  test("an open snapshot does not block pruning of versions that were compacted before it started", () => {
    const machine = createKv();
    const everything = { key: NO_END, rangeEnd: NO_END };
    for (let round = 0; round < 2; round += 1) {
      for (let key = 0; key < 1000; key += 1) {
        machine.apply(encodePut(bytesOf(`key ${key}`), new Uint8Array(100)), 1);
      }
      if (round > 0) break;
      machine.apply(encodeCommand({ kind: "delete-range", ...everything }), 1);
      compactNow(machine);
      // This snapshot is never consumed.
      machine.snapshot();
    }
    expect(machine.stats().versionCount).toBe(1000);
  });

  test("a fully consumed snapshot no longer blocks pruning", () => {
    const machine = createKv();
    machine.apply(encodePut(bytesOf("a"), bytesOf("1")), 1);
    const chunks = [...machine.snapshot()];
    expect(chunks.length).toBeGreaterThan(0);
    machine.apply(encodePut(bytesOf("a"), bytesOf("2")), 1);
    compactNow(machine);
    pruneFully(machine);
    expect(machine.stats().versionCount).toBe(1);
  });

  test("a snapshot omits a compacted tombstone even if it is still in memory", () => {
    const held = createKv();
    const plain = createKv();
    const holding = held.snapshot();
    for (const machine of [held, plain]) {
      machine.apply(encodePut(bytesOf("a"), bytesOf("1")), 1);
      machine.apply(encodeCommand({ kind: "delete-range", key: bytesOf("a") }), 1);
      machine.apply(encodePut(bytesOf("b"), bytesOf("1")), 1);
      compactNow(machine);
      pruneFully(machine);
    }
    expect(held.stats().versionCount).toBe(3);
    expect(plain.stats().versionCount).toBe(1);
    expect([...held.snapshot()]).toEqual([...plain.snapshot()]);
    holding.return?.();
  });

  test("thousands of keys can be put, deleted, fully pruned and put again", () => {
    const machine = createKv();
    const keys = Array.from({ length: 3000 }, (_, index) => String(index).padStart(5, "0"));
    for (let round = 0; round < 2; round += 1) {
      for (const key of keys) machine.apply(encodePut(bytesOf(key), bytesOf("v")), 1);
      expect(keysOf(machine)).toEqual(keys);
      const everything = { key: NO_END, rangeEnd: NO_END };
      machine.apply(encodeCommand({ kind: "delete-range", ...everything }), 1);
      expect(keysOf(machine)).toEqual([]);
      compactNow(machine);
      pruneFully(machine);
      expect(machine.stats()).toMatchObject({ versionCount: 0, byteCount: 0, historyBytes: 0 });
    }
  });
});

describe("key names", () => {
  const bytesArbitrary = fc.uint8Array({ maxLength: 600, size: "max" });

  test("key names are unique and sort like the byte strings they represent", async () => {
    await fc.assert(
      fc.property(bytesArbitrary, bytesArbitrary, (left, right) => {
        expect(nameOf(left).length).toBe(left.length);
        expect(nameOf(left) < nameOf(right)).toBe(compareBytes(left, right) < 0);
        expect(nameOf(left) === nameOf(right)).toBe(compareBytes(left, right) === 0);
      }),
    );
    const long = Uint8Array.from({ length: 1000 }, (_, index) => index % 251);
    expect(Buffer.from(nameOf(long), "latin1").equals(long)).toBe(true);
    expect(nameOf(long, 300, 900)).toBe(nameOf(long.slice(300, 900)));
  });

  test("NameRanges contains exactly the names that one of its ranges contains", async () => {
    const name = fc.string({ maxLength: 2, unit: fc.constantFrom("a", "b", "c", "d") });
    const ranges = fc.array(fc.tuple(name, fc.option(name)), { maxLength: 6 });
    const found = new Set<boolean>();
    await fc.assert(
      fc.property(ranges, ranges, fc.array(name), (first, second, names) => {
        const set = new NameRanges();
        const other = new NameRanges();
        for (const [start, end] of first) set.add(start, end);
        for (const [start, end] of second) other.add(start, end);
        for (const queried of names) set.has(queried);
        set.addAll(other);
        for (const queried of names) {
          const expected = [...first, ...second].some(
            ([start, end]) => queried >= start && (end === null || queried < end),
          );
          expect(set.has(queried)).toBe(expected);
        }
        // A gap can start only at the end of a range or at the start of the queried interval.
        const borders = [...first, ...second].flatMap(([, end]) => end ?? []);
        for (const [at, start] of names.entries()) {
          const end = names[at + 1] ?? null;
          if (end !== null && end <= start) continue;
          const isWithin = (border: string): boolean =>
            border >= start && (end === null || border < end);
          const isWhole = [start, ...borders.filter(isWithin)].every((border) => set.has(border));
          expect(set.hasAll(start, end)).toBe(isWhole);
          found.add(isWhole);
        }
      }),
      { numRuns: 1000 },
    );
    expect(found.size).toBe(2);
  });

  test("endNameOf returns the exclusive end of single-key, unbounded and bounded ranges", () => {
    expect(endNameOf("a", undefined)).toBe("a\0");
    expect(endNameOf("a", new Uint8Array(0))).toBe("a\0");
    expect(endNameOf("a", NO_END)).toBeNull();
    expect(endNameOf("a", bytesOf("b"))).toBe("b");
  });
});

describe("command codec", () => {
  const put = encodePut(bytesOf("k"), bytesOf("v"));

  test.each([
    ["nothing", []],
    ["an unknown operation", [9]],
    ["an unknown flag", put.with(1, 8)],
    ["trailing bytes", [...put, 0]],
    ["a length beyond the end", put.with(2, 100)],
    ["a length with a non-minimal varint encoding", [1, 0, 0x81, 0, 107, 1, 118]],
    ["a length that overflows", [1, 0, 255, 255, 255, 255, 255, 255, 255, 255, 255]],
    ["a range request", [5, 0, 1, 107, 0, 0, 0]],
    ["a compaction at a fractional revision", [4, 0x3f, 0xe0, 0, 0, 0, 0, 0, 0]],
    ["a txn whose count exceeds its contents", [3, 200, 1]],
    ["a txn nested a thousand levels deep", Array.from({ length: 3000 }, () => 3)],
  ])("decoding %s as a command returns an error that describes the input", (_title, bytes) => {
    const input = Uint8Array.from(bytes);
    const decoded = decodeCommand(input);
    expect(decoded).toMatchObject({ ok: false, code: "invalid-argument" });
    expect(createKv().apply(input, 1).result).toEqual(decoded);
    if (!("ok" in decoded)) throw new Error("expected a failure");
    expect(decoded.message).toContain(
      `of ${bytes.length} bytes: expected one made by this version's encoder, found`,
    );
  });

  test("validate rejects a command whose encoding exceeds the size limit", async () => {
    await fc.assert(
      fc.property(commandArbitrary, (command) => {
        const requestBytesMax = encodeCommand(command).length - 1;
        const rejection = validate(command, { ...DEFAULT_LIMITS, requestBytesMax });
        if ("key" in command || command.kind === "txn") expect(rejection).not.toBeNull();
      }),
    );
  });

  test("a txn nested a hundred levels deep decodes successfully", () => {
    let nested = Uint8Array.of(3, 0, 0, 0);
    for (let depth = 0; depth < 100; depth += 1) nested = Uint8Array.of(3, 0, 1, ...nested, 0);
    expect(decodeCommand(nested)).toMatchObject({ kind: "txn" });
  });
});

describe("result codec", () => {
  test("the result of any command round-trips through its encoding", async () => {
    await fc.assert(
      fc.property(fc.array(commandArbitrary, { minLength: 1, maxLength: 25 }), (commands) => {
        const machine = createKv();
        for (const command of commands) {
          const { result } = machine.apply(encodeCommand(command), 1);
          expect(normalizeResult(decodeResult(encodeResult(result)))).toEqual(
            normalizeResult(result),
          );
        }
      }),
    );
  });

  test("decoding a malformed result returns a failure and never throws", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) => {
        const result = decodeResult(bytes);
        if (result.ok) expect(encodeResult(result)).toEqual(bytes);
      }),
    );
    // Three malformed results: an unknown kind, a flag that is neither 0 nor 1, and a put with two
    // previous values.
    const twoValues = [1, 0, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
    for (const bytes of [[9], [5, 0, 2, 0, 0], twoValues]) {
      const failure = { ok: false, code: "invalid-argument" };
      expect(decodeResult(Uint8Array.from(bytes))).toMatchObject(failure);
    }
  });

  test("a long error message round-trips without truncation", () => {
    const rejection = createKv().apply(Uint8Array.of(99), 1).result;
    expect(rejection).toMatchObject({ ok: false, message: expect.stringMatching(/^.{65,}$/) });
    expect(decodeResult(encodeResult(rejection))).toEqual(rejection);
  });
});

test("decodedText decodes stored bytes like TextDecoder, including invalid UTF-8", async () => {
  const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  await fc.assert(
    fc.property(fc.string({ unit: "binary" }), (text) => {
      expect(decodedText(bytesOf(text))).toBe(decoder.decode(bytesOf(text)));
    }),
  );
  expect(decodedText(Uint8Array.of(0x61, 0xff, 0x09, 0x62))).toBe("a\ufffd\tb");
});
