/** Tests the feed lines for elections, writes and process changes. */
import type { ObservationBody } from "@raftarium/observer";
import type { RoleReason } from "@raftarium/raft";
import { describe, expect, test } from "vitest";
import { createFeed } from "./index.ts";
import { appended, committed, durable, entry, health, killed } from "@raftarium/observer/testing";
import {
  becameRole,
  createFeedFixture,
  clientRequestStarted,
  textOf,
  writeRequestStarted,
} from "./testing/feed.ts";

describe("elections", () => {
  test("the feed reports an election timeout in seconds instead of ticks", () => {
    const { emit, texts } = createFeedFixture();
    emit(5, becameRole("pre-candidate", 1, { kind: "heard-no-leader", ticks: 41 }));
    emit(5, becameRole("candidate", 2, { kind: "would-win" }, { votedFor: 5 }));
    expect(texts()).toEqual([
      "Node 5 sent RequestVote for term 2: a quorum granted its PreVote",
      "Node 5 timed out after 410 ms (8.2 s at 0.05×); started PreVote for term 2",
    ]);
  });

  test("a leader's ticks are converted with its own clock, although it reports no timer", () => {
    const { emit, texts } = createFeedFixture();
    emit(5, becameRole("leader", 1, { kind: "won", votes: [5, 2, 1] }, { leaderId: 5 }));
    emit(5, { kind: "timer-changed", timer: null });
    emit(5, { kind: "clock-changed", rate: 2 });
    emit(5, becameRole("follower", 1, { kind: "heard-no-majority", ticks: 60 }));
    expect(texts()[0]).toContain("no quorum for 300 ms");
  });

  test("repeated pre-votes are counted per node, even when two nodes alternate", () => {
    const { emit, texts } = createFeedFixture();
    for (const nodeId of [4, 5]) {
      emit(nodeId, becameRole("pre-candidate", 1, { kind: "heard-no-leader", ticks: 30 }));
    }
    for (let time = 0; time < 3; time += 1) {
      for (const nodeId of [4, 5])
        emit(nodeId, becameRole("pre-candidate", 1, { kind: "undecided" }));
    }
    expect(texts().slice(0, 2)).toEqual([
      "Node 5 got no quorum in time; retrying PreVote for term 2 x 3",
      "Node 4 got no quorum in time; retrying PreVote for term 2 x 3",
    ]);
    expect(texts()).toHaveLength(4);
  });

  test("votes from several nodes share a line, and the winner's line lists its voters", () => {
    const { emit, texts, lines } = createFeedFixture();
    emit(3, becameRole("candidate", 4, { kind: "would-win" }, { votedFor: 3 }));
    emit(2, becameRole("follower", 4, { kind: "heard-term", from: 3 }));
    for (const nodeId of [2, 1]) {
      emit(nodeId, becameRole("follower", 4, { kind: "voted", candidateId: 3 }, { votedFor: 3 }));
    }
    emit(3, becameRole("leader", 4, { kind: "won", votes: [3, 2, 1] }, { leaderId: 3 }));
    for (const nodeId of [1, 2]) {
      const known = { leaderId: 3, votedFor: 3 };
      emit(nodeId, becameRole("follower", 4, { kind: "heard-leader", leaderId: 3 }, known));
    }
    expect(texts()).toEqual([
      "Nodes 1 and 2 accepted node 3 as the leader of term 4",
      "Node 3 won term 4 with the votes of itself, 1 and 2",
      "Nodes 1 and 2 voted for node 3 in term 4",
      "Node 3 sent RequestVote for term 4: a quorum granted its PreVote",
    ]);
    expect(lines()[1]?.words.find((words) => words.text === "term 4")?.term).toBe(4);
  });

  test("a node that accepts a leader after restarting gets a new feed line instead of joining the other nodes' earlier one", () => {
    const { emit, texts, lines } = createFeedFixture();
    const accept = (nodeId: number) =>
      emit(
        nodeId,
        becameRole("follower", 4, { kind: "heard-leader", leaderId: 3 }, { leaderId: 3 }),
      );
    emit(1, killed);
    accept(2);
    accept(4);
    const then = lines()[0];
    emit(1, health("starting", { pid: 900 }));
    emit(1, health("running", { pid: 900 }));
    accept(1);
    expect(texts().slice(0, 4)).toEqual([
      "Node 1 accepted node 3 as the leader of term 4",
      "Node 1 is up",
      "Node 1 was restarted, as process 900",
      "Nodes 2 and 4 accepted node 3 as the leader of term 4",
    ]);
    expect(lines()[3]).toBe(then);
  });

  test("the feed names the rival for which a pre-candidate withdraws", () => {
    const { emit, texts } = createFeedFixture();
    emit(4, becameRole("pre-candidate", 2, { kind: "told-to-campaign" }));
    emit(4, becameRole("follower", 2, { kind: "withdrew", rivalId: 2 }));
    expect(texts()[0]).toBe("Node 4 withdrew from the PreVote for term 3 in favor of node 2");
  });

  test("the feed distinguishes a lost election, a lost pre-vote and an abandoned election", () => {
    const { emit, texts } = createFeedFixture();
    const again: RoleReason = { kind: "told-to-campaign" };
    emit(3, becameRole("candidate", 2, again, { votedFor: 3 }));
    emit(3, becameRole("follower", 2, { kind: "refused" }, { votedFor: 3 }));
    emit(4, becameRole("pre-candidate", 2, again));
    emit(4, becameRole("follower", 2, { kind: "refused" }));
    emit(5, becameRole("pre-candidate", 2, again));
    emit(5, becameRole("follower", 2, { kind: "heard-leader", leaderId: 1 }, { leaderId: 1 }));
    expect(texts()).toEqual([
      "Node 5 abandoned its election: node 1 leads term 2",
      "Node 5 was made to time out; started PreVote for term 3",
      "Node 4 lost the PreVote for term 3: a majority rejected it",
      "Node 4 was made to time out; started PreVote for term 3",
      "Node 3 lost the election of term 2: a majority rejected it",
      "Node 3 sent RequestVote for term 2: it was made to time out",
    ]);
  });

  test("the feed says whether a leader stepped down for a higher term or for lack of a quorum", () => {
    const { emit, texts } = createFeedFixture({ role: "leader", leaderId: 1 });
    emit(1, becameRole("follower", 3, { kind: "heard-term", from: 2 }));
    emit(2, becameRole("follower", 1, { kind: "heard-no-majority", ticks: 60 }));
    expect(texts()).toEqual([
      "Node 2 stepped down: it heard from no quorum for 600 ms (12.0 s at 0.05×)",
      "Node 1 stepped down: it discovered term 3 from node 2",
    ]);
  });

  test("the feed uses the plain-text reason of old recordings that have no structured reason", () => {
    const { emit, texts } = createFeedFixture();
    emit(3, becameRole("pre-candidate", 1, "heard no leader for 41 ticks"));
    emit(3, becameRole("candidate", 2, "a majority would vote for it", { votedFor: 3 }));
    emit(1, becameRole("follower", 2, "voted for 3", { votedFor: 3 }));
    emit(3, becameRole("leader", 2, "won with the votes of 1 and itself", { leaderId: 3 }));
    emit(1, becameRole("follower", 2, "3 leads term 2", { leaderId: 3, votedFor: 3 }));
    emit(3, becameRole("follower", 3, "heard of term 3 from 2"));
    expect(texts()).toEqual([
      "Node 3 stepped down: heard of term 3 from 2",
      "Node 1 accepted node 3 as the leader of term 2",
      "Node 3 leads term 2: won with the votes of 1 and itself",
      "Node 1 voted for node 3 in term 2",
      "Node 3 sent RequestVote for term 2: a majority would vote for it",
      "Node 3 started PreVote for term 2: heard no leader for 41 ticks",
    ]);
  });

  test("the feed reports the start and the abort of a leadership transfer", () => {
    const { emit, texts } = createFeedFixture();
    emit(5, { kind: "transfer-changed", targetId: 3, phase: "started" });
    emit(5, { kind: "transfer-changed", targetId: 3, phase: "sent" });
    emit(3, becameRole("candidate", 2, { kind: "leader-handed-over" }));
    emit(5, { kind: "transfer-changed", targetId: 3, phase: "aborted" });
    expect(texts()).toEqual([
      "Node 5 aborted the leadership transfer to node 3",
      "Node 3 sent RequestVote for term 2: the leader sent it TimeoutNow",
      "Node 5 started a leadership transfer to node 3",
    ]);
  });
});

