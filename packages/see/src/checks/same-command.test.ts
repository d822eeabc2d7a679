/** Tests which differences between the copies of a command are violations. */
import { spansToText } from "@raftarium/narration";
import { expect, test } from "vitest";
import type { Run } from "../run.ts";
import { PrintedCluster } from "../testing/cluster.ts";
import { verdictOf } from "../verdict.ts";

/** Prints one event for each node. */
function runsWith(raft: string, events: readonly object[]): readonly Run[] {
  const cluster = new PrintedCluster();
  cluster.elect(2, 1, [0, 1]);
  for (const [node, event] of events.entries()) cluster.print(raft, node, event);
  return cluster.runs;
}

function store(...entries: readonly object[]): readonly Run[] {
  const states = entries.map((entry) => ({ term: 1, log: [{ term: 1, ...entry }] }));
  return runsWith("state", states);
}

const PUT = { op: "put", key: "k", value: "a" };

test.each([
  [PUT, { ...PUT, value: "b" }, "violation"],
  [{ Key: "a", Value: 1 }, { Key: "b", Value: 1 }, "violation"],
  [{ key: "a=b", value: "c" }, { key: "a", value: "b=c" }, "violation"],
  [{ op: "add", value: 1 }, { op: "add", value: 2 }, "violation"],
  [{ key: "k", amount: 1 }, { key: "k", amount: 2 }, "violation"],
  [{ ...PUT, receivedAt: 1 }, { ...PUT, receivedAt: 2 }, "no violation"],
  [{ op: "noop", at: 1 }, { op: "noop", key: "", value: "", at: 2 }, "no violation"],
  [{ key: "k", client: 7 }, { key: "k", value: "", client: 7 }, "no violation"],
  [{ action: "add", value: 1 }, { action: "set", value: 1 }, "violation"],
  [{ type: "PUT", key: "k", value: "a" }, { key: "k", value: "a" }, "no violation"],
  [{ type: "PUT", value: 1 }, { value: 1 }, "no violation"],
  [{ ...PUT, kind: 1, at: 1 }, { ...PUT, kind: "1", at: 2 }, "no violation"],
])("the flat entries %j and %j have the verdict %s", (one, other, verdict) => {
  expect(verdictOf(store(one, other))).toBe(verdict);
});

test.each([
  [{ key: "k" }, { key: "k", value: "", ttl: "0", tags: [], meta: { on: false } }, "no violation"],
  [{ value: null }, { value: "" }, "no violation"],
  [{ value: 7 }, { value: "7" }, "no violation"],
  [PUT, ["put", "k", "a"], "no violation"],
  [PUT, ["put", "a", "k"], "violation"],
  [PUT, ["put", "k"], "violation"],
  [{ key: "k" }, { key: "k", value: "a" }, "violation"],
  [{ value: 0 }, { value: "" }, "violation"],
  [{ x: 0 }, { y: 0 }, "violation"],
  [{ list: [] }, { list: [0] }, "violation"],
])("storing or applying the commands %j and %j has the verdict %s", (one, other, verdict) => {
  const copies = [one, other].map((command) => ({ index: 1, command }));
  for (const ordered of [copies, copies.toReversed()]) {
    expect(verdictOf(store(...ordered))).toBe(verdict);
    expect(verdictOf(runsWith("applied", ordered))).toBe(verdict);
  }
});

test.each(["operation", "Action", "cmd", "type", "kind", "method", "op_type", "OpCode"])(
  "flat entries that differ only in the field %s are a violation",
  (name) => {
    const [run] = store(...["put", "append"].map((op) => ({ [name]: op, key: "k", value: "a" })));
    expect(spansToText(run!.findings[0]!.sentence)).toMatch(/has append k=a .* stored put k=a,/);
  },
);

test("a violation of log matching names both nodes and both commands", () => {
  const [run] = store(PUT, { key: "b", value: 0 });
  expect(spansToText(run!.findings[0]!.sentence)).toBe(
    "Node 1 has b=0 at index 1, where node 0 stored put k=a, although the terms match.",
  );
});

test("commands of two classes are inconclusive if their fields are equal, and otherwise a violation", () => {
  const apply = (command: object): readonly Run[] =>
    runsWith("applied", [
      { index: 1, command: PUT, commandType: "Put" },
      { index: 1, command, commandType: "SimpleNamespace" },
    ]);
  expect(verdictOf(apply(PUT))).toBe("inconclusive");
  expect(apply(PUT)[0]?.skipped[0]?.reason).toContain("Put and SimpleNamespace");
  expect(verdictOf(apply({ ...PUT, value: "b" }))).toBe("violation");
});
