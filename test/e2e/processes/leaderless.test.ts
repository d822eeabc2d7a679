/** Tests the computation of leaderless intervals from observations. */
import { message, observed, role, type ObservationSpec } from "@raftarium/observer/testing";
import type { Role } from "@raftarium/raft";
import { expect, test } from "vitest";
import { leaderlessIntervalsMs } from "./leaderless.ts";

const became = (ms: number, nodeId: number, to: Role): ObservationSpec => [
  nodeId,
  role(to, 1),
  ms * 1000,
];

test("a leaderless interval lasts from the leader's step-down, or its last message, to the next election win", () => {
  const reports = observed([
    became(1, 1, "candidate"),
    became(5, 1, "leader"),
    // A failed pre-vote does not start a leaderless interval.
    became(10, 2, "pre-candidate"),
    became(20, 2, "follower"),
    became(100, 1, "learner"),
    became(104, 2, "candidate"),
    became(109, 2, "leader"),
    [2, { kind: "message-sent", ...message(2, 9) }, 250_000],
    // The test deliberately omits the observation that node 2 stepped down.
    became(300, 3, "pre-candidate"),
    became(310, 3, "candidate"),
    became(330, 3, "leader"),
  ]);
  expect(leaderlessIntervalsMs(reports.toReversed())).toEqual([9, 80]);
});
