/** Tests the checks that need optional events: applied commands and client histories. */
import { spansToText } from "@raftarium/narration";
import { expect, test } from "vitest";
import { PrintedCluster, runsOf } from "../testing/cluster.ts";

function findings({ runs: [run] }: PrintedCluster): readonly string[] {
  expect(run?.skipped).toEqual([]);
  return run?.findings.map(({ name, sentence }) => `${name}: ${spansToText(sentence)}`) ?? [];
}

test("applying different commands at one index, or one index twice, violates state-machine safety", () => {
  const cluster = new PrintedCluster();
  cluster.print("applied", 0, { index: 1, command: "x=1" });
  cluster.print("applied", 1, { index: 1, command: "x=1" });
  expect(findings(cluster)).toEqual([]);
  cluster.print("applied", 2, { index: 1, command: "x=2" });
  cluster.print("applied", 0, { index: 1, command: "x=1" });
  expect(findings(cluster)).toEqual([
    "state-machine safety: Node 2 applies x=2 at index 1, where node 0 has applied x=1.",
    "state-machine safety: Node 0 applies index 1 after index 1.",
  ]);
  expect(cluster.runs[0]?.findings.map(({ promise }) => promise)).toEqual([
    "No two nodes apply different commands at the same index.",
    "A node applies each committed entry once, in log order.",
  ]);
});

test.each([
  { repeated: /^.+$/gm, time: "us" },
  { repeated: /^.+$/gm, time: "ignored" },
  { repeated: /^.*"applied".*$/gm, time: "us" },
])("lines that are printed twice are no violation: $repeated, $time", ({ repeated, time }) => {
  const cluster = new PrintedCluster();
  cluster.print("applied", 0, { index: 1, command: "x=1" });
  const text = cluster.text.replaceAll('"us"', `"${time}"`).replaceAll(repeated, "$&\nINFO:$&");
  expect(runsOf(text)).toMatchObject([
    { findings: [], skipped: [{ reason: "an event that is printed twice" }] },
  ]);
});

test("a restart is no repeated line, even if the clock stalls", () => {
  const cluster = new PrintedCluster();
  cluster.start(0);
  expect(runsOf(cluster.text.replaceAll(/"us":\d+/g, '"us":1'))[0]?.skipped).toEqual([]);
});

test("a stale read violates linearizability", () => {
  const cluster = new PrintedCluster();
  const call = (client: string, more: object, response: object): void => {
    cluster.print("call", 0, { client, ...more });
    cluster.print("return", 0, { client, ...response });
  };
  call("a", { op: "put", key: "x", value: 1 }, {});
  call("a", { op: "put", key: "x", value: 2 }, {});
  call("b", { op: "get", key: "x" }, { value: 2 });
  expect(findings(cluster)).toEqual([]);
  call("b", { op: "get", key: "x" }, { value: 1 });
  expect(findings(cluster)).toEqual([
    'linearizability: x = "1" was read after it had been overwritten.',
  ]);
});

/** Prints the operations of one client on one key, each as its request and its response. */
function operate(...operations: readonly (readonly [object, object])[]): PrintedCluster {
  const cluster = new PrintedCluster();
  for (const [request, response] of operations) {
    cluster.print("call", 0, { client: "a", key: "x", ...request });
    cluster.print("return", 0, { client: "a", ...response });
  }
  return cluster;
}

test.each([
  [{ op: "put", value: "b" }, { value: "OK" }, "b"],
  [{ op: "put", value: "b" }, { value: null }, "b"],
  [{ op: "put", value: "b" }, { value: "a" }, "b"],
  [{ op: "cas", expected: "a", value: "b" }, { swapped: true, value: "a", expected: null }, "b"],
  [{ op: "cas", expected: "c", value: "b" }, { swapped: false, value: "a" }, "a"],
  [{ op: "delete" }, { value: "a" }, undefined],
])(
  "after the request %j with the response %j, a get must return %s",
  (request, response, value) => {
    const findingsOf = (read: string | undefined): readonly string[] =>
      findings(
        operate(
          [{ op: "put", value: "a" }, {}],
          [request, response],
          [{ op: "get", value: "unused" }, { value: read }],
        ),
      );
    expect(findingsOf(value)).toEqual([]);
    expect(findingsOf(value === "a" ? "b" : "a")).toHaveLength(1);
  },
);

