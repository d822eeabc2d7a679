/** Tests that a verdict names the output that it lacks, and which gaps prevent a pass. */
import { expect, test } from "vitest";
import { createReader } from "../reader.ts";
import { PrintedCluster, runsOf } from "../testing/cluster.ts";
import { explainInconclusive, verdictOf } from "../verdict.ts";

function completeRun(): PrintedCluster {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1, 2]);
  cluster.replicate(0, [[1, "x"]], [1, 2]);
  return cluster;
}

test.each([
  [/"message"/, "all messages", "inconclusive"],
  [/CandidateId|VoteGranted/, "all RequestVote messages", "no violation"],
  [/Entries|Success/, "all AppendEntries messages", "no violation"],
  [/"got".*VoteGranted/, "the received replies of RequestVote", "no violation"],
  [/"node":[12]/, "the state of nodes 1 and 2", "inconclusive"],
])("a run without the lines that match %s lacks %s: %s", (omitted, missing, verdict) => {
  const runs = runsOf(
    completeRun()
      .lines.filter((line) => !omitted.test(line))
      .join("\n"),
  );
  expect(runs[0]?.missing).toEqual([missing]);
  expect(verdictOf(runs)).toBe(verdict);
  expect(verdictOf([...completeRun().runs, ...runs])).toBe(verdict);
});

test.each([
  ["elections", true, "no violation"],
  ["elections", false, "inconclusive"],
  ["commands", true, "inconclusive"],
])("a run of %s without logs, where tracing is %s, has the verdict %s", (work, traced, verdict) => {
  const elections = new PrintedCluster();
  elections.elect(0, 1, [1, 2]);
  const { text } = work === "elections" ? elections : completeRun();
  const runs = runsOf(
    text.replaceAll(/,"from":1,"log":.*\]/g, "").replaceAll('"peers"', `"traced":${traced},$&`),
  );
  expect(runs[0]?.missing).toContain("all log entries");
  expect(verdictOf(runs)).toBe(verdict);
});

test("a pass needs the state of an added node only once a message from it has arrived", () => {
  const cluster = completeRun();
  cluster.print("members", 0, { peers: [0, 1, 2, 3] });
  expect(cluster.runs[0]?.missing).toEqual(["the state of node 3"]);
  expect(verdictOf(cluster.runs)).toBe("no violation");
  cluster.print("got", 0, { from: 3, message: { Term: 1, Success: false } });
  expect(verdictOf(cluster.runs)).toBe("inconclusive");
});

test("a pass needs the state of a founding node from which no message has arrived", () => {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1]);
  const lines = cluster.lines.filter((line) => !line.includes('"node":2'));
  expect(verdictOf(runsOf(lines.join("\n")))).toBe("inconclusive");
});

test.each([
  { requests: "absent", missing: ["all messages", "a leader"] },
  { requests: "lost", missing: ["all received messages", "a leader"] },
  { requests: "received", missing: ["a leader"] },
])("a run without a leader neither supports nor prevents a pass: %j", ({ requests, missing }) => {
  const cluster = new PrintedCluster();
  cluster.state(0, { role: "Candidate", term: 1, vote: 0 });
  const request = { Term: 1, CandidateId: 0, LastLogIndex: 0, LastLogTerm: 0 };
  if (requests !== "absent") cluster.send(0, 1, request, requests === "received");
  const { runs } = cluster;
  expect(runs[0]?.missing).toEqual(missing);
  expect(explainInconclusive(runs, false)).toContain("no node became leader");
  expect(verdictOf([...runs, ...completeRun().runs])).toBe("no violation");
});

test.each([
  ["--- PASS: TestOne (0.01s)\nok  \tlab/raft\t0.1s", "no violation"],
  ["--- FAIL: TestOne (0.01s)", "inconclusive"],
  ["--- PASS: TestOne (0.01s)\n--- FAIL: TestWithoutNodes (0.01s)", "inconclusive"],
  ["--- PASS: TestOne (0.01s)\nFAIL\tlab/raft\t0.1s", "inconclusive"],
  ["--- PASS: TestOne (0.01s)\nFAIL\tlab/kv [build failed]", "inconclusive"],
  ["panic: no entry\n\ngoroutine 7 [running]:", "inconclusive"],
])("a complete run that is followed by %j has the verdict %s", (ending, verdict) => {
  const reader = createReader();
  reader.read(`=== RUN   TestOne\n${completeRun().text}${ending}\n`);
  reader.end();
  expect(verdictOf(reader.runs(), reader.hasFailedTest())).toBe(verdict);
});

test("a replaced byte makes a run inconclusive only if it is inside an event", () => {
  const { text } = completeRun();
  expect(verdictOf(runsOf(text.replaceAll('{"raft"', "M\ufffdr 4 $&")))).toBe("no violation");
  const runs = runsOf(text.replaceAll('"x"', '"m\ufffdller"'));
  expect(runs[0]?.skipped).toMatchObject([{ reason: expect.stringContaining("not UTF-8") }]);
});

test("a complete run and a cluster of one node lack nothing", () => {
  const single = new PrintedCluster(1);
  single.elect(0, 1, []);
  expect([...completeRun().runs, ...single.runs]).toMatchObject([{ missing: [] }, { missing: [] }]);
});

test("InstallSnapshot is missing only if a snapshot lies beyond the follower's log", () => {
  const cluster = completeRun();
  cluster.print("state", 1, { commit: 1, first: 2 });
  expect(cluster.runs[0]?.missing).toEqual([]);
  cluster.print("state", 2, { commit: 2, first: 3 });
  expect(cluster.runs[0]?.missing).toEqual(["all InstallSnapshot messages"]);
});

test("missing nodes that are known only by their addresses are counted", () => {
  const cluster = new PrintedCluster(0);
  cluster.print("start", 0, { peers: ["localhost:5001", "localhost:5002"] });
  cluster.print("state", 0, { role: "follower", term: 0 });
  expect(cluster.runs[0]?.missing).toContain("the state of 2 of 3 nodes");
});

test.each([
  [null, ["a successful response to a client"]],
  [{ outcome: "success" }, ["a successful response to a client"]],
  [{ outcome: "ok" }, []],
])("a run whose only call has the response %j lacks %j", (response, missing) => {
  const cluster = completeRun();
  cluster.print("call", 0, { client: "a", op: "put", key: "x", value: 1 });
  if (response !== null) cluster.print("return", 0, { client: "a", ...response });
  expect(cluster.runs[0]?.missing).toEqual(missing);
});
