import { createInvariantChecker } from "@raftarium/checker";
import type { Message, Raft, Role } from "@raftarium/raft";
import { append as appendAfter, appendResponse, requestVote } from "@raftarium/raft/testing";
import { beforeEach, describe, expect, test } from "vitest";
import { reportOf } from "../base/node-report.ts";
import { createServerRules } from "./server-rules.ts";

/** As much of a core as the rules look at. */
const core = { term: 3, role: "follower" as Role };
let rules: ReturnType<typeof createServerRules>;
let checker: ReturnType<typeof createInvariantChecker>;

beforeEach(() => {
  Object.assign(core, { term: 3, role: "follower" });
  checker = createInvariantChecker({ voters: [1, 2, 3], durability: false });
  rules = createServerRules(
    { basicStatus: () => core, status: () => core } as unknown as Raft,
    reportOf(checker, 1),
  );
});

/** A step: the message that went in, null if none did, and those that came of it. */
function stepped(heard: Message | null, sent: readonly Message[] = []): void {
  if (heard !== null) rules.heard(2, heard);
  for (const message of sent) rules.sent(2, message);
  rules.stepped();
}

const append = (term: number, prevLogIndex = 4) => appendAfter(term, [prevLogIndex, 1]);

const answer = (term: number, success: boolean, matchIndex: number) =>
  appendResponse(term, { success, matchIndex });

function explanations(): readonly string[] {
  return checker.violations.map(({ invariant, explanation }) => `${invariant}: ${explanation}`);
}

describe("a later term is entered", () => {
  test("in a response: a leader that goes on in its own is reported", () => {
    core.role = "leader";
    stepped(answer(5, false, 0));
    expect(explanations()).toEqual([
      "rules of Figure 2: node 1 heard of term 5 in an append-entries-response from 2, " +
        "and is in term 3",
    ]);
  });

  test("who is in that term after the step has entered it", () => {
    core.term = 5;
    stepped(answer(5, false, 0));
    expect(explanations()).toEqual([]);
  });

  test("not for a vote: whoever hears a leader hears no candidate", () => {
    stepped(requestVote(9, [0, 0]));
    expect(explanations()).toEqual([]);
  });
});

describe("who hears the leader of its term follows it", () => {
  test("a candidate does not", () => {
    core.role = "candidate";
    stepped(append(3));
    expect(explanations()).toEqual([
      "rules of Figure 2: node 1 heard the leader of term 3, 2, and is a candidate",
    ]);
  });

  test("once: later it may stand for election in the same term's wake", () => {
    stepped(append(3));
    core.role = "pre-candidate";
    stepped(null);
    stepped(append(2));
    expect(explanations()).toEqual([]);
  });
});

describe("matchIndex never falls", () => {
  beforeEach(() => {
    core.role = "leader";
    stepped(answer(3, true, 7));
  });

  test("nothing is sent that the peer has acknowledged", () => {
    stepped(null, [append(3, 6)]);
    expect(explanations()).toEqual([
      "rules of Figure 2: node 1 sends 2 what follows index 6, " +
        "though 2 has acknowledged everything up to 7",
    ]);
  });

  test("an answer that was overtaken changes nothing", () => {
    stepped(answer(3, true, 5), [append(3, 7)]);
    expect(explanations()).toEqual([]);
  });

  test("in another term it begins anew", () => {
    core.term = 4;
    stepped(null, [append(4, 2)]);
    expect(explanations()).toEqual([]);
  });
});
