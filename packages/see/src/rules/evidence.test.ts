/**
 * Tests which message fields and orderings prove a violation, and what makes a run inconclusive.
 */
import { spansToText } from "@raftarium/narration";
import { describe, expect, test } from "vitest";
import { PrintedCluster, runsOf } from "../testing/cluster.ts";
import { verdictOf } from "../verdict.ts";

const A = [1, "a"] as const;
const B = [1, "b"] as const;
const C = [2, "c"] as const;

/** Returns three nodes. Node 0 leads term 1, and has committed `log` on the nodes in `to`. */
function led(log: readonly (typeof A | typeof B)[] = [], to = [1, 2]): PrintedCluster {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1, 2]);
  if (log.length > 0) cluster.replicate(0, log, to);
  return cluster;
}

function append(term: number, prevLogIndex = 0, prevLogTerm = 0, leaderCommit = 0): object {
  return { term, prevLogIndex, prevLogTerm, entries: 0, leaderCommit };
}

function ballot(term: number, lastLogIndex = 0, lastLogTerm = 0): object {
  return { term, lastLogIndex, lastLogTerm };
}

function sentences({ runs }: PrintedCluster): readonly string[] {
  return runs.flatMap(({ findings }) => findings.map(({ sentence }) => spansToText(sentence)));
}

describe("correct runs", () => {
  test("a vote reply that carries the voter's earlier term is not a violation", () => {
    const cluster = led();
    cluster.state(2, { role: "Candidate", term: 2, vote: 2 });
    cluster.send(2, 1, ballot(2));
    cluster.state(1, { term: 2, vote: 2 });
    cluster.state(2, { role: "Candidate" });
    cluster.send(1, 2, { term: 1, voteGranted: true });
    // Node 2 was a candidate in term 1, too.
    cluster.lines.splice(6, 0, '{"raft":"state","node":2,"role":"Candidate","term":1}');
    expect(verdictOf(cluster.runs)).toBe("no violation");
  });

  test.each([
    [false, "no violation"],
    [true, "violation"],
  ])("a stored vote for a shorter log counts only if it is granted: %s", (voteGranted, verdict) => {
    const cluster = led([A], [1]);
    cluster.state(2, { role: "Candidate", term: 2, vote: 2 });
    cluster.send(2, 1, ballot(2));
    cluster.state(1, { term: 2, vote: 2 });
    cluster.send(1, 2, { term: 2, voteGranted });
    if (!voteGranted) cluster.state(1, { vote: 0 });
    expect(verdictOf(cluster.runs)).toBe(verdict);
  });

  test("a votedFor value that no candidate has requested does not count as a vote", () => {
    const cluster = led([A], [1]);
    cluster.state(2, { role: "Candidate", term: 2, vote: 2 });
    cluster.state(1, { role: "Candidate", term: 2, vote: 2 });
    expect(verdictOf(cluster.runs)).toBe("no violation");
  });

  test("a node need not remember what its stopped instance has told a peer", () => {
    const cluster = led();
    cluster.print("stop", 2, {});
    cluster.elect(2, 2, []);
    cluster.lines.pop();
    cluster.send(2, 1, ballot(2));
    cluster.start(2, 3, { term: 1, vote: 0 });
    cluster.state(1, { role: "Candidate", term: 2, vote: 1 });
    cluster.send(1, 2, ballot(2));
    cluster.state(2, { term: 2, vote: 1 });
    cluster.send(2, 1, { term: 2, voteGranted: true });
    expect(verdictOf(cluster.runs)).toBe("no violation");
  });

  test("one state may show both an election and the entries that the node received before it", () => {
    const cluster = led([A], [2]);
    cluster.state(2, { term: 2, vote: 1 });
    cluster.state(1, { role: "Leader", term: 2, vote: 1, log: [A, C] });
    expect(verdictOf(cluster.runs)).toBe("no violation");
  });

  test("a test lasts until Go ends it, although MIT's tester has already said that it passed", () => {
    const cluster = led();
    cluster.lines.push("  ... Passed --  time  0.1s");
    cluster.elect(1, 2, [2]);
    const runs = runsOf(`=== RUN   TestOne\n${cluster.text}${led().text}--- PASS: TestOne (1s)\n`);
    expect(runs).toMatchObject([{ name: "TestOne" }, { name: "TestOne", outcome: "passed" }]);
    expect(verdictOf(runs)).toBe("no violation");
  });
});

