/** Tests that a probe is sent once, although heartbeats are answered while it is being written. */
import { describe, expect, test } from "vitest";
import { Driver, leader, messages, only, optionsFor, recoveredWith } from "../test/driver.ts";
import { read, ready } from "../test/reads.ts";
import { data } from "../test/snapshots.ts";
import type { Message, RaftOptions } from "./index.ts";

/**
 * A leader and follower 2, which both have entry 1. Their link keeps messages in order, and the
 * follower's writes complete only when the test says so. Every quorum needs this follower.
 */
function createPair(overrides: Partial<RaftOptions> = {}) {
  const sender = leader(overrides);
  const recovered = recoveredWith(1, [1], { commitIndex: 1 });
  const follower = new Driver(optionsFor(2, { ...overrides, recovered }), false);
  const requests: Message[] = [];
  /** Returns the requests that are on their way to the follower, oldest first. */
  const inFlight = (): Message[] => {
    for (const { to, message } of sender.sent()) if (to === 2) requests.push(message);
    return requests;
  };
  const respond = (): void => {
    for (const { to, message } of follower.sent()) if (to === 1) sender.receive(2, message);
  };
  /** Delivers the oldest requests, and then the responses. */
  const deliver = (count = Infinity): void => {
    for (const message of inFlight().splice(0, count)) follower.receive(1, message);
    respond();
  };
  const finishWrites = (): void => {
    follower.persist();
    respond();
  };
  const heartbeats = (count: number): void => void sender.tick(2 * count);
  const resetConnection = (): void => void sender.step({ kind: "unreachable", nodeId: 2 });
  /** Counts how often the follower was sent the entry at `index`. */
  const copies = (index: number): number =>
    only(sender.effects, "send").filter(
      ({ to, message }) =>
        to === 2 &&
        message.type === "append-entries" &&
        message.entries.some((entry) => entry.index === index),
    ).length;
  return { sender, follower, inFlight, deliver, finishWrites, heartbeats, resetConnection, copies };
}

// The heartbeats queue behind a large probe on a slow link. The counts are those of the seeds
// 110000000007289, 110000000008547 and 110000000017353, which stalled in this way in 0.11.0.
test.each([
  { queued: 79, duringWrite: 1 },
  { queued: 158, duringWrite: 2 },
  { queued: 157, duringWrite: 157 },
])(
  "the probe after a snapshot is sent once if $duringWrite of $queued heartbeats are answered during its write",
  ({ queued, duringWrite }) => {
    const { sender, inFlight, deliver, finishWrites, heartbeats, copies } = createPair();
    sender.propose("lost");
    sender.acknowledge(3, 2);
    sender.step({ kind: "snapshot-saved", index: 2 });
    inFlight().length = 0;
    heartbeats(1);
    deliver();
    sender.step({ kind: "snapshot-chunk", to: 2, snapshotIndex: 2, offset: 0, data, done: true });
    deliver();
    finishWrites();
    expect(sender.raft.status().progress[0]).toMatchObject({ state: "probe", matchIndex: 2 });

    sender.propose("large");
    heartbeats(queued);
    deliver(1 + duringWrite);
    finishWrites();
    deliver();
    expect(copies(3)).toBe(1);
    expect(sender.raft.status().commitIndex).toBe(3);
  },
);

describe("after a connection was reset", () => {
  function createWritingPair() {
    const pair = createPair();
    pair.resetConnection();
    pair.sender.propose("large");
    pair.heartbeats(3);
    pair.deliver();
    return pair;
  }

  test("the probe is sent once", () => {
    const { sender, finishWrites, copies } = createWritingPair();
    finishWrites();
    expect(copies(2)).toBe(1);
    expect(sender.raft.status().commitIndex).toBe(2);
  });

  test("the next heartbeat resumes replication if the probe's acknowledgment is lost", () => {
    const { sender, follower, heartbeats, deliver } = createWritingPair();
    follower.persist();
    follower.sent();
    heartbeats(1);
    deliver();
    deliver();
    expect(sender.raft.status().commitIndex).toBe(2);
  });
});

describe.each([
  { state: "replicate", isReset: false },
  { state: "probe", isReset: true },
])("a follower in state $state whose writes never pause", ({ isReset }) => {
  /** In each round, the follower starts a write before it completes the previous one. */
  function createBusyPair(overrides: Partial<RaftOptions> = {}) {
    const pair = createPair({ checkQuorum: true, ...overrides });
    const { sender, follower, deliver, heartbeats, resetConnection } = pair;
    sender.propose("first");
    deliver();
    const runRound = (): void => {
      sender.propose("next");
      deliver();
      follower.persistOne();
      deliver();
      if (isReset) resetConnection();
      heartbeats(1);
      deliver();
    };
    for (let round = 0; round < 30; round += 1) {
      runRound();
      const { durableIndex, lastIndex } = follower.raft.status();
      expect(durableIndex).toBeLessThan(lastIndex);
    }
    return pair;
  }

  test("keeps the leader in office, and confirms a read", () => {
    const { sender, deliver } = createBusyPair();
    read(sender, 1);
    expect(ready(sender)).toEqual([]);
    deliver();
    expect(ready(sender)).toEqual([1]);
  });

  test("renews the leader's lease", () => {
    const { sender } = createBusyPair({ leaseReads: true });
    read(sender, 1);
    expect(ready(sender)).toEqual([1]);
  });

  test("completes a leadership transfer", () => {
    const { sender, follower, deliver, finishWrites } = createBusyPair();
    sender.step({ kind: "transfer-leadership", to: 2 });
    finishWrites();
    expect(messages(sender.effects, "timeout-now")).toHaveLength(1);
    deliver();
    finishWrites();
    deliver();
    finishWrites();
    expect(follower.raft.status()).toMatchObject({ role: "leader", term: 2 });
  });
});
