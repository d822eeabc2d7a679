/** Tests the detection of liveness problems, which fail tests without violating an invariant. */
import { spansToText } from "@raftarium/narration";
import { expect, test } from "vitest";
import { createReader } from "../reader.ts";
import { PrintedCluster } from "../testing/cluster.ts";

function problems({ runs }: PrintedCluster): readonly string[] {
  const findings = runs[0]?.findings ?? [];
  expect(findings.filter(({ kind }) => kind === "promise")).toEqual([]);
  return findings.map(({ name, sentence }) => `${name}: ${spansToText(sentence)}`);
}

function candidate(cluster: PrintedCluster, node: number, term: number): void {
  cluster.state(node, { role: "Candidate", term, vote: node });
}

function rejectVote(cluster: PrintedCluster, from: number, to: number, term: number): void {
  const message = { Term: term, CandidateId: from, LastLogIndex: 0, LastLogTerm: 0 };
  cluster.send(from, to, message);
  cluster.send(to, from, { Term: term, VoteGranted: false });
}

test("repeated simultaneous candidacies are reported as split votes", () => {
  const cluster = new PrintedCluster();
  for (let term = 1; term <= 13; term += 1) {
    for (const node of [0, 1, 2]) candidate(cluster, node, term);
    rejectVote(cluster, 0, 1, term);
    rejectVote(cluster, 1, 2, term);
    cluster.wait(200_000);
  }
  expect(problems(cluster)).toEqual([
    "split votes: No candidate wins in terms 1 to 11: several nodes start each election at once and split the votes. " +
      "They time out within 1 ms of each other.",
  ]);
});

test("a voter that keeps rejecting valid candidates is reported", () => {
  const cluster = new PrintedCluster();
  for (let term = 1; term <= 13; term += 1) {
    candidate(cluster, 0, term);
    rejectVote(cluster, 0, 1, term);
    cluster.state(1, { term });
    cluster.wait(200_000);
  }
  expect(problems(cluster)).toEqual([
    "refused votes: Node 1 rejects vote requests in terms 1 to 11, although it has not voted in those terms " +
      "and its log is not more up to date. No leader is elected.",
  ]);
});

test("a live leader that sends no heartbeats is reported as silent", () => {
  const cluster = new PrintedCluster();
  for (let term = 1; term <= 4; term += 1) {
    cluster.elect(0, term * 2, [1, 2]);
    cluster.wait(300_000);
    candidate(cluster, 1, term * 2 + 1);
    // The leader responds, which shows that it is alive.
    rejectVote(cluster, 1, 0, term * 2 + 1);
  }
  expect(problems(cluster)).toEqual([
    expect.stringMatching(
      /^silent leader: Node 0 leads term 6, but has sent node 1 nothing for 30\d ms/,
    ),
  ]);
});

test("a follower that keeps rejecting the same AppendEntries is reported as left behind", () => {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1]);
  for (let times = 0; times < 25; times += 1) {
    const position = { PrevLogIndex: 5, PrevLogTerm: 1, LeaderCommit: 0 };
    cluster.send(0, 2, { Term: 1, ...position, Entries: [] });
    cluster.state(2, { term: 1 });
    cluster.send(2, 0, { Term: 1, Success: false });
  }
  expect(problems(cluster)).toEqual([
    "left behind: Node 2 has rejected AppendEntries 20 times in a row, and node 0 still sends the entries after index 5.",
  ]);
});

test("elections that start less than one round trip apart are reported as a runaway term", () => {
  const cluster = new PrintedCluster();
  cluster.print("send", 0, { to: 1, message: { Term: 0, Success: true } });
  cluster.wait(500_000);
  cluster.print("got", 1, { from: 0, message: { Term: 0, Success: true } });
  for (let term = 1; term <= 25; term += 1) candidate(cluster, 2, term);
  expect(problems(cluster)).toEqual([
    expect.stringMatching(/^runaway term: Node 2 has started 20/),
  ]);
});

test("a node that stops printing is reported as silent, unless the test passes", () => {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1, 2]);
  for (let times = 0; times < 40; times += 1) {
    const position = { PrevLogIndex: 0, PrevLogTerm: 0, LeaderCommit: 0 };
    cluster.send(0, 2, { Term: 1, ...position, Entries: [] }, false);
    cluster.wait(60_000);
  }
  expect(problems(cluster)).toEqual([
    "silent node: Node 2 has printed nothing in the last 2.4 s, while others sent it 40 messages.",
  ]);
  const reader = createReader();
  reader.read(`=== RUN   TestOne\n${cluster.text}--- PASS: TestOne (2.0s)\n`);
  expect(reader.runs()[0]?.findings).toEqual([]);
});

test.each([
  [
    1,
    [expect.stringMatching(/^slow backtracking: .* by one entry .* 30 rejections and no success/)],
  ],
  [10, []],
])(
  "a leader that lowers nextIndex by %i for each rejection has the problems %j",
  (step, expected) => {
    const cluster = new PrintedCluster();
    cluster.state(0, { term: 1, log: Array.from({ length: 400 }, () => [1, "x"] as const) });
    cluster.elect(0, 2, [1]);
    for (let times = 0; times < 30; times += 1) {
      cluster.send(0, 1, {
        Term: 2,
        PrevLogIndex: 400 - times * step,
        PrevLogTerm: 1,
        Entries: [],
      });
      cluster.send(1, 0, { Term: 2, Success: false });
    }
    expect(problems(cluster)).toEqual(expected);
  },
);

test("a snapshot that is sent again after each reply is reported", () => {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1]);
  for (let times = 0; times < 25; times += 1) {
    cluster.send(0, 1, { Term: 1, LastIncludedIndex: 9, LastIncludedTerm: 1 });
    cluster.send(1, 0, { Term: 1 });
  }
  expect(problems(cluster)).toEqual([expect.stringMatching(/^repeated snapshot: .* index 9 /)]);
});

test("a leader that ignores the later term in replies is reported", () => {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1]);
  cluster.elect(1, 2, [2]);
  for (let times = 0; times < 6; times += 1) {
    cluster.send(0, 1, { Term: 1, PrevLogIndex: 0, PrevLogTerm: 0, Entries: [] });
    cluster.send(1, 0, { Term: 2, Success: false });
  }
  expect(problems(cluster)).toEqual([expect.stringMatching(/^stale leader: Node 0 still sends/)]);
});
