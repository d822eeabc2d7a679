/** Tests the votes that reach a leader after its election. */
import { expect, test } from "vitest";
import type { MessageSummary } from "./index.ts";
import { clusterOf, message, role, type ObservationSpec } from "./testing/index.ts";

function received(source: number, summary: Partial<MessageSummary> = {}): ObservationSpec {
  const vote = { kind: "vote", reply: true, success: true, ...summary } as const;
  return [1, { kind: "message-received", ...message(source, 1, 1, vote), sentAtUs: 0 }];
}

const findLateVotes = (...specs: ObservationSpec[]) => clusterOf(5, specs).nodes[0]!.lateVotes;

test("a leader's late votes are the granted ones of its term, each counted once", () => {
  const ignored = [{ success: false }, { term: 0 }, { kind: "pre-vote" }] as const;
  const specs: ObservationSpec[] = [
    received(2),
    [1, role("leader", 1)],
    ...[3, 4, 3].map((source) => received(source)),
    ...ignored.map((summary) => received(5, summary)),
  ];
  expect(findLateVotes(...specs)).toEqual({ term: 1, voters: [3, 4] });
  expect(findLateVotes(...specs, [1, role("leader", 2)], received(5, { term: 2 }))).toEqual({
    term: 2,
    voters: [5],
  });
});
