/** Tests each rule of Figure 2 with a run that breaks it, and with similar runs that do not. */
import { spansToText } from "@raftarium/narration";
import { describe, expect, test } from "vitest";
import { PrintedCluster } from "../testing/cluster.ts";

const A = [1, "a"] as const;
const B = [1, "b"] as const;
const C = [2, "c"] as const;

/** Returns the first finding as "name: sentence", or null. */
function first({ runs: [run] }: PrintedCluster): string | null {
  expect(run?.skipped).toEqual([]);
  const [finding] = run?.findings ?? [];
  if (finding === undefined) return null;
  expect(finding.steps.length).toBeGreaterThan(0);
  const suspicion = finding.kind === "promise" ? "" : "suspected ";
  return `${suspicion}${finding.name}: ${spansToText(finding.sentence)}`;
}

/** Returns three nodes. Node 0 leads term 1, and has committed `log` on the nodes in `to`. */
function led(log: readonly (typeof A | typeof B)[] = [], to = [1, 2]): PrintedCluster {
  const cluster = new PrintedCluster();
  cluster.elect(0, 1, [1, 2]);
  if (log.length > 0) cluster.replicate(0, log, to);
  return cluster;
}

function append(term: number, prevLogIndex: number, prevLogTerm: number, entries = 0): object {
  return { term, prevLogIndex, prevLogTerm, entries, leaderCommit: 0 };
}

describe("commits", () => {
  test("a commit without a majority is reported although the entry is replicated later", () => {
    const cluster = led([A], []);
    cluster.replicate(0, [A], [1, 2]);
    expect(first(cluster)).toBe(
      "commit without a majority: Node 0 commits index 1 in term 1, which only it has: 1 of 3 nodes is not a majority.",
    );
  });

  test("a follower that prints its state after its reply counts toward the majority", () => {
    const cluster = led();
    cluster.state(0, { log: [A] });
    cluster.send(0, 1, append(1, 0, 0, 1));
    cluster.send(1, 0, { term: 1, success: true });
    cluster.state(0, { commit: 1 });
    expect(first(cluster)).toBeNull();
  });

  test("a follower whose output arrives late, or ends early, counts toward the majority", () => {
    const late = led([A], []);
    late.print("state", 1, { log: [A], us: 2 });
    expect(first(late)).toBeNull();
    const cut = led();
    cut.print("got", 0, { from: 1, message: { term: 1, success: true } });
    cut.state(0, { log: [A], commit: 1 });
    expect(first(cut)).toBeNull();
  });

  test("a majority of a printed configuration suffices", () => {
    const cluster = led();
    cluster.print("members", 0, { peers: [0] });
    cluster.state(0, { log: [A], commit: 1 });
    expect(first(cluster)).toBeNull();
  });

  test("an entry of an earlier term may be committed only with one of the current term", () => {
    const [counted, covered] = [led([A]), led([A])];
    for (const cluster of [counted, covered]) cluster.elect(1, 2, [2]);
    counted.state(1, { commit: 1 });
    expect(first(counted)).toMatch(/^commit of an earlier term: Node 1 leads term 2 and commits/);
    covered.state(1, { log: [A, C] });
    covered.state(2, { log: [A, C] });
    covered.state(1, { commit: 1 });
    expect(first(covered)).toBeNull();
  });

  test("a commit index that may be zero-based is not taken for a commit of an earlier term", () => {
    const cluster = new PrintedCluster();
    cluster.send(0, 1, { term: 1, candidateId: 0, lastLogIndex: -1, lastLogTerm: 0 }, false);
    cluster.elect(0, 1, [1, 2]);
    for (const node of [0, 1]) cluster.state(node, { log: [A] });
    cluster.elect(1, 2, [2]);
    cluster.state(1, { log: [A, C] });
    cluster.state(1, { commit: 1 });
    expect(first(cluster)).toBeNull();
  });
});

