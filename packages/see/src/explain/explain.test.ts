/** Tests the description and the suggested cause for each kind of invariant violation. */
import { spansToText } from "@raftarium/narration";
import { expect, test } from "vitest";
import { RULE_STATEMENTS } from "../rules/statements.ts";
import type { Finding } from "../run.ts";
import { PrintedCluster } from "../testing/cluster.ts";

/** Returns the violated invariants. `../rules/rules.test.ts` covers the rules that precede them. */
function findings({ runs }: PrintedCluster): readonly Finding[] {
  return runs[0]?.findings.filter(({ name }) => !(name in RULE_STATEMENTS)) ?? [];
}

function summary({ name, section, sentence, steps }: Finding) {
  return [
    name,
    section,
    spansToText(sentence),
    ...steps.map(({ words, messageId }) => `${messageId ? "* " : ""}${spansToText(words)}`),
  ];
}

test("a leader that lacks a committed entry is explained by the invalid vote that elected it", () => {
  const cluster = new PrintedCluster();
  cluster.elect(2, 1, [1]);
  cluster.replicate(2, [[1, "x=1"]], [1]);
  cluster.elect(0, 2, [1]);
  const [first] = findings(cluster);
  expect(first === undefined ? [] : summary(first)).toEqual([
    "leader completeness",
    "5.4.1",
    "Node 0 leads term 2 without index 1, which was committed in term 1. " +
      "Node 1 voted for it although its log is more up to date.",
    "* Node 2 commits index 1 in term 1: nodes 1 and 2 have it.",
    "* Node 0 requests votes in term 2. Its log is empty.",
    "* Node 1 votes for node 0, although its own log ends at index 1, of term 1.",
  ]);
});

test("a voter that grants a repeated request is named once, in the order of the nodes", () => {
  const cluster = new PrintedCluster(5);
  cluster.elect(4, 1, [2, 3]);
  cluster.replicate(4, [[1, "x=1"]], [2, 3]);
  cluster.elect(0, 2, [3, 2, 3]);
  expect(spansToText(findings(cluster)[0]!.sentence)).toContain("Nodes 2 and 3 voted for it");
});

test("committing an entry of an earlier term by counting replicas points to Figure 8", () => {
  const cluster = new PrintedCluster(5);
  cluster.elect(0, 1, [1, 2]);
  cluster.state(0, { log: [[1, "old"]] });
  cluster.elect(4, 2, [3, 2]);
  cluster.state(4, { log: [[2, "new"]] });
  cluster.elect(0, 3, [1, 2]);
  cluster.replicate(0, [[1, "old"]], [1, 2]);
  cluster.elect(4, 4, [3, 2]);
  expect(findings(cluster)[0]).toMatchObject({
    name: "leader completeness",
    section: "5.4.2",
    lessonId: "figure-8",
  });
});

test("committing an entry that only a minority stores is explained with a link to the lesson on majorities", () => {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1]);
  cluster.replicate(0, [[1, "x=1"]], []);
  cluster.elect(2, 2, [1]);
  const [first] = findings(cluster);
  expect(first).toMatchObject({ name: "leader completeness", lessonId: "how-many" });
});

test("a double vote is reported, followed by the two leaders that it elects", () => {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1]);
  cluster.elect(2, 1, [1]);
  expect(findings(cluster).map((finding) => summary(finding)[2])).toEqual([
    "Node 1 voted for node 0 in term 1, then for node 2.",
    "Nodes 0 and 2 both lead term 1. Node 1 voted for both.",
  ]);
});

test("a node that restarts without an acknowledged entry is reported", () => {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1]);
  cluster.replicate(0, [[1, "x=1"]], [1]);
  cluster.start(1, 3, { term: 1, vote: 0 });
  expect(findings(cluster).map((finding) => summary(finding)[2])).toEqual([
    "Node 1 acknowledged index 1, but restarts with a log that ends at index 0.",
  ]);
});

test("a delayed AppendEntries that truncates committed entries is named as the cause", () => {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1]);
  cluster.replicate(
    0,
    [
      [1, "x=1"],
      [1, "x=2"],
    ],
    [1],
  );
  cluster.state(1, { commit: 2 });
  const Entries = [{ Term: 1, Command: "x=1" }];
  cluster.send(0, 1, { Term: 1, PrevLogIndex: 0, PrevLogTerm: 0, Entries, LeaderCommit: 0 });
  cluster.state(1, { log: [[1, "x=1"]] });
  const [first] = findings(cluster);
  expect(first).toMatchObject({ name: "state-machine safety", section: "5.3" });
  expect(first?.cause).toContain("conflicts");
});
