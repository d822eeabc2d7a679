/**
 * One test for each rule in sections 5.1, 5.2 and 5.4.1 of the paper, and for the thesis's
 * additions to elections.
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
import { createRandom } from "../test/random.ts";
import { append, appendResponse, requestVote, vote } from "./testing/messages.ts";

describe("§5.1 terms", () => {
  test("a node that sees a later term adopts it and becomes a follower", () => {
    const node = new Driver(optionsFor(1)).lead(2);
    node.receive(3, append(7, [0, 0]));
    expect(node.raft.status()).toMatchObject({ role: "follower", term: 7, leaderId: 3 });
  });

  test("a candidate that sees a later term steps down", () => {
    const node = new Driver(optionsFor(1));
    node.step({ kind: "campaign" });
    node.receive(2, vote(5, false));
    expect(node.raft.status()).toMatchObject({ role: "follower", term: 5, votedFor: null });
  });

  test("a leader that sees a later term in a response steps down", () => {
    const node = new Driver(optionsFor(1)).lead(2);
    node.receive(2, appendResponse(9, { success: false }));
    expect(node.raft.status()).toMatchObject({ role: "follower", term: 9, leaderId: null });
  });

  test("a request from an earlier term is rejected with the current term", () => {
    const node = new Driver(optionsFor(1, { recovered: recovered(5, []) }));
    expect(messages(node.receive(2, append(4, [0, 0])), "append-entries-response")).toMatchObject([
      { term: 5, success: false },
    ]);
    expect(
      messages(node.receive(2, requestVote(4, [9, 4])), "request-vote-response"),
    ).toMatchObject([
      { type: "request-vote-response", term: 5, preVote: false, voteGranted: false },
    ]);
  });

  test("a response from an earlier term is ignored", () => {
    const node = new Driver(optionsFor(1, { recovered: recovered(5, []) })).lead(2);
    node.receive(3, appendResponse(5, { matchIndex: 1 }));
    expect(node.raft.status().commitIndex).toBe(0);
  });

  test("a restarted node keeps the term and vote that storage recovered", () => {
    const node = new Driver(optionsFor(1, { recovered: recovered(5, [], { votedFor: 2 }) }));
    const refused = node.receive(3, requestVote(5, [9, 5]));
    expect(messages(refused, "request-vote-response")[0]?.voteGranted).toBe(false);
    const repeated = node.receive(2, requestVote(5, [9, 5]));
    expect(messages(repeated, "request-vote-response")[0]?.voteGranted).toBe(true);
  });
});

describe("§5.2 leader election", () => {
  test("a repeated request is refused if the voter's log has overtaken the candidate's", () => {
    const node = new Driver(optionsFor(1, { recovered: recovered(5, logOf(1), { votedFor: 2 }) }));
    node.tick(5);
    const replies = messages(node.receive(2, requestVote(5, [0, 0])), "request-vote-response");
    expect(replies).toMatchObject([{ voteGranted: false }]);
    expect(node.raft.status().electionElapsedTicks).toBe(5);
  });

  test("nodes start as followers", () => {
    expect(new Driver(optionsFor(1)).raft.status()).toMatchObject({ role: "follower", term: 0 });
  });

  test("a follower campaigns after an election timeout without a leader", () => {
    const node = new Driver(optionsFor(1));
    const { electionTimeoutTicks } = node.raft.status();
    node.tick(electionTimeoutTicks - 1);
    expect(node.raft.status().role).toBe("follower");
    const effects = node.tick();
    expect(node.raft.status()).toMatchObject({ role: "candidate", term: 1, votedFor: 1 });
    expect(only(effects, "send").map(({ to }) => to)).toEqual([2, 3]);
    expect(messages(effects, "request-vote")[0]).toEqual(requestVote(1, [0, 0]));
  });

  test("a candidate starts a new election when its election times out", () => {
    const node = new Driver(optionsFor(1));
    node.timeOut();
    node.timeOut();
    expect(node.raft.status()).toMatchObject({ role: "candidate", term: 2 });
  });

  const elections = [
    { size: 1, granted: [], role: "leader" },
    { size: 3, granted: [2, 3], role: "leader" },
    { size: 3, granted: [2], role: "leader" },
    { size: 3, granted: [], role: "candidate" },
    { size: 4, granted: [2], role: "candidate" },
    { size: 4, granted: [2, 3], role: "leader" },
    { size: 5, granted: [2], role: "candidate" },
    { size: 5, granted: [2, 3], role: "leader" },
  ];
  for (const { size, granted, role } of elections) {
    test(`in a cluster of ${size}, a candidate with its own vote and [${granted.join()}] ends up as ${role}`, () => {
      const allVoters = Array.from({ length: size }, (_, i) => i + 1);
      const node = new Driver(optionsFor(1, { initialConfiguration: voters(...allVoters) }));
      node.timeOut();
      for (const from of granted) node.receive(from, vote(1, true));
      expect(node.raft.status().role).toBe(role);
    });
  }

  test("a duplicate vote counts only once", () => {
    const allVoters = voters(1, 2, 3, 4, 5);
    const node = new Driver(optionsFor(1, { initialConfiguration: allVoters, observing: true }));
    node.timeOut();
    for (let i = 0; i < 5; i++) node.receive(2, vote(1, true));
    expect(node.raft.status().role).toBe("candidate");
    const observed = observations(node.effects, "votes-changed");
    expect(observed.map(({ granted }) => granted)).toEqual([[1], [1, 2]]);
  });

  test("a vote from an earlier term does not count", () => {
    const node = new Driver(optionsFor(1));
    node.timeOut();
    node.timeOut();
    node.receive(2, vote(1, true));
    expect(node.raft.status().role).toBe("candidate");
    node.receive(2, vote(2, true));
    expect(node.raft.status().role).toBe("leader");
  });

  test("a granted pre-vote does not count as a vote", () => {
    const node = new Driver(optionsFor(1));
    node.timeOut();
    node.receive(2, vote(1, true, true));
    expect(node.raft.status().role).toBe("candidate");
  });

  test("a candidate rejected by a majority becomes a follower in the same term", () => {
    const node = new Driver(optionsFor(1));
    node.timeOut();
    node.receive(2, vote(1, false));
    expect(node.raft.status().role).toBe("candidate");
    node.receive(3, vote(1, false));
    expect(node.raft.status()).toMatchObject({ role: "follower", term: 1, votedFor: 1 });
  });

  test("a node votes for at most one candidate per term, first come first served", () => {
    const node = new Driver(optionsFor(1));
    const first = node.receive(2, requestVote(1, [0, 0]));
    const second = node.receive(3, requestVote(1, [0, 0]));
    expect(messages(first, "request-vote-response")[0]?.voteGranted).toBe(true);
    expect(messages(second, "request-vote-response")[0]?.voteGranted).toBe(false);
    expect(node.raft.status().votedFor).toBe(2);
  });

  test("a candidate that steps down within a term cannot vote again in that term", () => {
    const node = new Driver(optionsFor(1));
    node.timeOut();
    node.receive(2, append(1, [0, 0]));
    const effects = node.receive(3, requestVote(1, [9, 1]));
    expect(messages(effects, "request-vote-response")[0]?.voteGranted).toBe(false);
    expect(node.raft.status().votedFor).toBe(1);
  });

  test("a candidate becomes a follower when it hears from the leader of its term", () => {
    const node = new Driver(optionsFor(1));
    node.timeOut();
    node.receive(2, append(1, [0, 0]));
    expect(node.raft.status()).toMatchObject({ role: "follower", term: 1, leaderId: 2 });
  });

  test("a leader ignores an append of its own term from another node", () => {
    const node = new Driver(optionsFor(1)).lead(2);
    const effects = node.receive(3, append(1, [0, 0], logOf(1)));
    expect(effects).toEqual([]);
    expect(node.raft.status()).toMatchObject({ role: "leader", leaderId: 1 });
  });

  test("a new leader sends AppendEntries to all peers without waiting for a tick", () => {
    const allVoters = voters(1, 2, 3, 4, 5);
    const node = new Driver(optionsFor(1, { initialConfiguration: allVoters }));
    node.timeOut();
    node.receive(2, vote(1, true));
    const effects = node.receive(3, vote(1, true));
    expect(node.raft.status()).toMatchObject({ role: "leader", leaderId: 1 });
    const observed = only(effects, "send").filter(
      ({ message }) => message.type === "append-entries",
    );
    expect(observed.map(({ to }) => to)).toEqual([2, 3, 4, 5]);
    expect(observed[0]?.message).toMatchObject({ term: 1, prevLogIndex: 0, leaderCommit: 0 });
  });

  test("an idle leader sends heartbeats to all peers", () => {
    const node = new Driver(optionsFor(1)).lead(2);
    node.sent();
    node.tick(2);
    const heartbeats = node.sent();
    expect(heartbeats.map(({ to }) => to)).toEqual([2, 3]);
    expect(heartbeats[0]?.message).toMatchObject({ type: "append-entries", entries: [] });
  });

  test("a leader's message or a granted vote resets the election timer", () => {
    const node = new Driver(optionsFor(1));
    node.tick(5);
    node.receive(2, requestVote(1, [0, 0]));
    expect(node.raft.status().electionElapsedTicks).toBe(0);
    node.tick(5);
    node.receive(2, append(1, [0, 0]));
    expect(node.raft.status().electionElapsedTicks).toBe(0);
  });

  test("stale appends, rejected vote requests and unsolicited votes do not reset the election timer", () => {
    const node = new Driver(optionsFor(1, { recovered: recovered(3, logOf(1, 2, 3)) }));
    node.tick(5);
    node.receive(2, append(2, [0, 0])); // An append from a leader of an earlier term.
    node.receive(2, requestVote(4, [1, 1])); // A vote request from a candidate that cannot win.
    node.receive(2, requestVote(9, [1, 1]));
    node.receive(3, vote(9, true));
    expect(node.raft.status()).toMatchObject({ term: 9, electionElapsedTicks: 5 });
  });

  test("the election timeout is randomized over its whole range at each reset", () => {
    const node = new Driver(optionsFor(1, { random: createRandom(7) }));
    const timeouts = new Set<number>();
    for (let i = 0; i < 300; i++) {
      node.receive(2, append(1, [0, 0]));
      timeouts.add(node.raft.status().electionTimeoutTicks);
    }
    const ascending = [...timeouts].toSorted((a, b) => a - b);
    expect(ascending).toEqual([10, 11, 12, 13, 14, 15, 16, 17, 18, 19]);
  });

  test("a restarted node does not campaign before its election timeout", () => {
    const node = new Driver(optionsFor(1, { recovered: recovered(4, logOf(1, 4)) }));
    expect(node.tick(9)).toEqual([]);
  });
});

describe("§5.4.1 election restriction", () => {
  const cases: [own: number[], candidate: number[], granted: boolean][] = [
    [[1], [1], true],
    [[1], [1, 1], true],
    [[1, 1], [1], false],
    [[1], [2], true],
    [[1, 1], [2], true], // A later term beats a longer log.
    [[2], [1, 1, 1], false],
    [[2, 2], [1, 1, 1, 1], false],
    [[], [], true],
  ];
  for (const [own, candidate, granted] of cases) {
    test(`a voter with log terms [${own.join()}] ${granted ? "grants" : "rejects"} a candidate with [${candidate.join()}]`, () => {
      const node = new Driver(optionsFor(1, { recovered: recovered(2, logOf(...own)) }));
      const last = [candidate.length, candidate.at(-1) ?? 0] as const;
      const effects = node.receive(2, requestVote(3, last));
      expect(messages(effects, "request-vote-response")).toMatchObject([
        { term: 3, voteGranted: granted },
      ]);
    });
  }

  test("a voter compares last terms, then last indexes, and grants the vote for an equal log", () => {
    const lasts: [term: number, index: number][] = [1, 2, 3].flatMap((term) =>
      [term, term + 1, 7].map((index): [number, number] => [term, index]),
    );
    for (const [ownTerm, ownIndex] of lasts) {
      const own = Array.from({ length: ownIndex }, (_, i) => Math.min(i + 1, ownTerm));
      for (const [term, index] of lasts) {
        const node = new Driver(optionsFor(1, { recovered: recovered(3, logOf(...own)) }));
        const [response] = messages(
          node.receive(2, requestVote(4, [index, term])),
          "request-vote-response",
        );
        const expected = term === ownTerm ? index >= ownIndex : term > ownTerm;
        expect(
          response?.voteGranted,
          `candidate ${index}@${term}, voter ${ownIndex}@${ownTerm}`,
        ).toBe(expected);
      }
    }
  });

  test("a learner grants votes, because it may have been promoted without knowing it", () => {
    const node = new Driver(optionsFor(4));
    expect(node.raft.status().role).toBe("learner");
    const effects = node.receive(2, requestVote(1, [0, 0]));
    expect(messages(effects, "request-vote-response")[0]?.voteGranted).toBe(true);
  });

  test("a learner does not campaign, and forgets its leader after an election timeout", () => {
    const node = new Driver(optionsFor(4));
    node.receive(1, append(1, [0, 0]));
    node.tick(40);
    expect(node.raft.status()).toMatchObject({ role: "learner", term: 1, leaderId: null });
    expect(node.step({ kind: "campaign" })).toEqual([]);
  });
});

describe("§5.6 timing: time advances only through ticks", () => {
  test("the same inputs produce the same effects", () => {
    const play = () => {
      const node = new Driver(optionsFor(1, { random: createRandom(3), observing: true }));
      node.tick(25);
      node.receive(2, vote(node.raft.status().term, true));
      node.propose("a", "b");
      node.acknowledge(3, 2);
      node.tick(5);
      return node.effects;
    };
    expect(play()).toEqual(play());
    expect(play().length).toBeGreaterThan(20);
  });
});
