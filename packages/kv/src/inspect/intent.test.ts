/** Tests `intentOf` and `intentOfCommand`, which summarize what a command is meant to do. */
import { expect, test } from "vitest";
import { bytesOf, encodeCommand, encodePut, prefixEnd } from "../index.ts";
import type { Command, Compare, Operation } from "../index.ts";
import { describeCommand } from "./describe.ts";
import { intentOf, intentOfCommand } from "./intent.ts";

const put = (key: string, value: string, ignoreValue = false): Operation => ({
  kind: "put",
  key: bytesOf(key),
  value: bytesOf(value),
  ignoreValue,
});
const del = (key: string, rangeEnd?: Uint8Array): Operation => ({
  kind: "delete-range",
  key: bytesOf(key),
  ...(rangeEnd !== undefined && { rangeEnd }),
});
const one = (key: string, value: string | null, deletes = false) => ({
  key,
  scope: "one",
  deletes,
  value,
});
const exists: Compare = { key: bytesOf("a"), result: "greater", target: "version", operand: 0 };
const txn = (compare: readonly Compare[], success: Operation[], failure: Operation[] = []) =>
  intentOf({ kind: "txn", compare, success, failure });

test("intentOf reports the key and the new value of a put or a delete", () => {
  expect(intentOf(put("a=b", "c"))).toEqual({
    writes: [one("a=b", "c")],
    conditional: false,
  });
  expect(intentOf(put("a", "", true))?.writes).toEqual([one("a", null)]);
  expect(intentOf(del("a"))?.writes).toEqual([one("a", null, true)]);
});

test("intentOfCommand reports a lease only for a put that attaches its key to one", () => {
  const leaseIdOf = (command: Command) => intentOfCommand(encodeCommand(command))?.leaseId;
  const plain = { kind: "put", key: bytesOf("a"), value: bytesOf("b") } as const;
  const leased = { ...plain, lease: 26n };
  expect(leaseIdOf(plain)).toBe(undefined);
  expect(leaseIdOf(leased)).toBe("1a");
  expect(leaseIdOf({ kind: "txn", compare: [], success: [plain, leased], failure: [] })).toBe("1a");
});

test("intentOf distinguishes a prefix delete from other range deletes", () => {
  const scopes = [
    del("ab", prefixEnd(bytesOf("ab"))),
    del("\0", new Uint8Array(1)),
    del("a", bytesOf("x")),
    del("a", new Uint8Array(1)),
  ].map((operation) => intentOf(operation)?.writes[0]);
  expect(scopes).toMatchObject([
    { key: "ab", scope: "prefix" },
    { key: "", scope: "prefix" },
    { key: "a", scope: "range" },
    { key: "a", scope: "range" },
  ]);
});

test("intentOf lists the writes of both branches of a txn and whether they are conditional", () => {
  const [x, y] = [one("x", "1"), one("y", "2")];
  expect(txn([], [put("x", "1"), put("y", "2")])).toEqual({ writes: [x, y], conditional: false });
  expect(txn([exists], [put("x", "1")], [put("y", "2")])).toEqual({
    writes: [x, y],
    conditional: true,
  });
  const inner: Operation = {
    kind: "txn",
    compare: [exists],
    success: [put("x", "1")],
    failure: [],
  };
  expect(txn([], [inner])).toEqual({ writes: [x], conditional: true });
  const many = Array.from({ length: 17 }, (_, at) => put(`k${at}`, "v"));
  expect(txn([], many)).toBe(undefined);
});

test("intentOfCommand returns undefined for a malformed command, and no writes for a compaction", () => {
  expect(intentOfCommand(Uint8Array.of(255))).toBe(undefined);
  const compact: Command = { kind: "compact", revision: 7 };
  expect(intentOfCommand(encodeCommand(compact))).toEqual({ writes: [], conditional: false });
});

test("a put of a long key keeps its released description, and its intent has the label", () => {
  const command = encodePut(bytesOf(`${"k".repeat(90)}1`), bytesOf("a\\b"));
  expect(describeCommand(command)).toBe(`${"k".repeat(64)}…=a\\b`);
  expect(intentOfCommand(command)?.label).toMatch(/^k+…#\w{8}…k+1=a\\\\b$/u);
});
