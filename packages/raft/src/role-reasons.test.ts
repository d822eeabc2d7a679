/**
 * Tests of the reasons reported with role changes and vote rejections, which the web UI shows and
 * operators use for debugging.
 */
import { describe, expect, test } from "vitest";
import {
  Driver,
  logOf,
  messages,
  observations,
  optionsFor,
  recovered,
  voters,
} from "../test/driver.ts";
import type { Effect, RaftOptions, Role, RoleReason, VoteRefusal } from "./index.ts";
import { encodeConfiguration } from "./index.ts";
import { append, requestVote, vote } from "./testing/messages.ts";

const observedNode = (id: number, overrides: Partial<RaftOptions> = {}): Driver =>
  new Driver(optionsFor(id, { observing: true, ...overrides }));

const reasons = (effects: readonly Effect[]): [Role, RoleReason][] =>
  observations(effects, "role-changed").map(({ role, why }) => [role, why]);

const configuration = (index: number, ...ids: number[]) => ({
  index,
  term: 1,
  kind: "configuration" as const,
  data: encodeConfiguration(voters(...ids)),
});

describe("reasons for campaigning", () => {
  test.each([
    [false, "candidate"],
    [true, "pre-candidate"],
  ])(
    "the first election timeout reports the reason heard-no-leader, and the next one undecided (pre-vote: %s)",
    (preVote, role) => {
      const node = observedNode(1, { preVote });
      const { electionTimeoutTicks } = node.raft.status();
      expect(reasons(node.timeOut())).toEqual([
        [role, { kind: "heard-no-leader", ticks: electionTimeoutTicks }],
      ]);
      expect(reasons(node.timeOut())).toEqual([[role, { kind: "undecided" }]]);
    },
  );

  test("a node that campaigns on a campaign input reports the reason told-to-campaign", () => {
    const effects = observedNode(1).step({ kind: "campaign" });
    expect(reasons(effects)).toEqual([["candidate", { kind: "told-to-campaign" }]]);
  });

  test("a node that campaigns after TimeoutNow reports the reason leader-handed-over", () => {
    const effects = observedNode(2).receive(1, { type: "timeout-now", term: 1 });
    expect(reasons(effects)).toEqual([
      ["follower", { kind: "heard-term", from: 1 }],
      ["candidate", { kind: "leader-handed-over" }],
    ]);
  });

  test("a successful pre-vote is reported with the reason would-win", () => {
    const node = observedNode(1, { preVote: true });
    node.step({ kind: "campaign" });
    const effects = node.receive(2, vote(1, true, true));
    expect(reasons(effects)).toEqual([["candidate", { kind: "would-win" }]]);
  });

  test("a single voter that wins its own pre-vote reports the reason votes-alone", () => {
    const node = observedNode(1, { preVote: true, initialConfiguration: voters(1) });
    expect(reasons(node.step({ kind: "campaign" }))).toEqual([
      ["pre-candidate", { kind: "told-to-campaign" }],
      ["candidate", { kind: "votes-alone" }],
      ["leader", { kind: "won", votes: [1] }],
    ]);
  });
});

describe("reasons for becoming leader", () => {
  test("a new leader reports its voters in the order in which their votes arrived", () => {
    const node = observedNode(2, { initialConfiguration: voters(1, 2, 3, 4, 5) });
    node.step({ kind: "campaign" });
    node.receive(4, vote(1, true));
    expect(reasons(node.receive(1, vote(1, true)))).toEqual([
      ["leader", { kind: "won", votes: [2, 4, 1] }],
    ]);
  });
});

describe("reasons for becoming a follower", () => {
  test("a node that grants a vote reports the reason voted", () => {
    expect(reasons(observedNode(2).receive(1, requestVote(1, [0, 0])))).toEqual([
      ["follower", { kind: "heard-term", from: 1 }],
      ["follower", { kind: "voted", candidateId: 1 }],
    ]);
  });

  test("the first append from a leader of the current or a later term is reported with the reason heard-leader", () => {
    const node = observedNode(2);
    expect(reasons(node.receive(1, append(1, [0, 0])))).toEqual([
      ["follower", { kind: "heard-leader", leaderId: 1 }],
    ]);
    expect(reasons(node.receive(1, append(1, [0, 0])))).toEqual([]);
    node.step({ kind: "campaign" });
    expect(reasons(node.receive(3, append(2, [0, 0])))).toEqual([
      ["follower", { kind: "heard-leader", leaderId: 3 }],
    ]);
  });

  test("a node that receives a snapshot chunk from a new leader reports that it became a follower with the reason heard-leader", () => {
    const configuration = voters(1, 2, 3);
    const effects = observedNode(2).receive(1, {
      type: "install-snapshot",
      term: 4,
      snapshot: { index: 5, term: 3, configuration, configurationIndex: 0 },
      offset: 0,
      data: new Uint8Array(1),
      done: false,
    });
    expect(reasons(effects)).toEqual([["follower", { kind: "heard-leader", leaderId: 1 }]]);
  });

  test("a candidate rejected by a majority steps down with the reason refused", () => {
    const node = observedNode(1);
    node.step({ kind: "campaign" });
    node.receive(2, vote(1, false));
    expect(reasons(node.receive(3, vote(1, false)))).toEqual([["follower", { kind: "refused" }]]);
  });

  test("a leader that loses its quorum steps down with the reason heard-no-majority", () => {
    const node = observedNode(1, { checkQuorum: true }).lead(2);
    expect(reasons(node.tick(19))).toEqual([
      ["follower", { kind: "heard-no-majority", ticks: 19 }],
    ]);
  });

  test("a leader whose own removal is committed steps down with the reason removed", () => {
    const node = observedNode(1).lead(2, 3);
    node.acknowledge(2, 1);
    node.step({ kind: "change-configuration", id: 1, change: { kind: "remove", nodeId: 1 } });
    node.acknowledge(2, 2);
    expect(reasons(node.acknowledge(3, 2))).toEqual([["learner", { kind: "removed" }]]);
  });
});

