/** etcd's rules, one test each. Revisions: a fresh store is at 1, so the first write makes 2. */
import { describe, expect, test } from "vitest";
import { bytesOf, nameOf, textOf } from "@raftarium/bytes";
import { encodeCommand, encodePut } from "./codec/command.ts";
import { ERRORS } from "./errors.ts";
import { createKv } from "./machine.ts";
import type { KvMachine } from "./machine.ts";
import type { Command, Compare, Operation } from "./types.ts";
import { validate } from "./validate.ts";

import { NO_END, ALL, put, del, range, txn, apply, all, numbersOf } from "./testing/requests.ts";

describe("validate", () => {
  test("a key must be given, everywhere", () => {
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

  test("a request may have 1.5 MiB", () => {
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

  test("a lease is given or kept, and lives for a number of seconds", () => {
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

  test("refuses what is older; the compacted revision itself can be read", () => {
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

  test("goes forward only, and never beyond the newest revision", () => {
    const kv = filled();
    expect(apply(kv, { kind: "compact", revision: 7 })).toEqual(ERRORS.futureRevision);
    apply(kv, { kind: "compact", revision: 4 });
    expect(apply(kv, { kind: "compact", revision: 4 })).toEqual(ERRORS.compacted);
    expect(apply(kv, { kind: "compact", revision: 3 })).toEqual(ERRORS.compacted);
  });

  test("frees what nobody can read any more, and keeps the newest version of a live key", () => {
    const kv = filled();
    apply(kv, { kind: "compact", revision: 6 });
    // Memory is freed by the next writes, and at ticks.
    kv.snapshotBytes();
    expect(kv.stats()).toMatchObject({ versionCount: 1, revision: 6 });
    expect(numbersOf(kv, "a")).toEqual([6, 2, 4, 3]);
    apply(kv, put("b", "again"));
    expect(numbersOf(kv, "b")).toEqual([7, 7, 7, 1]);
  });

  test("frees once what a revision deleted and put anew", () => {
    const kv = createKv();
    apply(kv, { kind: "lease-grant", id: 7n, ttl: 10 });
    const fromA: Operation = { kind: "delete-range", key: bytesOf("a"), rangeEnd: NO_END };
    const anew = txn({ success: [fromA, put("a", "1", { lease: 7n })] });
    for (let count = 0; count < 5; count += 1) apply(kv, anew);
    apply(kv, txn({ success: [txn({ success: [put("a", "2")] }), fromA, put("b", "1")] }));
    apply(kv, { kind: "compact", revision: 7 });
    for (let count = 0; count < 10; count += 1) kv.snapshotBytes();
    expect(all(kv)).toEqual(["b=1"]);
    expect(kv.stats()).toMatchObject({ versionCount: 1, historyBytes: 0 });
  });

  test("no command waits while all is freed that a compaction let go", () => {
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

  test("is proposed once the history is half as long again as it may be", () => {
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

  test("200,000 puts over ten thousand keys leave a history of bounded size", () => {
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

describe("for people", () => {
  const describe_ = (command: Operation | Command): string =>
    createKv().describe(encodeCommand(command as Command));

  test("commands in a few words", () => {
    expect(describe_(put("fruit", "pear"))).toBe("fruit=pear");
    expect(describe_(put("fruit", "", { ignoreValue: true }))).toBe("fruit=(same)");
    expect(describe_(del("fruit"))).toBe("del fruit");
    expect(describe_(del("a/", "a0"))).toBe("del a/*");
    expect(describe_(del("a", "c"))).toBe("del a to c");
    expect(describe_({ kind: "delete-range", ...ALL })).toBe("del all keys");
    expect(describe_({ kind: "delete-range", key: bytesOf("m"), rangeEnd: NO_END })).toBe(
      "del m and after",
    );
    expect(describe_({ kind: "compact", revision: 7 })).toBe("compact 7");
    const compare: Compare[] = [
      { key: bytesOf("fruit"), target: "value", result: "equal", operand: bytesOf("pear") },
      { key: bytesOf("n"), target: "version", result: "greater", operand: 3 },
    ];
    const success = [put("fruit", "apple"), del("x")];
    expect(describe_(txn({ compare, success, failure: [range("fruit")] }))).toBe(
      "txn if fruit=pear & version(n)>3: fruit=apple, del x; else get fruit",
    );
    expect(describe_(txn({ success }))).toBe("txn fruit=apple, del x");
    expect(createKv().describe(Uint8Array.of(99))).toBe("unreadable command, 1 bytes");
  });

  test("descriptions stay short", () => {
    const long = describe_(put("k".repeat(500), "v".repeat(500)));
    expect(long.length).toBeLessThan(140);
    expect(long.startsWith("kkk")).toBe(true);
  });

  test("text is text, everything else hexadecimal", () => {
    expect(textOf(bytesOf("früchte 🍐"))).toBe("früchte 🍐");
    expect(textOf(bytesOf('{\n\t"a": 1\r\n}'))).toBe('{\\n\\t"a": 1\\r\\n}');
    expect(textOf(bytesOf("a\u001B[31m"))).toBe("0x611b5b33316d");
    expect(textOf(bytesOf("a\u0085"))).toMatch(/^0x/);
    expect(textOf(Uint8Array.of(0xc3))).toBe("0xc3");
    // An overlong zero, a surrogate, beyond the last code point.
    expect(textOf(Uint8Array.of(0xc0, 0x80))).toBe("0xc080");
    expect(textOf(Uint8Array.of(0xed, 0xa0, 0x80))).toBe("0xeda080");
    expect(textOf(Uint8Array.of(0xf4, 0x90, 0x80, 0x80))).toBe("0xf4908080");
    expect(textOf(bytesOf("x".repeat(65)))).toBe(`${"x".repeat(64)}…`);
    expect(textOf(new Uint8Array(33))).toBe(`0x${"00".repeat(32)}…`);
  });

  test("text from code points and back", () => {
    for (const text of ["", "pear", "ä€🍐", "\u{10FFFF}"]) {
      expect(bytesOf(text)).toEqual(new Uint8Array(new TextEncoder().encode(text)));
    }
    expect(bytesOf("\uD800")).toEqual(bytesOf("\uFFFD"));
  });

  test("the first rows of the state", () => {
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

  test("changes name what a command did, in order", () => {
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
