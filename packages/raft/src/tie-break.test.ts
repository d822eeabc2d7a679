/** Tests of `preVoteTieBreak`, with which one of two simultaneous pre-candidates withdraws. */
import { expect, test } from "vitest";
import { Cluster } from "../test/cluster.ts";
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
import { requestVote, vote } from "./testing/messages.ts";
import type { RaftOptions, RequestVote, Role, Term } from "./types.ts";

/** Returns node 2, which asks for pre-votes for term 4. Its log ends at index 2 of term 2. */
function startPreCandidate(overrides: Partial<RaftOptions> = { preVoteTieBreak: true }): Driver {
  const state = recovered(3, logOf(1, 2));
  const node = new Driver(optionsFor(2, { preVote: true, recovered: state, ...overrides }));
  node.timeOut();
  return node;
}

function requestPreVote(term: Term, lastLogIndex = 2, lastLogTerm = 2): RequestVote {
  return requestVote(term, [lastLogIndex, lastLogTerm], { preVote: true });
}

test.each<[string, Role, number, RequestVote]>([
  ["an equal log and a lower id", "follower", 1, requestPreVote(4)],
  ["an equal log and a higher id", "pre-candidate", 3, requestPreVote(4)],
  ["a longer log and a higher id", "follower", 3, requestPreVote(4, 3, 2)],
  ["a shorter log that ends in a later term", "follower", 3, requestPreVote(4, 1, 3)],
  ["a shorter log and a lower id", "pre-candidate", 1, requestPreVote(4, 1, 2)],
  ["a longer log that ends in an earlier term", "pre-candidate", 1, requestPreVote(4, 3, 1)],
  ["an earlier term", "pre-candidate", 1, requestPreVote(3)],
  ["a later term", "pre-candidate", 1, requestPreVote(5)],
])("after the request of a rival with %s, a pre-candidate is a %s", (_, role, from, request) => {
  const node = startPreCandidate();
  node.receive(from, request);
  expect(node.raft.status()).toMatchObject({ role, term: 3, votedFor: null });
});

test("a pre-candidate does not withdraw if the option is omitted", () => {
  const node = startPreCandidate({});
  node.receive(1, requestPreVote(4));
  expect(node.raft.status().role).toBe("pre-candidate");
});

test("a node that withdraws grants the pre-vote, names its rival and writes nothing", () => {
  const node = startPreCandidate({ preVoteTieBreak: true, observing: true });
  const effects = node.receive(1, requestPreVote(4));
  expect(messages(effects, "request-vote-response")).toEqual([vote(4, true, true)]);
  expect(observations(effects, "role-changed")).toMatchObject([
    { role: "follower", why: { kind: "withdrew", rivalId: 1 } },
  ]);
  expect(only(effects, "persist")).toEqual([]);
});

test("a node that has withdrawn ignores the pre-votes that it is granted", () => {
  const node = startPreCandidate();
  node.receive(1, requestPreVote(4));
  for (const from of [1, 3]) node.receive(from, vote(4, true, true));
  expect(node.raft.status()).toMatchObject({ role: "follower", term: 3, votesGranted: [] });
});

test("a withdrawal does not postpone the node's next pre-vote", () => {
  const node = startPreCandidate();
  node.tick(node.raft.status().electionTimeoutTicks - 1);
  node.receive(1, requestPreVote(4));
  expect(node.raft.status().role).toBe("follower");
  node.tick();
  expect(node.raft.status().role).toBe("pre-candidate");
});

test("a node withdraws once per term, however many rivals it has", () => {
  const node = startPreCandidate();
  for (const term of [4, 5]) {
    node.receive(1, requestPreVote(term));
    expect(node.raft.status().role).toBe("follower");
    node.timeOut();
    node.receive(1, requestPreVote(term));
    node.receive(3, requestPreVote(term, 3));
    node.receive(1, vote(term, true, true));
    expect(node.raft.status()).toMatchObject({ role: "candidate", term });
    node.timeOut();
  }
});

test("a pre-candidate with a full disk does not withdraw", () => {
  const node = startPreCandidate();
  node.step({ kind: "disk-space", full: true });
  node.receive(1, requestPreVote(4));
  expect(node.raft.status().role).toBe("pre-candidate");
});

test("a candidate does not withdraw when it grants a pre-vote for the next term", () => {
  const node = startPreCandidate();
  node.receive(3, vote(4, true, true));
  const effects = node.receive(1, requestPreVote(5));
  expect(messages(effects, "request-vote-response")).toEqual([vote(5, true, true)]);
  expect(node.raft.status().role).toBe("candidate");
});

test.each([
  ["a learner", { ...voters(2, 3, 4), learners: [1] }],
  ["a node outside its configuration", voters(2, 3, 4)],
])("a pre-candidate does not withdraw for %s", (_, initialConfiguration) => {
  const node = startPreCandidate({ preVoteTieBreak: true, initialConfiguration });
  const effects = node.receive(1, requestPreVote(4));
  expect(messages(effects, "request-vote-response")).toMatchObject([{ voteGranted: true }]);
  expect(node.raft.status().role).toBe("pre-candidate");
});

test.each([
  ["both have the option", [1, 2], 1],
  ["only the higher id has the option", [2], 1],
  ["only the lower id has the option", [1], 2],
  ["neither has the option", [], 2],
])("two simultaneous pre-candidates elect a leader if %s", (_, enabledIds: number[], term) => {
  const cluster = new Cluster({
    seed: 1,
    voterCount: 3,
    overridesOf: (id) => ({ preVoteTieBreak: enabledIds.includes(id) }),
  });
  cluster.crash(3);
  for (const id of [1, 2]) cluster.step(id, { kind: "campaign" });
  for (let round = 0; round < 100 && cluster.leader === undefined; round++) cluster.runRound();
  expect(cluster.leader?.raft.status().term).toBe(term);
});
