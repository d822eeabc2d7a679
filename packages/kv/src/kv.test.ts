/**
 * Tests of etcd's semantics for revisions, Put, Range and Txn. A new store is at revision 1, so the
 * first write creates revision 2.
 */
import { describe, expect, test } from "vitest";
import { bytesOf, prefixEnd } from "@raftarium/bytes";
import { encodePut } from "./codec/command.ts";
import { ERRORS } from "./errors.ts";
import { createKv, type KvMachine } from "./state-machine.ts";
import { runToCompletion } from "./steps.ts";
import type { Compare, Operation, TxnRequest } from "./types.ts";
import { validate } from "./validate.ts";

import {
  NO_END,
  WHOLE_STORE_RANGE,
  put,
  del,
  range,
  txn,
  apply,
  responseOf,
  all,
  revisionsOf,
} from "./testing/requests.ts";

const readTxn = (kv: KvMachine, request: TxnRequest) => runToCompletion(kv.readTxnInSteps(request));

describe("revisions", () => {
  test("a new store is at revision 1 and has no compacted revision", () => {
    const kv = createKv();
    expect(revisionsOf(kv, "a")).toEqual([1]);
    expect(kv.stats()).toMatchObject({ revision: 1, compactedRevision: -1, versionCount: 0 });
  });

  test("a put creates a revision, keeps the key's create revision and increments its version", () => {
    const kv = createKv();
    apply(kv, put("a", "1"));
    expect(revisionsOf(kv, "a")).toEqual([2, 2, 2, 1]);
    apply(kv, put("b", "1"));
    apply(kv, put("a", "1"));
    // A put of an unchanged value still creates a version.
    expect(revisionsOf(kv, "a")).toEqual([4, 2, 4, 2]);
  });

  test("a put after a delete resets the key's create revision and version", () => {
    const kv = createKv();
    apply(kv, put("a", "1"));
    apply(kv, put("a", "2"));
    apply(kv, del("a"));
    apply(kv, put("a", "3"));
    expect(revisionsOf(kv, "a")).toEqual([5, 5, 5, 1]);
  });

  test("a delete creates no revision if no key matches, and one revision if several do", () => {
    const kv = createKv();
    expect(apply(kv, del("a"))).toEqual({
      ok: true,
      response: { kind: "delete-range", revision: 1, deleted: 0, prevKvs: [] },
    });
    for (const key of ["a", "b", "c"]) apply(kv, put(key, "1"));
    expect(apply(kv, del("a", "c"))).toMatchObject({ response: { revision: 5, deleted: 2 } });
    expect(all(kv)).toEqual(["c=1"]);
  });

  test("a txn creates one revision for all its writes, and none if it writes nothing", () => {
    const kv = createKv();
    const written = apply(kv, txn({ success: [put("a", "1"), put("b", "2"), range("a")] }));
    expect(written).toMatchObject({
      response: {
        revision: 2,
        responses: [{ revision: 2 }, { revision: 2 }, { revision: 2, kvs: [{ modRevision: 2 }] }],
      },
    });
    expect(apply(kv, txn({ success: [del("nothing")] }))).toMatchObject({
      response: { revision: 2 },
    });
  });
});

describe("put", () => {
  test("a put with prev_kv returns the previous key-value pair", () => {
    const kv = createKv();
    apply(kv, put("a", "1"));
    expect(responseOf(apply(kv, put("a", "2"))).kind === "put").toBe(true);
    expect(apply(kv, put("a", "3", { prevKv: true }))).toMatchObject({
      response: { prevKv: { value: bytesOf("2"), modRevision: 3, version: 2 } },
    });
    expect(apply(kv, put("new", "1", { prevKv: true }))).toMatchObject({
      response: { prevKv: null },
    });
  });

  test("a put with ignore_value keeps the value, creates a version and requires the key to exist", () => {
    const kv = createKv();
    expect(apply(kv, put("a", "", { ignoreValue: true }))).toEqual(ERRORS.keyNotFound);
    apply(kv, put("a", "1"));
    apply(kv, put("a", "", { ignoreValue: true }));
    expect(all(kv)).toEqual(["a=1"]);
    expect(revisionsOf(kv, "a")).toEqual([3, 2, 3, 2]);
    expect(validate(put("a", "2", { ignoreValue: true }))).toEqual(ERRORS.valueProvided);
    expect(apply(kv, put("zz", "2", { ignoreLease: true }))).toEqual(ERRORS.keyNotFound);
  });

  test("a put stores its own copy of the key and value", () => {
    const kv = createKv();
    const command = encodePut(bytesOf("a"), bytesOf("1"));
    kv.apply(command, 1);
    command.fill(0);
    expect(all(kv)).toEqual(["a=1"]);
  });
});