test("a cas whose response lacks swapped is skipped, and not taken for a success", () => {
  const { runs } = operate([{ op: "cas", expected: "a", value: "b" }, { value: null }]);
  expect(runs).toMatchObject([
    { findings: [], skipped: [{ reason: expect.stringContaining("has swapped") }] },
  ]);
});

test.each(["put", "cas"])("a %s whose request has no value is skipped, and not guessed", (op) => {
  const { runs } = operate([{ op }, { value: "a" }], [{ op: "get" }, { value: "a" }]);
  expect(runs).toMatchObject([
    { findings: [], skipped: [{ reason: expect.stringContaining("without its value") }] },
  ]);
});

test.each([
  { isTraced: true, snapshot: false, index: 5, isProven: true },
  // A program need not print every entry.
  { isTraced: false, snapshot: false, index: 5, isProven: false },
  { isTraced: false, snapshot: true, index: 2, isProven: true },
  // CondInstallSnapshot may have refused the snapshot.
  { isTraced: true, snapshot: true, index: 2, isProven: false },
])(
  "an index out of order is a violation if it is proven or confirmed: %j",
  ({ isTraced, snapshot, index, isProven }) => {
    const cluster = new PrintedCluster();
    cluster.lines.unshift("=== RUN   TestApply");
    if (isTraced) cluster.print("tick", 0, {});
    cluster.print("applied", 0, { index: 3, snapshot });
    cluster.print("applied", 0, { index });
    const expected = [expect.stringMatching(`applies index ${index} after .*index 3`)];
    expect(findings(cluster)).toEqual(isProven ? expected : []);
    cluster.lines.push(
      `apply error: server 0 apply out of order, expected index 4, got ${index}`,
      "FAIL\tlab/raft\t0.5s",
    );
    expect(findings(cluster)).toEqual(expected);
    expect(cluster.runs[0]?.outcome).toBe("failed");
  },
);

test("a node's own mistake is not called a consequence of an earlier violation", () => {
  const cluster = new PrintedCluster();
  for (const term of [2, 1]) cluster.state(1, { term });
  for (const index of [1, 1]) cluster.print("applied", 0, { index });
  expect(cluster.runs[0]?.findings[1]?.cause).toMatch(/^Does each node apply/);
});

test("an old entry that the tester of 2021 ignores does not make the next one a gap", () => {
  const cluster = new PrintedCluster();
  cluster.print("tick", 0, {});
  for (const index of [9, 8, 10]) cluster.print("applied", 0, { index, snapshot: index === 9 });
  expect(findings(cluster)).toEqual([]);
});

test.each([
  { concurrent: [2, 3], kinds: ["trouble"] },
  { concurrent: [], kinds: ["promise", "promise"] },
])("sends on applyCh prove an order only if they do not overlap: %j", ({ concurrent, kinds }) => {
  const cluster = new PrintedCluster();
  cluster.print("tick", 0, { service: true, applies: true });
  for (const index of [1, 3, 2, 4])
    cluster.print("applied", 0, { index, concurrent: concurrent.includes(index) });
  expect(cluster.runs[0]?.findings.map(({ kind }) => kind)).toEqual(kinds);
});

test("a Raft whose leaders append no-op entries may keep them from its service", () => {
  const cluster = new PrintedCluster();
  cluster.print("tick", 0, { service: true, applies: true });
  cluster.state(0, { role: "Candidate", term: 1, vote: 0 });
  cluster.state(0, { role: "Leader", log: [[1, ""]] });
  for (const index of [2, 4]) cluster.print("applied", 0, { index });
  expect(findings(cluster)).toEqual([]);
});

test.each([
  ["\ufffd", 1],
  [String.raw`\ufffd`, 1],
  [String.raw`\\ufffd`, 0],
])("the command %s is skipped %i times as a replacement of invalid bytes", (command, count) => {
  const cluster = new PrintedCluster();
  cluster.lines.push(`{"raft":"applied","node":0,"index":1,"command":"${command}"}`);
  expect(cluster.runs[0]?.skipped).toHaveLength(count);
});

test.each([true, false])('a cas that expects "" of an absent key may return %s', (swapped) => {
  expect(findings(operate([{ op: "cas", expected: "", value: "a" }, { swapped }]))).toEqual([]);
});
