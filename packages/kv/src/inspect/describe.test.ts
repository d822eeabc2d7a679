/** Tests of how commands, keys, rows and changes are presented for display. */
import { describe, expect, test } from "vitest";
import { bytesOf, nameOf, textOf } from "@raftarium/bytes";
import { encodeCommand } from "../codec/command.ts";
import { createKv } from "../state-machine.ts";
import type { Command, Compare, Operation } from "../types.ts";
import { NO_END, WHOLE_STORE_RANGE, put, del, range, txn, apply } from "../testing/requests.ts";

describe("display", () => {
  const describeCommand = (command: Operation | Command): string =>
    createKv().describe(encodeCommand(command as Command));

  test("describe summarizes each kind of command in one line", () => {
    expect(describeCommand(put("fruit", "pear"))).toBe("fruit=pear");
    expect(describeCommand(put("fruit", "", { ignoreValue: true }))).toBe("fruit=(same)");
    expect(describeCommand(del("fruit"))).toBe("del fruit");
    expect(describeCommand(del("a/", "a0"))).toBe("del a/*");
    expect(describeCommand(del("a", "c"))).toBe("del a to c");
    expect(describeCommand({ kind: "delete-range", ...WHOLE_STORE_RANGE })).toBe("del all keys");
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
    // Three invalid UTF-8 sequences: an overlong zero, a surrogate, and a value above the last code
    // point.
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

  test("rows() returns the first non-deleted keys in sorted order", () => {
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