describe("range", () => {
  function filled(): KvMachine {
    const kv = createKv();
    for (const [key, value] of [
      ["a", "3"],
      ["ab", "1"],
      ["b", "2"],
      ["b", "2"],
      ["c", "0"],
    ] as const) {
      apply(kv, put(key, value));
    }
    return kv;
  }

  test("range_end selects one key if empty, all later keys if a zero byte, and otherwise is exclusive", () => {
    const kv = filled();
    const keys = (key: string, rangeEnd: Uint8Array): string[] =>
      all(kv, { key: bytesOf(key), rangeEnd }).map((row) => row.split("=")[0] ?? "");
    expect(keys("a", new Uint8Array(0))).toEqual(["a"]);
    expect(keys("b", NO_END)).toEqual(["b", "c"]);
    expect(keys("a", bytesOf("b"))).toEqual(["a", "ab"]);
    expect(keys("b", bytesOf("a"))).toEqual([]);
    expect(keys("a", prefixEnd(bytesOf("a")))).toEqual(["a", "ab"]);
  });

  test("prefixEnd increments the last byte below 0xff and drops the bytes after it", () => {
    expect(prefixEnd(Uint8Array.of(97))).toEqual(Uint8Array.of(98));
    expect(prefixEnd(Uint8Array.of(97, 255, 255))).toEqual(Uint8Array.of(98));
    expect(prefixEnd(Uint8Array.of(255, 255))).toEqual(NO_END);
    expect(prefixEnd(new Uint8Array(0))).toEqual(NO_END);
  });

  test("a range counts all its keys despite limit and filters, and sets more if the limit truncates it", () => {
    const kv = filled();
    const limited = responseOf(kv.range({ kind: "range", ...WHOLE_STORE_RANGE, limit: 3 }));
    expect([limited.kvs.length, limited.count, limited.more]).toEqual([3, 4, true]);
    const fitting = responseOf(kv.range({ kind: "range", ...WHOLE_STORE_RANGE, limit: 4 }));
    expect([fitting.kvs.length, fitting.count, fitting.more]).toEqual([4, 4, false]);
    const counted = responseOf(kv.range({ kind: "range", ...WHOLE_STORE_RANGE, countOnly: true }));
    expect([counted.kvs.length, counted.count, counted.more]).toEqual([0, 4, false]);
    const filtered = responseOf(
      kv.range({ kind: "range", ...WHOLE_STORE_RANGE, minModRevision: 6 }),
    );
    expect([filtered.kvs.length, filtered.count]).toEqual([1, 4]);
  });

  test("a range sorts by key, version, create, mod or value before it applies the limit", () => {
    const kv = filled();
    const sorted = (sortTarget: string, sortOrder: string, limit = 0): string =>
      all(kv, { sortTarget, sortOrder, limit })
        .map((row) => row.split("=")[0])
        .join(" ");
    expect(sorted("key", "none")).toBe("a ab b c");
    expect(sorted("key", "descend", 2)).toBe("c b");
    expect(sorted("value", "ascend")).toBe("c ab b a");
    expect(sorted("version", "descend", 1)).toBe("b");
    expect(sorted("mod", "descend")).toBe("c b ab a");
    expect(sorted("create", "descend", 1)).toBe("c");
    // A sort target other than the key defaults to ascending order.
    expect(sorted("value", "none", 1)).toBe("c");
  });

  test("a range filters keys by create revision and mod revision", () => {
    const kv = filled();
    expect(all(kv, { minModRevision: 3, maxModRevision: 5 })).toEqual(["ab=1", "b=2"]);
    expect(all(kv, { minCreateRevision: 4 })).toEqual(["b=2", "c=0"]);
    expect(all(kv, { maxCreateRevision: 2 })).toEqual(["a=3"]);
  });

  test("a range with keys_only omits the values", () => {
    expect(all(filled(), { keysOnly: true })).toEqual(["a=", "ab=", "b=", "c="]);
  });

  test("a range at a past revision returns the old values, with the current revision in the header", () => {
    const kv = createKv();
    apply(kv, put("a", "1"));
    apply(kv, del("a"));
    apply(kv, put("a", "2"));
    expect(all(kv, { revision: 2 })).toEqual(["a=1"]);
    expect(all(kv, { revision: 3 })).toEqual([]);
    expect(responseOf(kv.range(range("a", { revision: 2 }))).revision).toBe(4);
    expect(kv.range(range("a", { revision: 5 }))).toEqual(ERRORS.futureRevision);
  });
});