describe("writes", () => {
  test("the feed follows a write through forwarding, replication, commit and response", () => {
    const { emit, texts, lines } = createFeedFixture({
      durableIndex: 14,
      lastIndex: 14,
      commitIndex: 14,
    });
    emit(3, becameRole("leader", 1, "", { leaderId: 3 }));
    emit(2, writeRequestStarted("a", "fruit", "pear"));
    emit(2, { kind: "request-forwarded", requestId: "a", leaderId: 3 });
    for (const nodeId of [3, 1, 4]) {
      emit(nodeId, appended(entry(15, 1, "fruit=pear")));
      emit(nodeId, durable(15));
    }
    emit(3, committed(15));
    emit(1, committed(15));
    const response = { outcome: "ok", detail: "", durationUs: 620_000 } as const;
    emit(2, { kind: "request-finished", requestId: "a", ...response });
    expect(texts().slice(0, -1)).toEqual([
      "Node 2 responded to its client after 31 ms (620 ms at 0.05×)",
      "Node 3 committed index 15: on 3 of 5 disks",
      "Nodes 1, 3 and 4 stored index 15",
      "A client asked node 2 to put fruit = pear; node 2 forwarded it to node 3",
    ]);
    expect(lines().map((line) => line.tone)).toEqual(["quiet", "plain", "quiet", "plain", "plain"]);
  });

  test("the feed says 'All nodes' once every node shares a line", () => {
    const { emit, texts } = createFeedFixture();
    const store = (nodeId: number) => {
      emit(nodeId, appended(entry(1, 1)));
      emit(nodeId, durable(1));
    };
    for (const nodeId of [1, 2, 3, 4]) store(nodeId);
    expect(texts()).toEqual(["Nodes 1, 2, 3 and 4 stored index 1"]);
    store(5);
    expect(texts()).toEqual(["All nodes stored index 1"]);
  });

  test("an entry of another term at the same index is not counted as a replica", () => {
    const { emit, texts } = createFeedFixture();
    emit(3, becameRole("leader", 2, "", { leaderId: 3 }));
    for (const [nodeId, term] of [
      [3, 2],
      [1, 2],
      [4, 1],
    ] as const) {
      emit(nodeId, appended(entry(1, term)));
      emit(nodeId, durable(1));
    }
    emit(3, committed(1));
    // Two of five disks are no quorum, so the count must be out of date and is left out.
    expect(texts()[0]).toBe("Node 3 committed index 1 of term 2");
  });

  test("a commit is counted from the leader's quorum, whatever the followers have reported", () => {
    const { emit, texts } = createFeedFixture();
    emit(3, becameRole("leader", 2, "", { leaderId: 3 }));
    emit(3, appended(entry(1, 2)));
    const quorum = { acknowledgedBy: [1, 2, 3], voters: [1, 2, 3, 4, 5], votersOutgoing: [2, 3] };
    emit(3, { ...committed(1), quorum });
    expect(texts()[0]).toBe("Node 3 committed index 1: on 3 of 5, and 2 of 2 disks");
  });

  test("the feed describes gets and deletes, and uses the state machine's text for other requests", () => {
    const { emit, texts } = createFeedFixture();
    emit(1, clientRequestStarted("a", "get fruit", false));
    emit(1, writeRequestStarted("b", "fruit"));
    emit(1, clientRequestStarted("c", "txn if a=1: b=2"));
    emit(1, clientRequestStarted("d", "frobnicate"));
    expect(texts()).toEqual([
      "A client asked node 1: frobnicate",
      "A client asked node 1: txn if a=1: b=2",
      "A client asked node 1 to delete fruit",
      "A client asked node 1 to get fruit",
    ]);
  });

  test("the feed distinguishes a rejected request from one with an unknown outcome", () => {
    const { emit, texts } = createFeedFixture();
    const finished = (requestId: string, outcome: "failed" | "unknown", detail: string) =>
      emit(1, { kind: "request-finished", requestId, outcome, detail, durationUs: 1 });
    emit(1, writeRequestStarted("a", "a", "1"));
    finished("a", "failed", "etcdserver: no leader");
    emit(1, writeRequestStarted("b", "b", "2"));
    finished("b", "unknown", "etcdserver: request timed out");
    expect(texts().filter((text) => text.startsWith("Node"))).toEqual([
      "Node 1 does not know whether put b = 2 took effect: request timed out",
      "Node 1 rejected put a = 1: no leader",
    ]);
  });

  test("the feed reports truncated entries with the reason", () => {
    const { emit, texts } = createFeedFixture({ lastIndex: 9, leaderId: 4 });
    emit(1, { kind: "log-truncated", fromIndex: 7 });
    emit(2, { kind: "log-truncated", fromIndex: 9 });
    expect(texts()).toEqual([
      "Node 2 truncated index 9, never committed: node 4's log differs there",
      "Node 1 truncated indexes 7 to 9, never committed: node 4's log differs there",
    ]);
  });

  test("under load, the event feed summarizes requests and commits instead of listing each one", () => {
    const { emit, texts, feed } = createFeedFixture({ role: "leader", leaderId: 1 });
    for (let at = 1; at <= 300; at += 1) {
      emit(1, writeRequestStarted(`r${at}`, "k", `${at}`), 1, 1000);
      emit(1, appended(entry(at, 1)), 1, 1000);
      emit(1, durable(at), 1, 1000);
      emit(1, committed(at), 1, 1000);
      const response = { outcome: "ok", detail: "", durationUs: 900 } as const;
      emit(1, { kind: "request-finished", requestId: `r${at}`, ...response }, 1, 1000);
      expect(texts().join("\n")).not.toContain("made 1 requests");
    }
    expect(feed.lines().length).toBeLessThan(30);
    expect(
      texts().some((text) => /^Clients made \d\d\d requests, the last: put k = 300$/.test(text)),
    ).toBe(true);
    expect(texts().some((text) => /^Node 1 committed indexes \d+ to 300$/.test(text))).toBe(true);
  });
});

