/**
 * Tests of PreVote and check-quorum, which keep nodes that cannot win from disrupting a healthy
 * leader.
 */
import { describe, expect, test } from "vitest";
import {
  Driver,
  logOf,
  messages,
  observations,
  only,
  optionsFor,
  recovered,
  voters,
} from "../test/driver.ts";
import { append, requestVote, vote } from "./testing/messages.ts";

describe("thesis §9.6 PreVote", () => {
  const options = optionsFor(1, { preVote: true, recovered: recovered(4, logOf(1, 4)) });

  test("a pre-candidate requests pre-votes for the next term without changing persistent state", () => {
    const node = new Driver(options);
    const effects = node.timeOut();
    expect(node.raft.status()).toMatchObject({ role: "pre-candidate", term: 4, votedFor: null });
    expect(messages(effects, "request-vote")[0]).toMatchObject({ term: 5, preVote: true });
    expect(only(effects, "persist")).toEqual([]);
  });

  test("a pre-candidate becomes a candidate once a majority grants the pre-vote", () => {
    const node = new Driver(options);
    node.timeOut();
    const effects = node.receive(2, vote(5, true, true));
    expect(node.raft.status()).toMatchObject({ role: "candidate", term: 5 });
    expect(messages(effects, "request-vote")[0]).toMatchObject({ term: 5, preVote: false });
  });

  test("a pre-candidate rejected by a majority becomes a follower in the same term", () => {
    const node = new Driver(options);
    node.timeOut();
    node.receive(2, vote(4, false, true));
    node.receive(3, vote(3, false, true)); // A rejection from an earlier term.
    expect(node.raft.status()).toMatchObject({ role: "follower", term: 4 });
  });

  test("a pre-candidate adopts the later term of a rejection", () => {
    const node = new Driver(options);
    node.timeOut();
    node.receive(2, vote(8, false, true));
    expect(node.raft.status()).toMatchObject({ role: "follower", term: 8 });
  });

  test("granting a pre-vote changes neither the term, the vote nor the election timer", () => {
    const node = new Driver(optionsFor(1));
    node.tick(3);
    for (const from of [2, 3]) {
      const effects = node.receive(from, requestVote(1, [0, 0], { preVote: true }));
      expect(messages(effects, "request-vote-response")).toEqual([
        { type: "request-vote-response", term: 1, preVote: true, voteGranted: true },
      ]);
    }
    expect(node.raft.status()).toMatchObject({ term: 0, votedFor: null, electionElapsedTicks: 3 });
  });

  test("a pre-vote for an earlier term is rejected with the current term rather than ignored", () => {
    const node = new Driver(optionsFor(1, { recovered: recovered(9, []) }));
    const effects = node.receive(2, requestVote(5, [0, 0], { preVote: true }));
    expect(messages(effects, "request-vote-response")).toMatchObject([
      { type: "request-vote-response", term: 9, preVote: true, voteGranted: false },
    ]);
  });

  test("an isolated node with PreVote does not increment its term", () => {
    const node = new Driver(options);
    for (let i = 0; i < 20; i++) node.timeOut();
    expect(node.raft.status().term).toBe(4);
  });

  test("a single node with PreVote elects itself", () => {
    const node = new Driver(optionsFor(1, { preVote: true, initialConfiguration: voters(1) }));
    node.timeOut();
    expect(node.raft.status()).toMatchObject({ role: "leader", term: 1, commitIndex: 1 });
  });
});

describe("thesis §4.2.3 and §6.2 check-quorum", () => {
  const checkQuorum = { checkQuorum: true };

  test("a follower in a leader lease ignores a vote request, even from a later term", () => {
    const node = new Driver(optionsFor(1, checkQuorum));
    node.receive(2, append(1, [0, 0]));
    node.tick(9);
    expect(node.receive(3, requestVote(5, [9, 1]))).toEqual([]);
    expect(node.raft.status()).toMatchObject({ term: 1, leaderId: 2 });
  });

  test("a follower in a leader lease rejects a pre-vote explicitly", () => {
    const node = new Driver(optionsFor(1, checkQuorum));
    node.receive(2, append(1, [0, 0]));
    const effects = node.receive(3, requestVote(2, [9, 1], { preVote: true }));
    expect(messages(effects, "request-vote-response")).toMatchObject([
      { term: 1, voteGranted: false },
    ]);
  });

  test("a follower grants a vote once the minimum election timeout has passed without a leader", () => {
    const latest = { integer: (_min: number, max: number) => max };
    const node = new Driver(optionsFor(1, { ...checkQuorum, random: latest }));
    node.receive(2, append(1, [0, 0]));
    node.tick(10);
    const effects = node.receive(3, requestVote(5, [9, 1]));
    expect(messages(effects, "request-vote-response")[0]?.voteGranted).toBe(true);
  });

  test("§3.10 a follower in a leader lease grants a vote for a leadership transfer", () => {
    const node = new Driver(optionsFor(1, checkQuorum));
    node.receive(2, append(1, [0, 0]));
    const effects = node.receive(3, requestVote(2, [9, 1], { leadershipTransfer: true }));
    expect(messages(effects, "request-vote-response")[0]?.voteGranted).toBe(true);
  });

  test("a leader with an active quorum ignores vote requests from later terms", () => {
    const node = new Driver(optionsFor(1, checkQuorum)).lead(2);
    for (let i = 0; i < 40; i++) {
      node.tick();
      node.acknowledge(2, 1);
    }
    expect(node.receive(3, requestVote(9, [9, 9]))).toEqual([]);
    expect(node.raft.status()).toMatchObject({ role: "leader", term: 1 });
  });

  test("a leader steps down if it does not hear from a majority for an election timeout", () => {
    const node = new Driver(
      optionsFor(1, {
        ...checkQuorum,
        initialConfiguration: voters(1, 2, 3, 4, 5),
        observing: true,
      }),
    ).lead(2, 3);
    for (let i = 0; i < 30; i++) {
      node.tick();
      node.acknowledge(2, 1);
      node.acknowledge(3, 1);
    }
    expect(node.raft.status().role).toBe("leader");
    let effects = node.tick(18);
    for (let i = 0; i < 18; i++) node.acknowledge(2, 1); // One follower and the leader are not a majority of five.
    expect(node.raft.status().role).toBe("leader");
    effects = node.tick(2);
    expect(node.raft.status()).toMatchObject({ role: "follower", term: 1, leaderId: null });
    expect(observations(effects, "role-changed")[0]?.why.kind).toBe("heard-no-majority");
  });

  test("check-quorum never makes a single-node leader step down", () => {
    const node = new Driver(
      optionsFor(1, { ...checkQuorum, initialConfiguration: voters(1) }),
    ).lead();
    node.tick(100);
    expect(node.raft.status().role).toBe("leader");
  });

  test("a node stuck in a later term makes the leader step down by rejecting its append", () => {
    const leader = new Driver(optionsFor(1, checkQuorum)).lead(2);
    const stuck = new Driver(optionsFor(3, { ...checkQuorum, recovered: recovered(6, []) }));
    const [response] = messages(stuck.receive(1, append(1, [0, 0])), "append-entries-response");
    expect(response).toMatchObject({ term: 6, success: false });
    leader.receive(3, response!);
    expect(leader.raft.status()).toMatchObject({ role: "follower", term: 6 });
  });
});
