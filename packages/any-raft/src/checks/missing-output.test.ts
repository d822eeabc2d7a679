/** Tests that a pass names the output that it lacks. */
import { expect, test } from "vitest";
import { PrintedCluster, runsOf } from "../testing/cluster.ts";
import { verdictOf } from "../verdict.ts";

function completeRun(): PrintedCluster {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1, 2]);
  cluster.replicate(0, [[1, "x"]], [1, 2]);
  return cluster;
}

test.each([
  [/"message"/, "all messages"],
  [/CandidateId|VoteGranted/, "all RequestVote messages"],
  [/Entries|Success/, "all AppendEntries messages"],
  [/"got".*VoteGranted/, "the received replies of RequestVote"],
  [/"node":[12]/, "the state of nodes 1 and 2"],
])("a run without the lines that match %s passes, and lacks %s", (omitted, missing) => {
  const runs = runsOf(
    completeRun()
      .lines.filter((line) => !omitted.test(line))
      .join("\n"),
  );
  expect(runs[0]?.missing).toEqual([missing]);
  expect(verdictOf(runs)).toBe("no violation");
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
