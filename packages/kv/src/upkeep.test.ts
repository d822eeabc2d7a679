/**
 * Tests of MVCC compaction. A new store is at revision 1, so the first write creates revision 2.
 */
import { describe, expect, test } from "vitest";
import { bytesOf, nameOf, textOf } from "@raftarium/bytes";
import { encodeCommand, encodePut } from "./codec/command.ts";
import { ERRORS } from "./errors.ts";
import { createKv } from "./state-machine.ts";
import type { KvMachine } from "./state-machine.ts";
import type { Command, Compare, Operation } from "./types.ts";
import { validate } from "./validate.ts";

import { NO_END, ALL, put, del, range, txn, apply, all, revisionsOf } from "./testing/requests.ts";

describe("validate", () => {
  test("validate rejects an empty key in any operation or compare", () => {
    const empty = [
      put("", "1"),
      del(""),
      range(""),
      txn({ success: [put("", "1")] }),
      txn({ compare: [{ key: bytesOf(""), target: "mod", result: "equal", operand: 0 }] }),
      txn({ failure: [txn({ success: [del("")] })] }),
    ];
    for (const request of empty) expect(validate(request)).toEqual(ERRORS.emptyKey);
  });

  test("validate limits a request to 1.5 MiB", () => {
    const value = (bytes: number): Operation => ({
      kind: "put",
      key: bytesOf("k"),
      value: new Uint8Array(bytes),
    });
    const limit = 1.5 * 1024 * 1024;
    expect(validate(value(limit - 16))).toBeNull();
    expect(validate(value(limit))).toEqual(ERRORS.requestTooLarge);
    const halves = [put("a", ""), { ...value(limit / 2), key: bytesOf("b") } as Operation];
    expect(validate(txn({ success: halves }))).toBeNull();
    expect(validate(txn({ success: halves, failure: [value(limit / 2)] }))).toEqual(
      ERRORS.requestTooLarge,
    );
  });

  test("validate rejects a TTL above the maximum, and a put that both sets and ignores the lease", () => {
    expect(validate(put("a", "1", { lease: 7n }))).toBeNull();
    const grant = { kind: "lease-grant", id: 1n } as const;
    expect(validate({ ...grant, ttl: 9e9 })).toBeNull();
    expect(validate({ ...grant, ttl: 9e9 + 1 })).toEqual(ERRORS.leaseTooLong);
    expect(validate(put("a", "1", { lease: 7n, ignoreLease: true }))).toEqual(ERRORS.leaseProvided);
  });
});

