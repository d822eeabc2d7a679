/** Tests the checks for the rules of Figure 2. */
import { createInvariantChecker } from "@raftarium/checker";
import type { Message, Raft, Role } from "@raftarium/raft";
import { append as appendAfter, appendResponse, requestVote } from "@raftarium/raft/testing";
import { beforeEach, describe, expect, test } from "vitest";
import { createViolationReporter } from "../base/violation-reporter.ts";
import { createServerInvariants } from "./server-invariants.ts";

/** A stub with the parts of the core's status that the checks read. */
const core = {
  term: 3,
  role: "follower" as Role,
  configuration: { addresses: {} },
  configurationIndex: 0,
};
let rules: ReturnType<typeof createServerInvariants>;
let checker: ReturnType<typeof createInvariantChecker>;

beforeEach(() => {
  Object.assign(core, { term: 3, role: "follower" });
  checker = createInvariantChecker({ voters: [1, 2, 3], durability: false });
  rules = createServerInvariants(
    { basicStatus: () => core, status: () => core } as unknown as Raft,
    createViolationReporter(checker, 1),
  );
});

/** Simulates a step with an optional incoming message and the resulting outgoing messages. */
function step(received: Message | null, sent: readonly Message[] = []): void {
  if (received !== null) rules.onReceived(2, received);
  for (const message of sent) rules.sent(2, message);
  rules.afterStep();
}

const append = (term: number, prevLogIndex = 4) => appendAfter(term, [prevLogIndex, 1]);

const response = (term: number, success: boolean, matchIndex: number) =>
  appendResponse(term, { success, matchIndex });

function explanations(): readonly string[] {
  return checker.violations.map(({ invariant, explanation }) => `${invariant}: ${explanation}`);
}

describe("adopting a higher term", () => {
  test("a leader that keeps its term after a response with a higher term is reported", () => {
    core.role = "leader";
    step(response(5, false, 0));
    expect(explanations()).toEqual([
      "rules of Figure 2: node 1 received term 5 in an append-entries-response from 2, " +
        "but is still in term 3",
    ]);
  });

  test("the checker reports no violation if a node adopts a message's higher term while processing that message", () => {
    core.term = 5;
    step(response(5, false, 0));
    expect(explanations()).toEqual([]);
  });

  test("a node may ignore the higher term of a vote request", () => {
    step(requestVote(9, [0, 0]));
    expect(explanations()).toEqual([]);
  });
});

describe("following the current leader", () => {
  test("a node that stays a candidate after AppendEntries from the current leader is reported", () => {
    core.role = "candidate";
    step(append(3));
    expect(explanations()).toEqual([
      "rules of Figure 2: node 1 received AppendEntries from node 2, the leader of term 3, but is still a candidate",
    ]);
  });

  test("a node that has followed a leader may become a pre-candidate later in the same term", () => {
    step(append(3));
    core.role = "pre-candidate";
    step(null);
    step(append(2));
    expect(explanations()).toEqual([]);
  });
});

describe("monotonic matchIndex", () => {
  beforeEach(() => {
    core.role = "leader";
    step(response(3, true, 7));
  });

  test("a leader that resends acknowledged entries is reported", () => {
    step(null, [append(3, 6)]);
    expect(explanations()).toEqual([
      "rules of Figure 2: node 1 sends 2 the entries after index 6, " +
        "though 2 has acknowledged everything up to 7",
    ]);
  });

  test("a stale AppendEntries response with a lower match index causes no violation", () => {
    step(response(3, true, 5), [append(3, 7)]);
    expect(explanations()).toEqual([]);
  });

  test("a leader may resend acknowledged entries in a new term", () => {
    core.term = 4;
    step(null, [append(4, 2)]);
    expect(explanations()).toEqual([]);
  });
});
