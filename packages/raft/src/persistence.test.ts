/**
 * Tests of write ordering (Figure 2: "updated on stable storage before responding to RPCs"; thesis
 * 10.2.1).
 */
import { describe, expect, test } from "vitest";
import {
  Driver,
  command,
  logOf,
  messages,
  observations,
  only,
  optionsFor,
  recovered,
  voters,
} from "../test/driver.ts";
import { append, requestVote, vote } from "./testing/messages.ts";

describe("persisting before responding", () => {
  test("a vote is sent only after it is durable", () => {
    const node = new Driver(optionsFor(1), false);
    const effects = node.receive(2, requestVote(4, [0, 0]));
    expect(only(effects, "persist")).toMatchObject([
      { hardState: { term: 4, votedFor: 2 }, entries: [], sync: true },
    ]);
    expect(only(effects, "send")).toEqual([]);
    expect(messages(node.persist(), "request-vote-response")).toMatchObject([
      { term: 4, voteGranted: true },
    ]);
  });

  test("a vote is persisted in a new write even if its term is already persisted", () => {
    const node = new Driver(optionsFor(1, { recovered: recovered(4, logOf(4)) }), false);
    const effects = node.receive(2, requestVote(4, [1, 4]));
    expect(only(effects, "persist")).toMatchObject([{ hardState: { term: 4, votedFor: 2 } }]);
    expect(only(effects, "send")).toEqual([]);
    const again = node.receive(2, requestVote(4, [1, 4]));
    expect(only(again, "persist")).toEqual([]);
    expect(messages(node.persist(), "request-vote-response")).toHaveLength(2);
  });

  test("a node whose snapshot term is ahead of its hard state starts in that term without a vote", () => {
    const configuration = voters(1, 2, 3);
    const snapshot = { index: 5, term: 4, configuration, configurationIndex: 0 };
    const last = recovered(3, [], { votedFor: 3, snapshot });
    const node = new Driver(optionsFor(1, { recovered: last }), false);
    expect(node.raft.status()).toMatchObject({ term: 4, votedFor: null, lastIndex: 5 });
    expect(messages(node.receive(3, requestVote(3, [9, 3])), "request-vote-response")).toEqual([]);
    node.persist();
    const effects = node.receive(2, requestVote(4, [5, 4]));
    expect(only(effects, "persist")).toMatchObject([{ hardState: { term: 4, votedFor: 2 } }]);
    expect(only(effects, "send")).toEqual([]);
    expect(messages(node.persist(), "request-vote-response")).toMatchObject([
      { term: 4, voteGranted: true },
    ]);
  });

  test("a restarted node keeps a vote cast in the same term as its snapshot", () => {
    const configuration = voters(1, 2, 3);
    const snapshot = { index: 5, term: 4, configuration, configurationIndex: 0 };
    const last = recovered(4, [], { votedFor: 3, snapshot });
    const node = new Driver(optionsFor(1, { recovered: last }));
    expect(node.raft.status()).toMatchObject({ term: 4, votedFor: 3 });
  });

  test("a candidate requests votes and counts its own only after its vote is durable", () => {
    const node = new Driver(optionsFor(1), false);
    expect(only(node.timeOut(), "send")).toEqual([]);
    expect(node.raft.status().votesGranted).toEqual([]);
    expect(messages(node.persist(), "request-vote")).toHaveLength(2);
    expect(node.raft.status().votesGranted).toEqual([1]);
  });

  test("a single node becomes leader only after its vote is durable", () => {
    const node = new Driver(optionsFor(1, { initialConfiguration: voters(1) }), false);
    node.timeOut();
    expect(node.raft.status().role).toBe("candidate");
    node.persistOne();
    expect(node.raft.status()).toMatchObject({ role: "leader", commitIndex: 0 });
    node.persistOne();
    expect(node.raft.status().commitIndex).toBe(1);
  });

  test("entries are acknowledged only after they are durable", () => {
    const node = new Driver(optionsFor(2), false);
    const effects = node.receive(1, append(1, [0, 0], logOf(1, 1)));
    expect(only(effects, "send")).toEqual([]);
    expect(only(effects, "persist")).toMatchObject([
      { hardState: { term: 1 }, entries: [{ index: 1 }, { index: 2 }] },
    ]);
    expect(messages(node.persist(), "append-entries-response")).toMatchObject([
      { success: true, matchIndex: 2 },
    ]);
  });

  test("the response to a duplicate append also waits until the entries are durable", () => {
    const node = new Driver(optionsFor(2), false);
    node.receive(1, append(1, [0, 0], logOf(1, 1)));
    const again = node.receive(1, append(1, [0, 0], logOf(1, 1)));
    expect(again).toEqual([]);
    expect(messages(node.persist(), "append-entries-response")).toHaveLength(2);
  });

  test("a rejection that carries a new term waits until the term is durable", () => {
    const node = new Driver(optionsFor(2), false);
    const effects = node.receive(1, append(3, [5, 2]));
    expect(only(effects, "send")).toEqual([]);
    expect(messages(node.persist(), "append-entries-response")).toMatchObject([
      { term: 3, success: false },
    ]);
  });

  test("a follower with a pending write acknowledges its durable entries immediately on a heartbeat", () => {
    const node = new Driver(optionsFor(2, { recovered: recovered(1, logOf(1, 1)) }), false);
    node.receive(1, append(1, [2, 1], [command(3, 1)]));
    const effects = node.receive(1, append(1, [3, 1], [], { readRound: 4 }));
    expect(messages(effects, "append-entries-response")).toMatchObject([
      { success: true, matchIndex: 2, readRound: 4 },
    ]);
  });

  test("a heartbeat response waits until a new term is durable", () => {
    const node = new Driver(optionsFor(2), false);
    expect(messages(node.receive(1, append(1, [0, 0])), "append-entries-response")).toEqual([]);
    expect(messages(node.persist(), "append-entries-response")).toHaveLength(1);
  });

  test("a response is sent immediately if no write is needed", () => {
    const node = new Driver(optionsFor(2, { recovered: recovered(1, logOf(1)) }), false);
    const effects = node.receive(1, append(1, [1, 1]));
    expect(messages(effects, "append-entries-response")).toMatchObject([{ matchIndex: 1 }]);
  });

  test("thesis §10.2.1 the leader sends entries before its own write completes but counts itself only after", () => {
    const node = new Driver(optionsFor(1)).lead(2);
    node.acknowledge(2, 1);
    node.auto = false;
    const effects = node.propose("x");
    expect(messages(effects, "append-entries").map(({ entries }) => entries.length)).toEqual([1]);
    expect(node.raft.status().durableIndex).toBe(1);
    const three = new Driver(optionsFor(1, { initialConfiguration: voters(1, 2) })).lead(2);
    three.auto = false;
    three.propose("x");
    three.acknowledge(2, 2);
    expect(three.raft.status().commitIndex).toBe(1);
    three.persist();
    expect(three.raft.status().commitIndex).toBe(2);
  });

  test("thesis §10.2.1 a majority of followers can commit an entry before the leader has written it", () => {
    const node = new Driver(optionsFor(1)).lead(2);
    node.auto = false;
    node.propose("x");
    node.acknowledge(2, 2);
    node.acknowledge(3, 2);
    expect(node.raft.status()).toMatchObject({ commitIndex: 2, durableIndex: 1 });
  });

  test("one `persisted` input can complete several writes, but write tickets must be reported in order", () => {
    const node = new Driver(optionsFor(2), false);
    node.receive(1, append(1, [0, 0], logOf(1)));
    node.receive(1, append(1, [1, 1], [command(2, 1)]));
    const effects = node.step({ kind: "persisted", ticket: 2 });
    expect(messages(effects, "append-entries-response").map((m) => m.matchIndex)).toEqual([1, 2]);
    expect(() => node.step({ kind: "persisted", ticket: 1 })).toThrow(/persisted out of order/);
    const other = new Driver(optionsFor(2), false);
    expect(() => other.step({ kind: "persisted", ticket: 9 })).toThrow(/persisted out of order/);
  });
});