describe("compaction", () => {
  function filled(options: object = {}): KvMachine {
    const kv = createKv(options);
    for (const value of ["1", "2", "3"]) apply(kv, put("a", value));
    apply(kv, put("b", "1"));
    apply(kv, del("b"));
    return kv;
  }

  test("compaction rejects reads below the compacted revision, but not at it", () => {
    const kv = filled();
    expect(apply(kv, { kind: "compact", revision: 3 })).toEqual({
      ok: true,
      response: { kind: "compact", revision: 6 },
    });
    expect(kv.range(range("a", { revision: 2 }))).toEqual(ERRORS.compacted);
    expect(all(kv, { revision: 3 })).toEqual(["a=2"]);
    expect(all(kv, { revision: 5 })).toEqual(["a=3", "b=1"]);
    expect(all(kv)).toEqual(["a=3"]);
  });

  test("compaction fails at an already compacted or a future revision", () => {
    const kv = filled();
    expect(apply(kv, { kind: "compact", revision: 7 })).toEqual(ERRORS.futureRevision);
    apply(kv, { kind: "compact", revision: 4 });
    expect(apply(kv, { kind: "compact", revision: 4 })).toEqual(ERRORS.compacted);
    expect(apply(kv, { kind: "compact", revision: 3 })).toEqual(ERRORS.compacted);
  });

  test("compaction frees unreadable versions and keeps the latest version of a live key", () => {
    const kv = filled();
    apply(kv, { kind: "compact", revision: 6 });
    // Pruning happens on later writes and on ticks.
    kv.snapshotBytes();
    expect(kv.stats()).toMatchObject({ versionCount: 1, revision: 6 });
    expect(revisionsOf(kv, "a")).toEqual([6, 2, 4, 3]);
    apply(kv, put("b", "again"));
    expect(revisionsOf(kv, "b")).toEqual([7, 7, 7, 1]);
  });

  test("pruning frees each version once when a revision deletes and recreates a key", () => {
    const kv = createKv();
    apply(kv, { kind: "lease-grant", id: 7n, ttl: 10 });
    const fromA: Operation = { kind: "delete-range", key: bytesOf("a"), rangeEnd: NO_END };
    const recreate = txn({ success: [fromA, put("a", "1", { lease: 7n })] });
    for (let count = 0; count < 5; count += 1) apply(kv, recreate);
    apply(kv, txn({ success: [txn({ success: [put("a", "2")] }), fromA, put("b", "1")] }));
    apply(kv, { kind: "compact", revision: 7 });
    for (let count = 0; count < 10; count += 1) kv.snapshotBytes();
    expect(all(kv)).toEqual(["b=1"]);
    expect(kv.stats()).toMatchObject({ versionCount: 1, historyBytes: 0 });
  });

  test("pruning after a compaction is spread over many commands", () => {
    const kv = createKv();
    for (let count = 0; count < 5000; count += 1) apply(kv, put("a", "1"));
    apply(kv, { kind: "compact", revision: 5001 });
    let before = kv.stats().versionCount;
    for (let count = 0; count < 3000; count += 1) {
      apply(kv, put("a", "2"));
      const after = kv.stats().versionCount;
      expect(before - after).toBeLessThan(5);
      before = after;
    }
    expect(before).toBeLessThan(3002);
  });

  test("automatic compaction is proposed once the history exceeds its limit by half", () => {
    const kv = createKv({ historyRevisionsMax: 10 });
    for (let count = 0; count < 15; count += 1) apply(kv, put("a", "1"));
    expect(kv.maintenance()).toBeNull();
    apply(kv, put("a", "1"));
    const command = kv.maintenance();
    expect(command).toEqual(encodeCommand({ kind: "compact", revision: 7 }));
    kv.apply(command as Uint8Array, 1);
    expect(kv.maintenance()).toBeNull();
    expect(kv.range(range("a", { revision: 6 }))).toEqual(ERRORS.compacted);
    expect(kv.range(range("a", { revision: 7 }))).toMatchObject({ ok: true });
  });

  test("the history stays bounded during 200,000 puts to 10,000 keys", () => {
    const kv = createKv({ historyRevisionsMax: 1000 });
    const commands = Array.from({ length: 10_000 }, (_, index) =>
      encodePut(bytesOf(`key-${index}`), new Uint8Array(16)),
    );
    let versionsMax = 0;
    for (let count = 0; count < 200_000; count += 1) {
      kv.apply(commands[(count * 7919) % commands.length] as Uint8Array, count);
      if (count % 1000 > 0) continue;
      const compaction = kv.maintenance();
      if (compaction !== null) kv.apply(compaction, count);
      versionsMax = Math.max(versionsMax, kv.stats().versionCount);
    }
    expect(kv.stats().revision).toBe(200_001);
    expect(versionsMax).toBeLessThan(10_000 + 4000);
    expect(kv.stats().byteCount).toBeLessThan(14_000 * 120);
  }, 120_000);
});