describe("late votes", () => {
  /** Node 0 wins term 1 with the vote of node 1, and then replicates an entry to both peers. */
  function withLateVoter(): PrintedCluster {
    const cluster = new PrintedCluster();
    cluster.elect(0, 1, [1]);
    cluster.state(2, { term: 1 });
    cluster.replicate(0, [A], [1, 2]);
    return cluster;
  }

  test.each([
    ["the winner's longer log is no violation", ballot(1, 1, 1), "no violation"],
    ["the log at the candidacy is still compared", ballot(1), "violation"],
  ])("a vote for a late request with %s", (_, request, verdict) => {
    const cluster = withLateVoter();
    cluster.send(0, 2, request);
    cluster.state(2, { vote: 0 });
    cluster.send(2, 0, { term: 1, voteGranted: true });
    expect(verdictOf(cluster.runs)).toBe(verdict);
  });

  test("a candidate that has lost may describe the log that it received from the winner", () => {
    const cluster = new PrintedCluster(5);
    cluster.state(3, { role: "Candidate", term: 1, vote: 3 });
    cluster.elect(0, 1, [1, 2]);
    for (const node of [3, 4]) cluster.state(node, { role: "Follower", term: 1 });
    cluster.replicate(0, [A], [3, 4]);
    cluster.send(3, 4, ballot(1, 1, 1));
    cluster.state(4, { vote: 3 });
    cluster.send(4, 3, { term: 1, voteGranted: true });
    expect(verdictOf(cluster.runs)).toBe("no violation");
  });
});

test("the finding for a cleared vote does not claim a second vote", () => {
  const cluster = led();
  cluster.state(1, { vote: -1 });
  expect(sentences(cluster)).toEqual([
    "Node 1 voted for node 0 in term 1, then cleared that vote in the same term.",
  ]);
});

describe("requests", () => {
  test("a deposed leader may send a delayed request of its own term, but none of the new term", () => {
    const cluster = led();
    cluster.elect(1, 2, [0]);
    cluster.send(0, 2, append(1), false);
    expect(sentences(cluster)).toEqual([]);
    cluster.send(0, 2, append(2), false);
    expect(sentences(cluster)).toEqual([
      "Node 0 sends AppendEntries in term 2, which node 1 leads.",
    ]);
  });

  test("a follower's AppendEntries is reported in a term without a leader", () => {
    const cluster = led();
    cluster.state(0, { role: "Follower", term: 2, vote: -1 });
    cluster.send(0, 2, append(2), false);
    expect(sentences(cluster)).toEqual([
      "Node 0 sends AppendEntries in term 2, in which it is a follower.",
    ]);
  });

  test("a RequestVote that overstates the log is reported before the vote that it wins", () => {
    const cluster = led([A]);
    cluster.replicate(0, [A, B], [1]);
    cluster.state(2, { role: "Candidate", term: 2, vote: 2 });
    cluster.send(2, 1, ballot(2, 1, 2));
    cluster.state(1, { term: 2, vote: 2 });
    expect(sentences(cluster)[0]).toBe(
      "Node 2 requests votes in term 2 with lastLogIndex 1 and lastLogTerm 2, but its log ends at index 1, of term 1.",
    );
  });

  test("a lastLogIndex that is always one too high is accepted, but one with a varying error is reported", () => {
    const cluster = led([A, B]);
    for (const [term, index] of [
      [2, 3],
      [3, 3],
      [4, 1],
    ] as const) {
      expect(sentences(cluster)).toEqual([]);
      cluster.state(2, { role: "Candidate", term, vote: 2 });
      cluster.send(2, 1, ballot(term, index, 1), false);
    }
    expect(cluster.runs[0]?.findings).toMatchObject([{ name: "RequestVote misstates the log" }]);
  });
});

describe("causes", () => {
  test("a log mismatch that only the reply reveals is reported before the wrong commit that it causes", () => {
    const cluster = led();
    cluster.state(0, { log: [A] });
    cluster.elect(1, 2, [2]);
    cluster.replicate(1, [C], [2]);
    cluster.send(1, 0, append(2, 1, 2, 1));
    cluster.state(0, { role: "Follower", term: 2, vote: -1, commit: 1 });
    cluster.send(0, 1, { term: 2, success: true });
    const [first, second] = cluster.runs[0]?.findings ?? [];
    expect(first).toMatchObject({
      name: "append despite a mismatch",
      cause: expect.stringContaining("prevLogTerm"),
    });
    expect(second?.name).toBe("state-machine safety");
  });

  test("InstallSnapshot is blamed for a lower commit index, although an AppendEntries arrived later", () => {
    const cluster = led([A, B]);
    cluster.send(0, 2, { term: 1, lastIncludedIndex: 1, lastIncludedTerm: 1 });
    cluster.send(0, 2, append(1, 2, 1, 2));
    cluster.state(2, { commit: 2 });
    cluster.print("state", 2, { commit: 1, first: 2, at: { commit: "snapshot.go:7" } });
    expect(cluster.runs[0]?.findings).toMatchObject([
      {
        cause: expect.stringContaining("InstallSnapshot"),
        source: { action: "commit", lines: "snapshot.go:7" },
      },
    ]);
  });
});