describe("steps", () => {
  test("step throws on every call after an invariant violation", () => {
    const node = new Driver(optionsFor(1));
    expect(() => node.step({ kind: "applied", index: 5 })).toThrow(/exceeds the entries handed/);
    expect(() => node.tick()).toThrow(/after one that failed/);
  });
});

describe("state changes while a write is pending", () => {
  test("an entry overwritten in an A-B-A pattern is durable only after the last write", () => {
    const node = new Driver(optionsFor(2, { observing: true }), false);
    node.receive(1, append(1, [0, 0], logOf(1, 1, 1))); // Ticket 1 writes the original entries (A).
    node.receive(3, append(2, [1, 1], [command(2, 2)])); // Ticket 2 replaces entries 2 and 3 (B).
    // Ticket 3 restores the original entries (A again), sent by a leader that has them.
    node.receive(1, append(3, [1, 1], [command(2, 1), command(3, 1)]));
    expect(node.terms).toEqual([1, 1, 1]);
    node.persistOne();
    expect(node.raft.status().durableIndex).toBe(1);
    node.persistOne();
    expect(node.raft.status().durableIndex).toBe(1);
    const effects = node.persistOne();
    expect(node.raft.status().durableIndex).toBe(3);
    expect(observations(effects, "durable-advanced")).toEqual([
      { kind: "durable-advanced", durableIndex: 3 },
    ]);
  });

  test("an acknowledgment from an earlier term is dropped because its entries may be overwritten", () => {
    const node = new Driver(optionsFor(2), false);
    node.receive(1, append(1, [0, 0], logOf(1, 1)));
    node.receive(3, append(2, [0, 0], [command(1, 2)]));
    const sent = messages(node.persist(), "append-entries-response");
    expect(sent).toMatchObject([{ term: 2, matchIndex: 1 }]);
  });

  test("a candidate sends no vote requests if its term ends before its vote is durable", () => {
    const node = new Driver(optionsFor(1), false);
    node.timeOut();
    node.receive(2, append(5, [0, 0]));
    expect(messages(node.persist(), "request-vote")).toEqual([]);
    expect(node.raft.status()).toMatchObject({ role: "follower", votesGranted: [] });
  });

  test("a candidate does not count the durable vote of its previous election", () => {
    const node = new Driver(optionsFor(1), false);
    for (let count = 0; count < 2; count++) node.step({ kind: "campaign" });
    node.persistOne();
    expect(node.raft.status().votesGranted).toEqual([]);
    node.receive(2, vote(2, true));
    expect(node.raft.status().role).toBe("candidate");
    node.persistOne();
    expect(node.raft.status()).toMatchObject({ role: "leader", term: 2 });
  });

  test("the election timer of a candidate or voter is paused until its vote is durable", () => {
    const candidate = new Driver(optionsFor(1), false);
    candidate.timeOut();
    const voter = new Driver(optionsFor(2), false);
    voter.receive(1, requestVote(1, [0, 0]));
    for (const node of [candidate, voter]) {
      node.tick(40);
      expect(node.raft.status()).toMatchObject({ term: 1, electionElapsedTicks: 0 });
      expect(node.raft.waitsFor().timerTicks).toBeNull();
      node.persistOne();
      expect(node.timeOut().length).toBeGreaterThan(0);
      expect(node.raft.status().term).toBe(2);
    }
  });

  test("a pre-candidate ignores a vote from its earlier election in the same term", () => {
    const node = new Driver(optionsFor(1, { preVote: true }));
    node.timeOut();
    node.receive(2, vote(1, true, true));
    node.timeOut();
    node.receive(3, vote(1, true));
    expect(node.raft.status()).toMatchObject({ role: "pre-candidate", term: 1, votesGranted: [1] });
  });

  test("a disk stall does not lengthen the election timeout that follows it", () => {
    const node = new Driver(optionsFor(1), false);
    node.timeOut();
    node.tick(3000);
    node.persist();
    node.tick(19);
    expect(node.raft.status().term).toBe(2);
  });

  test("failed elections double the election timeout up to eight times, until a leader is known", () => {
    const node = new Driver(optionsFor(1, { electionTicksMax: 10 }));
    const nextTimeout = () => {
      node.timeOut();
      return node.raft.status().electionTimeoutTicks;
    };
    expect(Array.from({ length: 5 }, nextTimeout)).toEqual([10, 20, 40, 80, 80]);
    node.receive(2, append(5, [0, 0]));
    expect([node.raft.status().electionTimeoutTicks, nextTimeout()]).toEqual([10, 10]);
  });

  test("a deposed leader's pending write does not make the new leader's entries durable", () => {
    const node = new Driver(optionsFor(1)).lead(2);
    node.auto = false;
    node.propose("lost");
    node.receive(3, append(2, [1, 1], [command(2, 2)]));
    node.persistOne();
    expect(node.raft.status().durableIndex).toBe(1);
    node.persist();
    expect(node.raft.status().durableIndex).toBe(2);
  });
});