describe("reasons for rejecting a vote", () => {
  const withLeader = (node: Driver) => node.receive(4, append(3, [2, 2]));
  const withVote = (node: Driver) => node.receive(5, requestVote(3, [2, 2]));
  const withExpiredLease = (node: Driver) => [withLeader(node), node.tick(10)];
  const nothing = () => [];

  test.each([
    ["it has a leader", withLeader, requestVote(3, [2, 2]), "hears-leader", 4],
    ["it has a leader in a later term", withLeader, requestVote(2, [2, 2]), "hears-leader", 4],
    [
      "it is in a leader lease",
      withLeader,
      requestVote(4, [2, 2], { preVote: true }),
      "hears-leader",
      4,
    ],
    ["it has voted for another candidate", withVote, requestVote(3, [2, 2]), "has-voted", 5],
    ["its log is longer", nothing, requestVote(3, [1, 2]), "longer-log", null],
    ["its last term is later", nothing, requestVote(3, [2, 1]), "longer-log", null],
    ["it is in a later term", nothing, requestVote(1, [2, 2]), "later-term", null],
    [
      "its log is longer and its leader lease has expired",
      withExpiredLease,
      requestVote(4, [1, 2], { preVote: true }),
      "longer-log",
      null,
    ],
  ] as const)(
    "a voter reports the reason for its rejection when %s",
    (_name, before, request, why, heededId) => {
      const overrides = { checkQuorum: true, initialConfiguration: voters(1, 2, 3, 4, 5) };
      const node = observedNode(1, { ...overrides, recovered: recovered(2, logOf(1, 2)) });
      before(node);
      const [response] = messages(node.receive(2, request), "request-vote-response");
      expect(response).toMatchObject({ voteGranted: false, refusal: { why, heededId } });
    },
  );

  test("a candidate observes a rejection reason only with the response that carried it", () => {
    const node = observedNode(1, { initialConfiguration: voters(1, 2, 3, 4, 5) });
    node.step({ kind: "campaign" });
    const refusal: VoteRefusal = { why: "has-voted", heededId: 4 };
    const refused = node.receive(2, { ...vote(1, false), refusal });
    expect(observations(refused, "votes-changed")).toMatchObject([
      { rejected: [2], refusal: { from: 2, ...refusal } },
    ]);
    const [next] = observations(node.receive(3, vote(1, false)), "votes-changed");
    expect(next).not.toHaveProperty("refusal");
  });
});

describe("reasons reported by learners", () => {
  test("a demoted voter reports the reason lost-vote, and a promoted learner the reason became-voter", () => {
    const node = observedNode(3);
    node.receive(1, append(1, [0, 0]));
    const removed = node.receive(1, append(1, [0, 0], [configuration(1, 1, 2)]));
    expect(reasons(removed)).toEqual([["learner", { kind: "lost-vote" }]]);
    const added = node.receive(1, append(1, [1, 1], [configuration(2, 1, 2, 3)]));
    expect(reasons(added)).toEqual([["follower", { kind: "became-voter" }]]);
  });

  test("a learner reports the reason heard-no-leader once when its leader times out, and keeps waiting", () => {
    const node = observedNode(4);
    node.receive(1, append(1, [0, 0]));
    const { electionTimeoutTicks } = node.raft.status();
    expect(reasons(node.timeOut())).toEqual([
      ["learner", { kind: "heard-no-leader", ticks: electionTimeoutTicks }],
    ]);
    expect(node.raft.status().electionElapsedTicks).toBe(0);
    expect(reasons(node.timeOut())).toEqual([]);
    expect(node.raft.status()).toMatchObject({ role: "learner", term: 1 });
  });
});
