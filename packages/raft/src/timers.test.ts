/** Tests of `waitsFor` and of changing the timeouts at run time. */
import { describe, expect, test } from "vitest";
import { Driver, optionsFor } from "../test/driver.ts";

describe("waitsFor", () => {
  test("waitsFor reports a follower's election timeout and a leader's next heartbeat", () => {
    const follower = new Driver(optionsFor(1));
    const { timerTicks } = follower.raft.waitsFor();
    for (let tick = 1; tick < timerTicks!; tick++) follower.tick();
    expect(follower.raft.status().role).toBe("follower");
    expect(follower.raft.waitsFor().timerTicks).toBe(1);
    follower.tick();
    expect(follower.raft.status().role).not.toBe("follower");

    const leader = new Driver(optionsFor(1)).lead(2, 3);
    expect(leader.raft.waitsFor().timerTicks).toBe(optionsFor(1).heartbeatTicks);
  });

  test("waitsFor reports no timer for a learner", () => {
    const initialConfiguration = {
      voters: [2, 3],
      votersOutgoing: [],
      learners: [1],
      addresses: {},
    };
    const learner = new Driver(optionsFor(1, { initialConfiguration }));
    expect(learner.raft.waitsFor().timerTicks).toBeNull();
  });
});

describe("changing timeouts at run time", () => {
  const times = { heartbeatTicks: 7, electionTicksMin: 50, electionTicksMax: 50 };

  test("new election and heartbeat timeouts take effect immediately", () => {
    const node = new Driver(optionsFor(1));
    node.raft.step({ kind: "times", times });
    expect(node.raft.waitsFor().timerTicks).toBe(50);
    const leader = new Driver(optionsFor(1)).lead(2, 3);
    leader.raft.step({ kind: "times", times });
    expect(leader.raft.waitsFor().timerTicks).toBe(7);
  });

  test("the `times` input, which changes the timeouts, can also disable PreVote", () => {
    const node = new Driver(optionsFor(1, { preVote: true }));
    const withRule = { ...times, preVote: false };
    node.raft.step({ kind: "times", times: withRule });
    for (let tick = 0; tick < 50; tick++) node.tick();
    expect(node.raft.status().role).toBe("candidate");
  });

  test("changing the timeouts throws if lease reads are enabled", () => {
    const node = new Driver(optionsFor(1, { leaseReads: true, checkQuorum: true }));
    expect(() => node.raft.step({ kind: "times", times })).toThrow("lease reads");
  });
});
