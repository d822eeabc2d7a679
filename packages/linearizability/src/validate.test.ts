/** Tests the histories that only a JavaScript caller can pass. */
import { expect, test } from "vitest";
import { checkLinearizable } from "./check.ts";
import { get, okOperation, put } from "./testing/operations.ts";

const WRITE = okOperation(1, 0, 1, put("1"));
const READ = okOperation(1, 2, 3, get("1"));
const TXN = { kind: "txn", compare: [], writes: [], reads: [], succeeded: true };

const check = (...history: unknown[]) => checkLinearizable(history as never);

test.each([
  [{ outcome: undefined }, '"outcome" to be ok, fail, failed or unknown, got undefined'],
  [{ call: 2n }, '"call" to be a number, got a bigint'],
  [{ call: Number.NaN }, '"call" to be a number, got NaN'],
  [{ return: undefined }, '"return" to be a number at or after "call" (2), got undefined'],
  [{ return: 1 }, '"return" to be a number at or after "call" (2), got 1'],
  [{ action: undefined }, '"action.kind" to be put, get, delete, cas or txn, got undefined'],
  [
    { action: { kind: "get", key: Uint8Array.of(1) } },
    '"key" to be a string, got [object Uint8Array]',
  ],
  [{ action: { kind: "get", key: "x" } }, '"value" to be a string, or null when absent'],
  [{ action: { ...put("2"), kind: "cas", expected: "1" } }, '"swapped" to be true or false'],
  [
    { action: { ...put("2"), kind: "cas", expected: "0", swapped: null } },
    '"swapped" to be true or false with the outcome ok, got null',
  ],
  [
    { action: { ...TXN, compare: [{ key: "x", value: "0" }], succeeded: null } },
    '"succeeded" to be true or false with the outcome ok, got null',
  ],
  [{ action: { ...put("2"), kind: "cas", swapped: true } }, '"expected" to be a string'],
  [{ action: { ...TXN, reads: undefined } }, '"reads" to be an array'],
  [{ action: { ...TXN, writes: [null] } }, '"key" to be a string'],
])("an operation with %o is refused with its position", (fields, text) => {
  expect(() => check(WRITE, { ...READ, ...fields })).toThrow(`history[1]: expected ${text}`);
});

test("the client's outcome failed means that the operation had no effect", () => {
  const failed = { ...WRITE, outcome: "failed" } as const;
  expect(checkLinearizable([failed, READ]).verdict).toBe("illegal");
  expect(checkLinearizable([failed, { ...READ, action: get(null) }]).verdict).toBe("ok");
});

test("an operation of unknown outcome needs neither a return time nor a result", () => {
  const open = { call: 0, outcome: "unknown" };
  const read = { ...open, action: { kind: "get", key: "x" } };
  expect(check({ ...open, action: put("1") }, read, READ).verdict).toBe("ok");
});

test("a completed transaction without comparisons needs no result", () => {
  const action = { ...TXN, writes: [{ key: "x", value: "1" }], succeeded: null };
  expect(check({ ...WRITE, action }, READ).verdict).toBe("ok");
});

test("numeric values get a verdict", () => {
  const write = { ...WRITE, action: put(1 as never) };
  expect(check(write, { ...READ, action: get(1 as never) }).verdict).toBe("ok");
  expect(check(write, { ...READ, action: get(2 as never) }).sentence).toContain("x = 2");
});
