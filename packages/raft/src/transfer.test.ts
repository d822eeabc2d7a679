/** Tests of leadership transfer (thesis 3.10). */
import { describe, expect, test } from "vitest";
import {
  Driver,
  messages,
  observations,
  only,
  optionsFor,
  recovered,
  voters,
  leader,
} from "../test/driver.ts";
import { append, requestVote } from "./testing/messages.ts";

describe("thesis §3.10 leadership transfer", () => {
  test("the leader sends TimeoutNow once the transfer target has caught up", () => {
    const node = leader({ observing: true });
    node.propose("x");
    node.step({ kind: "transfer-leadership", to: 2 });
    expect(node.sentOf("timeout-now")).toEqual([]);
    node.acknowledge(2, 2);
    expect(node.sentOf("timeout-now", 2)).toHaveLength(1);
    const effects = node.receive(2, requestVote(2, [2, 1], { leadershipTransfer: true }));
    expect(messages(effects, "request-vote-response")[0]?.voteGranted).toBe(true);
    const phases = observations(node.effects, "transfer-changed").map(({ phase }) => phase);
    expect(phases).toEqual(["started", "sent", "done"]);
  });

  test("the leader rejects proposals during a transfer so that the target can catch up", () => {
    const node = leader();
    node.step({ kind: "transfer-leadership", to: 2 });
    expect(only(node.propose("x"), "proposal-refused")).toMatchObject([{ reason: "transferring" }]);
    expect(node.raft.status().transferTargetId).toBe(2);
  });

  test("the leader aborts a transfer after an election timeout and accepts proposals again", () => {
    const node = leader({ observing: true });
    node.step({ kind: "transfer-leadership", to: 2 });
    expect(observations(node.tick(18), "transfer-changed")).toEqual([]);
    const effects = node.tick(1);
    expect(observations(effects, "transfer-changed")).toMatchObject([{ phase: "aborted" }]);
    expect(only(node.propose("x"), "proposal-accepted")).toHaveLength(1);
  });

  test("the leader resends TimeoutNow with each heartbeat", () => {
    const node = leader();
    node.step({ kind: "transfer-leadership", to: 2 });
    node.sent();
    node.tick(2);
    expect(node.sentOf("timeout-now", 2)).toHaveLength(1);
  });

  test("a repeated transfer request is ignored, and one for another target replaces it", () => {
    const node = leader({ observing: true });
    node.step({ kind: "transfer-leadership", to: 2 });
    expect(node.step({ kind: "transfer-leadership", to: 2 })).toEqual([]);
    const effects = node.step({ kind: "transfer-leadership", to: 3 });
    const phases = observations(effects, "transfer-changed");
    expect(phases.map(({ targetId, phase }) => [targetId, phase])).toEqual([
      [2, "aborted"],
      [3, "started"],
      [3, "sent"],
    ]);
  });

  test("the leader ignores a transfer to itself, to a learner or to a non-member", () => {
    const node = leader({ initialConfiguration: { ...voters(1, 2, 3), learners: [4] } });
    for (const to of [1, 4, 9]) {
      expect(node.step({ kind: "transfer-leadership", to })).toEqual([]);
    }
    expect(node.raft.status().transferTargetId).toBeNull();
  });

  test("the transfer target skips the pre-vote and sets leadershipTransfer in its vote requests", () => {
    const node = new Driver(optionsFor(2, { preVote: true }));
    node.receive(1, append(1, [0, 0]));
    const effects = node.receive(1, { type: "timeout-now", term: 1 });
    expect(messages(effects, "request-vote")[0]).toMatchObject({
      term: 2,
      preVote: false,
      leadershipTransfer: true,
    });
  });

  test("a node ignores TimeoutNow from an earlier term", () => {
    const node = new Driver(optionsFor(2, { recovered: recovered(5, []) }));
    expect(node.receive(1, { type: "timeout-now", term: 4 })).toEqual([]);
  });
});