describe("txn", () => {
  const compare = (
    key: string,
    target: string,
    result: string,
    operand: number | string,
  ): Compare =>
    ({
      key: bytesOf(key),
      target,
      result,
      operand: typeof operand === "string" ? bytesOf(operand) : operand,
    }) as Compare;
  const succeeds = (kv: KvMachine, ...compares: Compare[]): boolean => {
    const response = responseOf(apply(kv, txn({ compare: compares })));
    return response.kind === "txn" && response.succeeded;
  };

  test("a txn succeeds only if all compares hold, and a missing key compares as zero", () => {
    const kv = createKv();
    apply(kv, put("a", "1"));
    expect(succeeds(kv)).toBe(true);
    expect(succeeds(kv, compare("a", "value", "equal", "1"))).toBe(true);
    expect(succeeds(kv, compare("a", "value", "greater", "0"))).toBe(true);
    expect(succeeds(kv, compare("a", "mod", "less", 3))).toBe(true);
    expect(succeeds(kv, compare("a", "version", "not-equal", 1))).toBe(false);
    const holds = compare("a", "create", "equal", 2);
    expect(succeeds(kv, holds, compare("b", "create", "equal", 0))).toBe(true);
    expect(succeeds(kv, holds, compare("b", "create", "greater", 0))).toBe(false);
    expect(succeeds(kv, compare("a", "lease", "equal", 0))).toBe(true);
  });

  test("a value compare on a missing key always fails, even with not-equal", () => {
    const kv = createKv();
    for (const result of ["equal", "not-equal", "less", "greater"]) {
      expect(succeeds(kv, compare("a", "value", result, "x"))).toBe(false);
    }
  });

  test("a compare over a range must hold for every key in the range", () => {
    const kv = createKv();
    apply(kv, put("a", "1"));
    apply(kv, put("b", "2"));
    const over = (operand: number): Compare => ({
      ...WHOLE_STORE_RANGE,
      target: "mod",
      result: "less",
      operand,
    });
    expect(succeeds(kv, over(4))).toBe(true);
    expect(succeeds(kv, over(3))).toBe(false);
  });

  test("txn operations see earlier writes of the same txn, but nested compares do not", () => {
    const kv = createKv();
    const nested = txn({
      compare: [compare("a", "version", "equal", 0)],
      success: [range("a")],
    });
    const result = apply(kv, txn({ success: [put("a", "1"), nested] }));
    expect(result).toMatchObject({
      response: {
        responses: [{}, { succeeded: true, responses: [{ kvs: [{ value: bytesOf("1") }] }] }],
      },
    });
  });

  test("a txn with a failing operation is rejected before anything is written", () => {
    const kv = createKv();
    const failures = [
      [put("b", "", { ignoreValue: true }), ERRORS.keyNotFound],
      [range("a", { revision: 99 }), ERRORS.futureRevision],
    ] as const;
    for (const [operation, error] of failures) {
      expect(apply(kv, txn({ success: [put("a", "1"), operation] }))).toEqual(error);
      expect(apply(kv, txn({ success: [put("a", "1"), txn({ success: [operation] })] }))).toEqual(
        error,
      );
      // Operations in the branch that is not taken cannot fail the txn.
      const other = { compare: [compare("x", "version", "greater", 0)], success: [operation] };
      expect(apply(kv, txn(other))).toMatchObject({ ok: true });
    }
    expect(all(kv)).toEqual([]);
    expect(kv.stats().revision).toBe(1);
  });

  test("a txn is rejected if it puts a key twice, or both puts and deletes it", () => {
    const fromA: Operation = { kind: "delete-range", key: bytesOf("a"), rangeEnd: NO_END };
    const refused = [
      [put("a", "1"), put("a", "2")],
      [del("a", "c"), put("b", "1")],
      [put("b", "1"), del("a", "c")],
      [put("a", "1"), txn({ success: [put("a", "2")] })],
      [put("a", "1"), txn({ failure: [put("a", "2")] })],
      [del("a"), txn({ failure: [put("a", "2")] })],
      [txn({ success: [put("a", "1")] }), txn({ success: [put("a", "2")] })],
      [txn({ success: [del("a")] }), put("a", "1")],
      [txn({ failure: [del("a")] }), put("a", "1")],
      [txn({ success: [del("a", "c")] }), txn({ success: [put("b", "1")] })],
      [fromA, del("a", "c"), put("b", "1")],
    ];
    for (const operations of refused) {
      expect(validate(txn({ success: operations }))).toEqual(ERRORS.duplicateKey);
      expect(validate(txn({ failure: operations }))).toEqual(ERRORS.duplicateKey);
      expect(apply(createKv(), txn({ success: operations }))).toEqual(ERRORS.duplicateKey);
    }
    const allowed = [
      [put("a", "1"), put("b", "2")],
      [del("a", "c"), put("c", "1")],
      [del("a"), del("a", "c"), del("b")],
      [put("a", "1"), range("a"), range("a")],
      [txn({ success: [put("a", "1")], failure: [put("a", "2")] })],
      [txn({ success: [put("b", "1")] }), txn({ success: [del("a", "c")] })],
      [fromA, put("b", "1")],
      [txn({ success: [fromA] }), txn({ failure: [put("b", "1")] })],
    ];
    for (const operations of allowed) expect(validate(txn({ success: operations }))).toBeNull();
    expect(validate(txn({ success: [put("a", "1")], failure: [put("a", "2")] }))).toBeNull();
  });

  test("a key that is deleted and put in the same revision gets a new create revision", () => {
    const kv = createKv();
    apply(kv, put("b", "1"));
    apply(kv, put("b", "2"));
    const fromA: Operation = { kind: "delete-range", key: bytesOf("a"), rangeEnd: NO_END };
    expect(apply(kv, txn({ success: [fromA, put("b", "3", { prevKv: true })] }))).toMatchObject({
      response: { revision: 4, responses: [{ deleted: 1 }, { prevKv: null }] },
    });
    expect(revisionsOf(kv, "b")).toEqual([4, 4, 4, 1]);
    expect(all(kv, { revision: 3 })).toEqual(["b=2"]);
    apply(kv, txn({ success: [fromA, put("b", "4"), range("b"), fromA] }));
    expect(all(kv)).toEqual([]);
    expect(all(kv, { revision: 4 })).toEqual(["b=3"]);
    // The following txn crashes etcd itself, but must only return an error here.
    apply(kv, put("b", "5"));
    const kept = txn({ success: [fromA, put("b", "", { ignoreValue: true })] });
    expect(apply(kv, kept)).toEqual(ERRORS.keyNotFound);
    expect(all(kv)).toEqual(["b=5"]);
  });

  test("a txn is limited to 128 operations, and a nested txn shares the limit with its parent", () => {
    const many = (count: number): Operation[] =>
      Array.from({ length: count }, (_, index) => range(`k${index}`));
    expect(validate(txn({ success: many(128) }))).toBeNull();
    expect(validate(txn({ success: many(129) }))).toEqual(ERRORS.tooManyOperations);
    expect(validate(txn({ failure: many(129) }))).toEqual(ERRORS.tooManyOperations);
    const compares = Array.from({ length: 129 }, () => compare("a", "mod", "equal", 0));
    expect(validate(txn({ compare: compares }))).toEqual(ERRORS.tooManyOperations);
    expect(validate(txn({ success: [txn({ success: many(127) })] }))).toBeNull();
    expect(validate(txn({ success: [txn({ success: many(128) })] }))).toEqual(
      ERRORS.tooManyOperations,
    );
  });

  test("a negative revision means the latest in a plain range, but is reported as compacted in a txn", () => {
    const kv = createKv();
    apply(kv, put("a", "1"));
    const strange = range("a", { revision: -2 });
    expect(kv.range(strange)).toMatchObject({ response: { count: 1 } });
    expect(readTxn(kv, txn({ success: [strange] }))).toEqual(ERRORS.compacted);
  });

  test("readTxn serves a read-only txn and throws on a txn that writes", () => {
    const kv = createKv();
    apply(kv, put("a", "1"));
    expect(readTxn(kv, txn({ success: [range("a")] }))).toMatchObject({
      response: { succeeded: true, revision: 2, responses: [{ count: 1 }] },
    });
    expect(() => readTxn(kv, txn({ success: [put("a", "2")] }))).toThrow(/expected ranges only/);
    expect(() => readTxn(kv, txn({ failure: [txn({})] }))).toThrow(/expected ranges only/);
  });
});
