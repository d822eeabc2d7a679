/** Tests that mixed runs are either told apart or reported as inconclusive. */
import { expect, test } from "vitest";
import { PrintedCluster, runsOf } from "../testing/cluster.ts";
import { verdictOf } from "../verdict.ts";

/** Returns the lines of a cluster in which `winner` leads term 1 and commits an entry. */
function linesOf(winner: number, startFields: object = {}): readonly string[] {
  const cluster = new PrintedCluster();
  const others = [0, 1, 2].filter((node) => node !== winner);
  cluster.elect(winner, 1, others);
  cluster.replicate(winner, [[1, `x=${winner}`]], others);
  return cluster.lines.map((line) => {
    const event = JSON.parse(line) as { readonly raft: string };
    return JSON.stringify({ ...event, life: winner, ...(event.raft === "start" && startFields) });
  });
}

function interleave(one: readonly string[], other: readonly string[]): readonly string[] {
  return one.flatMap((line, at) => [line, other[at] ?? ""]);
}

function resultOf(...lines: readonly string[]) {
  const runs = runsOf(lines.join("\n"));
  const reasons = runs.flatMap(({ skipped }) => skipped.map(({ reason }) => reason));
  return [verdictOf(runs), runs.length, ...reasons].join("; ");
}

test("two tests without start markers are inconclusive, and are not read as a restart", () => {
  expect(resultOf(...linesOf(0), ...linesOf(1))).toMatch(/^inconclusive; 1; a new cluster starts/);
});

test("a violation before the second cluster starts is still reported", () => {
  const second = '{"raft":"state","node":2,"role":"Leader","term":1,"vote":2}';
  expect(resultOf(...linesOf(0), second, ...linesOf(1))).toMatch(/^violation/);
});

test("a cluster whose nodes all restart empty is a violation in a failed test, and inconclusive in a passed one", () => {
  const lines = ["=== RUN   TestPersist", ...linesOf(0), ...linesOf(1)];
  expect(resultOf(...lines, "--- FAIL: TestPersist (1s)")).toBe("violation; 1");
  expect(resultOf(...lines, "--- PASS: TestPersist (1s)")).toMatch(/^inconclusive/);
});

test("a unit test that creates its only node twice is inconclusive, not a restart", () => {
  const round = (life: number) =>
    [
      { raft: "start", peers: 3, run: "votes" },
      { raft: "state", role: "follower", term: 0, vote: -1 },
      { raft: "got", from: 2, message: { term: 1, candidateId: 2 } },
      { raft: "state", role: "follower", term: 1, vote: 2 },
      { raft: "send", to: 2, message: { term: 1, voteGranted: true } },
    ].map((event) => JSON.stringify({ ...event, node: 1, life }));
  expect(resultOf(...round(1), ...round(2))).toMatch(/^inconclusive; 1; a new cluster starts/);
});

test("a run event separates two clusters of one test that the helper has named", () => {
  const [one, other] = [linesOf(0, { run: "table" }), linesOf(1, { run: "table" })];
  expect(resultOf(...one, ...other)).toMatch(/^inconclusive/);
  expect(resultOf(...one, '{"raft":"run"}', ...other)).toBe("no violation; 2");
});

test("interleaved tests are inconclusive, unless their start events name the run", () => {
  expect(resultOf(...interleave(linesOf(0), linesOf(1)))).toMatch(
    /^inconclusive; 1; tests ran in parallel/,
  );
  const named = interleave(linesOf(0, { run: "one" }), linesOf(1, { run: "two" }));
  expect(resultOf(...named)).toBe("no violation; 2");
});

test("a Go subtest that the helper identifies by its goroutine gets the announced name", () => {
  const lines = [
    "=== RUN   TestAll/a",
    ...linesOf(0, { run: "TestAll/#7" }),
    "--- FAIL: TestAll/a (1s)",
  ];
  expect(runsOf(lines.join("\n"))).toMatchObject([{ name: "TestAll/a", outcome: "failed" }]);
});

test("a late candidacy of a replaced or stopped node is ignored, but a leader after its test has ended is inconclusive", () => {
  const state = (role: string) =>
    JSON.stringify({ raft: "state", node: 1, life: 0, role, term: 9 });
  const restart = '{"raft":"start","node":1,"life":"new","peers":3}';
  expect(resultOf(...linesOf(0), restart, state("Candidate"))).toBe("no violation; 1");
  const ended = ["=== RUN   TestOne", ...linesOf(0), "--- PASS: TestOne (1s)"];
  expect(resultOf(...ended, state("Candidate"))).toBe("no violation; 1");
  expect(resultOf(...ended, state("Leader"))).toMatch(/^inconclusive; 1; an event from a run that/);
});

test("a cluster with other node names is not compared with the previous one", () => {
  const cluster = (node: string, peers: readonly string[]) =>
    [
      { raft: "start", peers },
      { raft: "state", role: "leader", term: 1 },
    ].map((event) => JSON.stringify({ ...event, node }));
  expect(resultOf(...cluster("a", ["b", "c"]), ...cluster("x", ["y", "z"]))).toMatch(
    /^inconclusive/,
  );
});

test("a cluster that is stopped before its first election may restart with empty state", () => {
  const cluster = new PrintedCluster();
  cluster.state(0, { role: "Candidate", term: 1, vote: 0 });
  for (const node of [0, 1, 2]) cluster.print("stop", node, {});
  for (const node of [0, 1, 2]) cluster.start(node);
  expect(cluster.runs).toMatchObject([{ findings: [], skipped: [] }]);
});

/** Returns the lines of `linesOf` as the lab's tracer prints them. */
function tracedLinesOf(winner: number, service: boolean): readonly string[] {
  const tick = JSON.stringify({ raft: "tick", node: 0, life: winner, service, applies: true });
  return linesOf(winner).toSpliced(1, 0, tick);
}

/** Returns the requests that show that node 1 of the first cluster is still running. */
function requestsToFirstCluster(): readonly string[] {
  const message = { Term: 1, PrevLogIndex: 1, PrevLogTerm: 1, Entries: [], LeaderCommit: 1 };
  const event = JSON.stringify({ raft: "got", node: 1, life: 0, from: 0, message });
  return Array.from({ length: 30 }, () => event);
}

test("a failed test that starts a second group of services is not read as a loss of state", () => {
  const groups = [...tracedLinesOf(0, true), ...tracedLinesOf(1, true)];
  expect(resultOf("=== RUN   TestJoin", ...groups, "--- FAIL: TestJoin (1s)")).toBe(
    "inconclusive; 1; this test runs several Raft groups, which are not checked",
  );
});

test.each([
  ["", "several Raft groups"],
  ["=== PAUSE TestJoin", "tests ran in parallel"],
])(
  "two live clusters of a lab are groups, unless Go runs tests in parallel: %#",
  (pause, reason) => {
    const lines = [...tracedLinesOf(0, false), ...tracedLinesOf(1, false)];
    expect(resultOf("=== RUN   TestJoin", pause, ...lines, ...requestsToFirstCluster())).toContain(
      reason,
    );
  },
);

test.each(["10m0s", "1.5s"])("only a lab's nodes may outlive a timeout of %s", (timeout) => {
  const end = [`panic: test timed out after ${timeout}`, ...requestsToFirstCluster()];
  const traced = runsOf(["=== RUN   TestOne", ...tracedLinesOf(0, false), ...end].join("\n"));
  expect(traced).toMatchObject([{ findings: [], skipped: [] }]);
  expect(resultOf("=== RUN   TestOne", ...linesOf(0), ...end)).toContain("a run that has ended");
});