describe("doubts", () => {
  const withViolation = (cluster: PrintedCluster): PrintedCluster => {
    cluster.state(1, { role: "Leader" });
    return cluster;
  };

  test("a doubt event about the field mapping withdraws the run's earlier findings", () => {
    const cluster = withViolation(led());
    expect(verdictOf(cluster.runs)).toBe("violation");
    cluster.print("doubt", 0, { about: "mapping", reason: "the term is wrong" });
    expect(cluster.runs).toMatchObject([
      { findings: [], skipped: [{ reason: "the term is wrong" }] },
    ]);
  });

  test("a state change without the mutex makes a run inconclusive only if the run has a violation", () => {
    const cluster = led();
    cluster.print("doubt", 0, { about: "lock", reason: "a race" });
    expect(verdictOf(cluster.runs)).toBe("no violation");
    expect(verdictOf(withViolation(cluster).runs)).toBe("inconclusive");
  });

  test("nodes that disagree about their peers make a violation inconclusive", () => {
    const cluster = new PrintedCluster(0);
    for (const node of [0, 1, 2]) cluster.print("start", node, { peers: [0, 1] });
    for (const node of [0, 2]) cluster.print("state", node, { role: "Leader", term: 1 });
    expect(cluster.runs).toMatchObject([
      { findings: [], skipped: [{ reason: "the start events list different clusters" }] },
    ]);
    cluster.send(0, 0, append(1));
    expect(cluster.runs[0]?.skipped[0]?.reason).toContain("sends messages to itself");
  });
});

describe("a log that may end before its slice", () => {
  /** Returns a cluster like `led([A])`, whose first node has doubted the end of its log. */
  function doubted(): PrintedCluster {
    const cluster = new PrintedCluster();
    cluster.print("doubt", 0, { about: "logEnd", reason: "the log may end earlier" });
    cluster.elect(0, 1, [1, 2]);
    cluster.replicate(0, [A], [1, 2]);
    return cluster;
  }

  type Mistake = readonly [title: string, make: (cluster: PrintedCluster) => void];

  test("a run without a violation passes", () => {
    expect(verdictOf(doubted().runs)).toBe("no violation");
  });

  test.each<Mistake>([
    ["a different entry", (cluster) => cluster.state(1, { log: [B] })],
    ["a truncation", (cluster) => cluster.state(1, { log: [] })],
    ["a lost entry", (cluster) => cluster.start(1, 3, { term: 1, vote: 0 })],
  ])("%s is inconclusive, and the advice names the binding", (_, make) => {
    const [trusted, cluster] = [led([A]), doubted()];
    for (const each of [trusted, cluster]) make(each);
    expect(verdictOf(trusted.runs)).toBe("violation");
    expect(cluster.runs).toMatchObject([
      { findings: [], skipped: [{ advice: expect.stringContaining("--bind 'log=") }] },
    ]);
  });

  test.each<Mistake>([
    ["election safety", (cluster) => cluster.state(2, { role: "Leader" })],
    ["election safety", (cluster) => cluster.state(2, { vote: 1 })],
    ["request from a non-leader", (cluster) => cluster.send(2, 1, append(1, 1, 1), false)],
    ["persist before promise", (cluster) => cluster.start(2, 3, { log: [A] })],
  ])("%s is still reported after many withheld violations (%#)", (name, make) => {
    const cluster = doubted();
    for (let count = 0; count < 60; count += 1)
      for (const log of [[], [A]]) cluster.state(1, { log });
    make(cluster);
    expect(cluster.runs).toMatchObject([
      { findings: [{ kind: "promise", name }], skipped: [{ reason: "the log may end earlier" }] },
    ]);
  });
});

test("a vote is not attributed to a concurrent request of an earlier term", () => {
  const cluster = new PrintedCluster();
  cluster.state(1, { role: "Candidate", term: 3, vote: 1 });
  cluster.send(1, 0, { Term: 3, LastLogIndex: 0, LastLogTerm: 0 });
  for (const term of [3, 4]) {
    cluster.state(2, { role: "Candidate", term, vote: 2 });
    cluster.send(2, 1, { Term: term, LastLogIndex: 0, LastLogTerm: 0 });
  }
  cluster.state(1, { role: "Follower", term: 4, vote: 2 });
  for (const VoteGranted of [false, true]) cluster.send(1, 2, { Term: 4, VoteGranted });
  expect(cluster.runs[0]?.findings).toEqual([]);
});

test.each([
  [true, ["election without a majority"]],
  [false, []],
])("a winner that raises its term, where tracing is %s, has the findings %j", (traced, names) => {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1, 2]);
  cluster.lines.pop();
  cluster.state(0, { role: "Leader", term: 2 });
  const [run] = runsOf(cluster.text.replaceAll('"peers"', `"traced":${traced},$&`));
  expect(run?.findings.map(({ name }) => name)).toEqual(names);
});