describe("a follower's commits", () => {
  /** Node 1 leads term 2 and has committed everything. Node 0 has the entries of term 1. */
  function inherited(): PrintedCluster {
    const cluster = led([A, B]);
    cluster.print("start", 0, { peers: 3 });
    cluster.state(0, { role: "Follower", commit: 0, log: [A, B] });
    cluster.elect(1, 2, [2]);
    cluster.replicate(1, [A, B, C], [2]);
    return cluster;
  }

  function commitAfter(cluster: PrintedCluster, request: object, commit: number): void {
    cluster.send(1, 0, { ...request, leaderCommit: 3 });
    cluster.send(0, 1, { term: 2, success: true });
    cluster.state(0, { term: 2, vote: -1, commit });
  }

  test("a commit beyond the request's last entry is reported although the logs match", () => {
    const cluster = inherited();
    commitAfter(cluster, append(2, 1, 1), 2);
    expect(first(cluster)).toBe(
      "commit of an unverified entry: Node 0 commits index 2, an entry of term 1, although its log " +
        "is known to match that of the leader of term 2 only through index 1.",
    );
  });

  test("a follower may commit what an earlier request of the same term has verified", () => {
    const cluster = inherited();
    commitAfter(cluster, append(2, 2, 1), 0);
    commitAfter(cluster, append(2, 0, 0), 2);
    expect(first(cluster)).toBeNull();
  });

  test("a follower may commit entries of several requests before it replies to any", () => {
    const cluster = led();
    cluster.state(1, { log: [A, B] });
    cluster.elect(1, 2, [0, 2]);
    cluster.replicate(1, [A, B, C], [2]);
    for (const request of [append(2, 0, 0, 1), append(2, 1, 1, 1)])
      cluster.send(1, 0, { ...request, leaderCommit: 3 });
    cluster.state(0, { log: [A, B], commit: 2 });
    expect(first(cluster)).toBeNull();
  });

  test("a follower's commit after a heartbeat without prevLogIndex is not checked", () => {
    const cluster = inherited();
    commitAfter(cluster, { term: 2 }, 2);
    expect(first(cluster)).toBeNull();
  });
});

describe("votes", () => {
  test("a vote for a less up-to-date log is reported although nothing is committed", () => {
    const cluster = led();
    cluster.state(0, { log: [A] });
    cluster.elect(1, 2, [0]);
    expect(first(cluster)).toBe(
      "vote for a less up-to-date log: Node 0 votes for node 1 in term 2, although its own log is more up to date: " +
        "it ends at index 1, of term 1, while the candidate's log is empty.",
    );
  });

  test("storing the elected leader in votedFor is not a vote", () => {
    const cluster = led();
    cluster.state(0, { log: [A] });
    cluster.state(0, { role: "Candidate", term: 2, vote: 0 });
    cluster.elect(1, 2, [2]);
    cluster.state(0, { role: "Follower", vote: 1 });
    expect(first(cluster)).toBeNull();
  });

  test("a candidate that takes over without a majority of votes is reported", () => {
    const cluster = new PrintedCluster(5);
    cluster.elect(0, 1, [1]);
    expect(first(cluster)).toMatch(/^election without a majority: .* nodes 2, 3 and 4 did not/);
  });
});

describe("AppendEntries", () => {
  /** Node 0 has an entry of term 1 at index 1, where the leader of term 2 has its own. */
  function diverged(): PrintedCluster {
    const cluster = led();
    cluster.state(0, { log: [A] });
    cluster.elect(1, 2, [2]);
    cluster.state(1, { log: [C] });
    cluster.state(0, { role: "Follower", term: 2, vote: -1 });
    return cluster;
  }

  test("a successful reply despite a mismatch is reported", () => {
    const cluster = diverged();
    cluster.send(1, 0, append(2, 1, 2));
    cluster.send(0, 1, { term: 2, success: true });
    expect(first(cluster)).toBe(
      "append despite a mismatch: Node 0 accepts an AppendEntries with prevLogIndex 1 and prevLogTerm 2, " +
        "although its entry at that index is of term 1.",
    );
  });

  test("a successful reply is not held against a concurrent request that does not match", () => {
    const cluster = diverged();
    cluster.send(1, 0, append(2, 1, 2));
    cluster.send(1, 0, append(2, 0, 0, 1));
    cluster.send(0, 1, { term: 2, success: true });
    cluster.send(0, 1, { term: 2, success: true });
    cluster.state(0, { log: [C] });
    expect(first(cluster)).toBeNull();
  });

  test("a prevLogIndex that contradicts the leader's own log is not checked", () => {
    const cluster = led([A]);
    cluster.send(0, 1, append(1, 2, 1));
    cluster.send(1, 0, { term: 1, success: true });
    expect(first(cluster)).toBeNull();
  });

  test("accepting a request of an earlier term is reported", () => {
    const cluster = led();
    cluster.elect(1, 2, [2]);
    cluster.send(0, 2, append(1, 0, 0));
    cluster.send(2, 0, { term: 2, success: true });
    expect(first(cluster)).toMatch(/^stale request accepted: Node 2 is in term 2, but accepts/);
  });

  test("a delayed request that truncates uncommitted entries is reported", () => {
    const cluster = led();
    for (const node of [0, 1]) cluster.state(node, { log: [A, B] });
    cluster.send(0, 1, append(1, 0, 0, 1));
    cluster.state(1, { log: [A] });
    expect(first(cluster)).toMatch(/^truncation without a conflict: Node 1 deletes index 2 /);
  });
});