describe("display", () => {
  const describeCommand = (command: Operation | Command): string =>
    createKv().describe(encodeCommand(command as Command));

  test("describe summarizes each kind of command in one line", () => {
    expect(describeCommand(put("fruit", "pear"))).toBe("fruit=pear");
    expect(describeCommand(put("fruit", "", { ignoreValue: true }))).toBe("fruit=(same)");
    expect(describeCommand(del("fruit"))).toBe("del fruit");
    expect(describeCommand(del("a/", "a0"))).toBe("del a/*");
    expect(describeCommand(del("a", "c"))).toBe("del a to c");
    expect(describeCommand({ kind: "delete-range", ...ALL })).toBe("del all keys");
    expect(describeCommand({ kind: "delete-range", key: bytesOf("m"), rangeEnd: NO_END })).toBe(
      "del m and after",
    );
    expect(describeCommand({ kind: "compact", revision: 7 })).toBe("compact 7");
    const compare: Compare[] = [
      { key: bytesOf("fruit"), target: "value", result: "equal", operand: bytesOf("pear") },
      { key: bytesOf("n"), target: "version", result: "greater", operand: 3 },
    ];
    const success = [put("fruit", "apple"), del("x")];
    expect(describeCommand(txn({ compare, success, failure: [range("fruit")] }))).toBe(
      "txn if fruit=pear & version(n)>3: fruit=apple, del x; else get fruit",
    );
    expect(describeCommand(txn({ success }))).toBe("txn fruit=apple, del x");
    expect(createKv().describe(Uint8Array.of(99))).toBe("unreadable command, 1 bytes");
  });

  test("describe truncates long keys and values", () => {
    const long = describeCommand(put("k".repeat(500), "v".repeat(500)));
    expect(long.length).toBeLessThan(140);
    expect(long.startsWith("kkk")).toBe(true);
  });

  test("textOf shows printable UTF-8 as text and other bytes as hexadecimal", () => {
    expect(textOf(bytesOf("früchte 🍐"))).toBe("früchte 🍐");
    expect(textOf(bytesOf('{\n\t"a": 1\r\n}'))).toBe('{\\n\\t"a": 1\\r\\n}');
    expect(textOf(bytesOf("a\u001B[31m"))).toBe("0x611b5b33316d");
    expect(textOf(bytesOf("a\u0085"))).toMatch(/^0x/);
    expect(textOf(Uint8Array.of(0xc3))).toBe("0xc3");
    // An overlong zero, a surrogate, and a value above the last code point.
    expect(textOf(Uint8Array.of(0xc0, 0x80))).toBe("0xc080");
    expect(textOf(Uint8Array.of(0xed, 0xa0, 0x80))).toBe("0xeda080");
    expect(textOf(Uint8Array.of(0xf4, 0x90, 0x80, 0x80))).toBe("0xf4908080");
    expect(textOf(bytesOf("x".repeat(65)))).toBe(`${"x".repeat(64)}…`);
    expect(textOf(new Uint8Array(33))).toBe(`0x${"00".repeat(32)}…`);
  });

  test("bytesOf encodes UTF-8 and replaces a lone surrogate", () => {
    for (const text of ["", "pear", "ä€🍐", "\u{10FFFF}"]) {
      expect(bytesOf(text)).toEqual(new Uint8Array(new TextEncoder().encode(text)));
    }
    expect(bytesOf("\uD800")).toEqual(bytesOf("\uFFFD"));
  });

  test("rows returns the first live keys in order", () => {
    const kv = createKv();
    for (const key of ["c", "a", "b"]) apply(kv, put(key, key.toUpperCase()));
    apply(kv, del("b"));
    expect(kv.rows(5)).toEqual([
      { key: "a", value: "A" },
      { key: "c", value: "C" },
    ]);
    expect(kv.rows(1)).toEqual([{ key: "a", value: "A" }]);
    expect(kv.rows(0)).toEqual([]);
  });

  test("apply lists the changes of a command in order", () => {
    const kv = createKv();
    apply(kv, put("a", "1"));
    const both = txn({ success: [del("a"), put("b", "2")] });
    const { changes } = kv.apply(encodeCommand(both), 1);
    expect(changes.map(({ key, value }) => [nameOf(key), value && nameOf(value)])).toEqual([
      ["a", null],
      ["b", "2"],
    ]);
    expect(kv.apply(encodeCommand(txn({})), 1).changes).toEqual([]);
  });
});