test("a write in the documented order survives a crash after each of its steps", () => {
  const before = recovered(1, logOf(1, 1), { commitIndex: 1 });
  const committed = logOf(1, 2, 2);
  // This request brings a new term, replaces an entry and commits the replacement.
  const request = { ...append(2, [1, 1], committed.slice(1)), leaderCommit: 3 };
  const node = new Driver(optionsFor(1, { recovered: before }), false);
  const { hardState, entries } = only(node.receive(2, request), "persist")[0]!;
  const { commitIndex, ...termAndVote } = hardState!;
  const disk = { ...before, hardState: { ...before.hardState }, entries: [...before.entries] };
  const steps = [
    () => Object.assign(disk.hardState, termAndVote),
    () => disk.entries.splice(entries[0]!.index - 1),
    ...entries.map((entry) => () => disk.entries.push(entry)),
    () => Object.assign(disk.hardState, { commitIndex }),
  ];
  for (const step of steps) {
    step();
    const restarted = new Driver(optionsFor(1, { recovered: structuredClone(disk) }));
    restarted.tick();
    restarted.receive(2, request);
    expect(only(restarted.effects, "apply").flatMap((each) => each.entries)).toEqual(committed);
  }
});

test("the commit index gets a write of its own only on request, and only if it is new", () => {
  const node = new Driver(optionsFor(1, { recovered: recovered(4, logOf(4, 4)) }), false);
  const heartbeat = append(4, [2, 4], [], { leaderCommit: 2 });
  expect(only(node.receive(2, heartbeat), "persist")).toEqual([]);
  expect(only(node.step({ kind: "persist-commit-index" }), "persist")).toMatchObject([
    { hardState: { term: 4, commitIndex: 2 }, entries: [] },
  ]);
  expect(only(node.step({ kind: "persist-commit-index" }), "persist")).toEqual([]);
  // The write delays no response to a heartbeat.
  expect(messages(node.receive(2, heartbeat), "append-entries-response")).toHaveLength(1);
});