describe("restarts", () => {
  test("a leader that restarts without its committed log is reported", () => {
    const cluster = led([A, B]);
    cluster.start(0, 3, { term: 1, vote: 0 });
    expect(first(cluster)).toBe(
      "restart without committed entries: Node 0 committed index 2 as the leader, but restarts with a log that is empty.",
    );
  });

  test("a leader's lost write is a violation only if the majority needed it", () => {
    const [needed, spare] = [led([A, B], [1]), led([A, B])];
    for (const cluster of [needed, spare]) cluster.start(0, 3, { term: 1, vote: 0, log: [A] });
    expect(first(needed)).toMatch(/^restart without committed entries/);
    expect(first(spare)).toMatch(/^suspected restart without committed entries/);
  });

  test("the finding names both terms if a restart changes an acknowledged entry", () => {
    const cluster = led([A]);
    cluster.start(1, 3, { term: 2, log: [C] });
    expect(first(cluster)).toContain(
      "an entry of another term at index 1: term 2 instead of term 1",
    );
  });

  test.each([true, false])("a lost term counts only if a peer has seen it: %s", (arrives) => {
    const cluster = led();
    cluster.state(1, { role: "Candidate", term: 2, vote: 1 });
    cluster.send(1, 2, { term: 2, candidateId: 1, lastLogIndex: 0, lastLogTerm: 0 }, arrives);
    cluster.start(1, 3, { term: 1, vote: 0 });
    const lost = "persist before promise: Node 1 was in term 2, but restarts in term 1.";
    expect(first(cluster)).toBe(arrives ? lost : null);
  });

  test("a killed instance's acknowledgment is not mistaken for an earlier one in flight", () => {
    const cluster = led();
    const success = { term: 1, success: true };
    cluster.state(0, { log: [A, B] });
    for (const log of [[A], [A, B]]) {
      cluster.send(0, 1, append(1, 0, 0, log.length));
      cluster.state(1, { log });
      cluster.send(1, 0, success, false);
      cluster.wait(1_000_000);
    }
    cluster.print("got", 0, { from: 1, message: success });
    cluster.start(1, 3, { term: 1, vote: 0, log: [A] });
    expect(first(cluster)).toBeNull();
  });

  test("a stopped instance breaks no rule", () => {
    const cluster = led([A]);
    cluster.print("stop", 1, {});
    cluster.state(1, { role: "Leader", vote: 1, log: [] });
    expect(first(cluster)).toBeNull();
  });

  test("a term, vote or log that is not printed after a restart is unknown, not lost", () => {
    for (const state of [{ role: "Follower" }, { role: "Follower", term: 1, commit: 1 }]) {
      const cluster = led([A]);
      cluster.print("start", 1, { peers: 3 });
      cluster.print("state", 1, state);
      expect(first(cluster)).toBeNull();
    }
  });
});

describe("snapshots", () => {
  test("a snapshot may replace a conflicting entry at its last included index", () => {
    const cluster = led();
    cluster.state(0, { log: [A] });
    cluster.elect(1, 2, [2]);
    cluster.replicate(1, [C], [2]);
    cluster.send(1, 0, { term: 2, lastIncludedIndex: 1, lastIncludedTerm: 2 });
    cluster.print("state", 0, { role: "Follower", term: 2, vote: -1, commit: 1, first: 2 });
    cluster.send(0, 1, { term: 2 });
    for (const node of [1, 0]) cluster.print("state", node, { from: 2, log: [[2, "d"]] });
    expect(first(cluster)).toBeNull();
  });

  test.each([
    [[A, B], "it keeps that entry in its log"],
    [[], "it discards the next entry, too"],
  ])("a compaction that leaves %j is reported as off by one", (log, effect) => {
    const cluster = led([A, B]);
    cluster.print("state", 1, { commit: 2, first: 2, from: 2, log });
    expect(first(cluster)).toContain(
      `wrong snapshot index: Node 1 takes a snapshot with last included index 1, but ${effect}`,
    );
  });

  test.each([
    { term: 1, lastIncludedIndex: 1, lastIncludedTerm: 7 },
    { term: 1, lastIncludedLogIndex: 1, lastIncludedLogTerm: 7 },
    append(1, 1, 7),
  ])("the wrong last included term in %j is reported", (request) => {
    const cluster = led([A]);
    cluster.print("state", 0, { first: 2 });
    cluster.send(0, 2, request);
    expect(first(cluster)).toMatch(
      /^wrong snapshot index: .* but its entry at that index was of term 1/,
    );
  });

  test("a commit index below the snapshot after a restart is not reported as a decrease", () => {
    const cluster = led([A, B]);
    cluster.print("start", 1, { peers: 3 });
    for (const commit of [0, 1, 2])
      cluster.print("state", 1, { role: "Follower", term: 1, first: 3, commit });
    expect(first(cluster)).toBeNull();
  });
});
