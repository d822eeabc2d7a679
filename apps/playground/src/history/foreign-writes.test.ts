import { intentOf, type Command, type Operation } from "@raftarium/kv";
import type {
  CommandIntent,
  EntryView,
  NodeView,
  Observation,
  ObservationBody,
} from "@raftarium/observer";
import { beforeEach, expect, test } from "vitest";
import { ForeignWrites } from "./foreign-writes.ts";

const bytes = (text: string) => Buffer.from(text);
const name = (key: Uint8Array) => Buffer.from(key).toString();
let writes: ForeignWrites;
let index = 0;
beforeEach(() => {
  writes = new ForeignWrites();
  index = 0;
});

const observed = (body: ObservationBody, nodeId = 1): Observation => ({
  nodeId,
  incarnation: 1,
  sequence: 1,
  timeUs: 1,
  body,
});
const put = (key: string, value: string): Command & Operation => ({
  kind: "put",
  key: bytes(key),
  value: bytes(value),
});
const del = (key: string, rangeEnd = ""): Command & Operation => ({
  kind: "delete-range",
  key: bytes(key),
  rangeEnd: bytes(rangeEnd),
});
const txn = (...operations: Operation[]): Command => ({
  kind: "txn",
  compare: [{ key: bytes("q"), result: "equal", target: "value", operand: bytes("1") }],
  success: operations.slice(0, 1),
  failure: operations.slice(1),
});
const intent = (command: Command): CommandIntent => intentOf(command)!;
/** null: a no-op. */
const entry = (command: Command | null, at = (index += 1)): EntryView => {
  const place = { index: at, term: 1, description: "unread" };
  return command === null
    ? { ...place, kind: "no-op" }
    : { ...place, kind: "command", intent: intent(command) };
};
const append = (entries: readonly EntryView[], nodeId = 1) =>
  writes.observe([observed({ kind: "log-appended", entries }, nodeId)]);
const commit = (commitIndex: number, nodeId = 1) =>
  writes.observe([observed({ kind: "commit-advanced", commitIndex }, nodeId)]);
function committed(...commands: Command[]): void {
  append(commands.map((command) => entry(command)));
  commit(index);
}
const touch = (...keys: string[]) => keys.forEach((key) => writes.touch(bytes(key), name));

test("what our clients wrote is theirs, each write once, whoever reports it", () => {
  touch("x");
  writes.expect(intent(put("x", "1")))("ok");
  writes.expect(intent(del("x")))("unknown");
  const entries = [entry(put("x", "1")), entry(del("x")), entry(null)];
  for (const nodeId of [1, 2, 3]) {
    append(entries, nodeId);
    commit(index, nodeId);
  }
  expect([writes.keys(), writes.unseenCount()]).toEqual([[], 0]);
  committed(put("x", "1"));
  expect(writes.keys()).toEqual(["x"]);
});

test("a write that failed accounts for no entry", () => {
  touch("x");
  writes.expect(intent(put("x", "1")))("fail");
  committed(put("x", "1"));
  expect(writes.keys()).toEqual(["x"]);
});

test("only what is committed counts, and only after the key is known", () => {
  committed(put("x", "0"));
  touch("x");
  append([entry(put("x", "1")), entry(put("x", "2"))]);
  writes.observe([observed({ kind: "log-truncated", fromIndex: 2 })]);
  append([entry(put("y", "1"), 2), entry(put("y", "2"), 3)]);
  commit(3);
  expect([writes.keys(), writes.unseenCount()]).toEqual([[], 0]);
});

test.each<[string, Command, string[]]>([
  ["a delete", del("ab"), ["ab"]],
  ["a delete of a prefix", del("a", "b"), ["ab", "a=b"]],
  ["a delete of everything", del("\0", "\0"), ["ab", "a=b", "c"]],
  ["a put", put("a=b", "c"), ["a=b"]],
  ["both ways of a transaction", txn(put("c", "2"), del("ab")), ["ab", "c"]],
  ["a compaction", { kind: "compact", revision: 7 }, []],
])("%s", (_name, command, keys) => {
  touch("ab", "a=b", "c");
  committed(command);
  expect(writes.keys()).toEqual(keys);
});

test("a range may hold the key, and so may what is not reported", () => {
  touch("x");
  committed(del("a", "z"), del("a", "\0"));
  expect([writes.keys(), writes.unseenCount()]).toEqual([[], 2]);
  index += 1;
  append([{ index, term: 1, kind: "command", description: "x=1" }]);
  commit(index);
  expect([writes.keys(), writes.unseenCount()]).toEqual([[], 3]);
});

test("an entry that was truncated is not taken for the one that nobody reported", () => {
  touch("x");
  append([entry(put("x", "1"))]);
  writes.observe([observed({ kind: "log-truncated", fromIndex: 1 })]);
  commit(1);
  expect([writes.keys(), writes.unseenCount()]).toEqual([[], 1]);
});

test("what replaces an entry that was never committed counts, too", () => {
  append([entry(put("y", "1")), entry(put("y", "2"))]);
  touch("x");
  writes.observe([observed({ kind: "log-truncated", fromIndex: 1 })]);
  append([entry(put("x", "1"), 1)]);
  commit(1);
  expect(writes.keys()).toEqual(["x"]);
});

test("what the nodes began with is no matter, however much of it they report", () => {
  const view = { lastIndex: 900, commitIndex: 0, entries: [entry(put("x", "1"), 900)] };
  writes.observe([observed({ kind: "node-view", view: view as unknown as NodeView })]);
  touch("x");
  commit(900);
  expect([writes.keys(), writes.unseenCount()]).toEqual([[], 0]);
  commit(901);
  expect(writes.unseenCount()).toBe(1);
});

test("entries that no node reports are ours as long as our writes account for them", () => {
  touch("x");
  writes.expect(intent(put("x", "1")))("ok");
  writes.expect(intent(put("x", "2")))("ok");
  index = 2;
  commit(2);
  expect(writes.unseenCount()).toBe(0);
  index = 3;
  commit(3);
  expect(writes.unseenCount()).toBe(1);
});

test("what one node leaves out another may report", () => {
  touch("x");
  commit(1);
  expect(writes.unseenCount()).toBe(1);
  append([entry(put("x", "1"), 1)], 2);
  commit(1, 2);
  expect([writes.keys(), writes.unseenCount()]).toEqual([["x"], 0]);
});

test("holes are counted however much follows them", () => {
  touch("x");
  index = 2;
  for (let round = 0; round < 50; round += 1) {
    committed(...Array.from({ length: 1000 }, () => put("y", "1")));
  }
  expect(writes.unseenCount()).toBe(2);
});

test("keys that are too long to be shown whole", () => {
  const long = "a".repeat(70);
  touch(long);
  committed(put(long, "1"));
  expect(writes.keys()).toEqual([long]);
});