describe("processes", () => {
  test("an attached node has exited, unless it is known to have been killed or stopped", () => {
    const { emit, texts } = createFeedFixture();
    for (const nodeId of [1, 2, 3]) emit(nodeId, { kind: "attached", clockErrorUs: 800 });
    emit(1, health("crashed", { cause: "connection refused" }));
    emit(2, health("crashed", { cause: "SIGKILL" }));
    emit(3, health("stopped", { cause: "exit 0" }));
    expect(texts().slice(0, 3)).toEqual([
      "Node 3 shut down cleanly (exit 0)",
      "Node 2 was killed (SIGKILL)",
      "Node 1 has exited: connection refused",
    ]);
  });

  test("the feed distinguishes signals and exit codes", () => {
    const { emit, texts } = createFeedFixture();
    emit(5, health("crashed", { cause: "SIGKILL", lastWords: "listening" }));
    emit(4, health("paused", { pid: 104 }));
    emit(4, health("running", { pid: 104 }));
    emit(3, health("crashed", { cause: "exit 1", lastWords: "the disk failed" }));
    emit(2, health("stopped", { cause: "exit 0" }));
    emit(1, health("crashed", { cause: "SIGSEGV" }));
    expect(texts()).toEqual([
      "Node 1 was terminated by SIGSEGV",
      "Node 2 shut down cleanly (exit 0)",
      "Node 3 exited unexpectedly (exit 1). Last stderr line: the disk failed",
      "Node 4 was resumed (SIGCONT)",
      "Node 4 was paused (SIGSTOP)",
      "Node 5 was killed (SIGKILL)",
    ]);
  });

  test("the feed reports a crash, a restart and the node coming up once each", () => {
    const { emit, texts } = createFeedFixture();
    emit(2, killed);
    emit(2, health("starting", { pid: 900 }));
    emit(2, health("running", { pid: 900 }), 2);
    emit(2, health("running", { pid: 900 }), 2);
    expect(texts()).toEqual([
      "Node 2 is up",
      "Node 2 was restarted, as process 900",
      "Node 2 was killed (SIGKILL)",
    ]);
  });

  test("nodes that were already running when observation began share one line", () => {
    const feed = createFeed();
    const take = (nodeId: number, body: ObservationBody) =>
      feed.take({ nodeId, incarnation: 1, sequence: 0, timeUs: 5, body });
    // Each node's stream starts with its `attached` observation.
    for (const nodeId of [1, 2, 3]) take(nodeId, { kind: "attached", clockErrorUs: 800 });
    for (const nodeId of [1, 2, 3]) take(nodeId, health("running"));
    take(4, killed);
    expect(feed.lines().map(textOf)).toEqual(["Node 4 is down", "Nodes 1, 2 and 3 are up"]);
  });
});

test("a forwarding that is retried is described once for each target", () => {
  const { emit, texts } = createFeedFixture();
  emit(2, writeRequestStarted("a", "fruit", "plum"));
  for (const leaderId of [1, 1, 1, 3])
    emit(2, { kind: "request-forwarded", requestId: "a", leaderId });
  expect(texts()).toEqual([
    "A client asked node 2 to put fruit = plum; node 2 forwarded it to node 1; node 2 forwarded it to node 3",
  ]);
});
