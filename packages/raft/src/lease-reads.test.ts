/** Tests of lease reads (thesis 6.4.1). */
import { describe, expect, test } from "vitest";
import {
  Driver,
  messages,
  observations,
  only,
  optionsFor,
  voters,
  leader,
} from "../test/driver.ts";
import { read, ready } from "../test/reads.ts";
import { append, requestVote } from "./testing/messages.ts";

describe("thesis §6.4.1 lease reads", () => {
  const lease = { leaseReads: true, checkQuorum: true };

  /** Creates a leader whose latest heartbeat has just been acknowledged by a majority. */
  function withLease(): Driver {
    const node = leader(lease);
    node.tick(2);
    const [heartbeat] = node.sentOf("append-entries", 2);
    node.acknowledge(2, 1, heartbeat!.readRound);
    return node;
  }

  test("the leader serves reads without a heartbeat round while its lease holds", () => {
    const node = withLease();
    for (const id of [1, 2]) {
      expect(read(node, id)).toEqual([{ kind: "read-ready", id, index: 1 }]);
    }
    node.raft.setObserving(true);
    expect(observations(read(node, 3), "read-confirmed")).toEqual([
      { kind: "read-confirmed", index: 1, readCount: 1, acknowledgedBy: [], byLease: true },
    ]);
  });

  test("the lease expires before the minimum election timeout has passed since the heartbeat", () => {
    const node = withLease();
    node.tick(8);
    read(node, 1);
    expect(ready(node)).toEqual([1]);
    node.tick(1);
    read(node, 2);
    expect(ready(node)).toEqual([1]);
  });

  test("the lease starts when the heartbeat is sent, not when the response arrives", () => {
    const node = leader(lease);
    node.tick(2);
    const [heartbeat] = node.sentOf("append-entries", 2);
    node.tick(9);
    node.acknowledge(2, 1, heartbeat!.readRound);
    read(node, 1);
    expect(ready(node)).toEqual([]);
  });

  test("lost time ends the lease, and only a round that starts afterward renews it", () => {
    const node = withLease();
    const lastRound = (): number => node.sentOf("append-entries", 2).at(-1)!.readRound;
    read(node, 1);
    node.tick(2);
    const roundBefore = lastRound();
    node.step({ kind: "time-lost" });
    node.acknowledge(2, 1, roundBefore);
    read(node, 2);
    expect(ready(node)).toEqual([1]);
    node.acknowledge(2, 1, lastRound());
    read(node, 3);
    expect(ready(node)).toEqual([1, 2, 3]);
  });

  test("overdue ticks count against the lease, and do not count again when they are delivered", () => {
    const node = withLease();
    node.tick(5);
    node.step({ kind: "ticks-overdue", count: 3 });
    node.tick(3);
    read(node, 1);
    node.step({ kind: "ticks-overdue", count: 1 });
    read(node, 2);
    expect(ready(node)).toEqual([1]);
  });

  test("ticks that were overdue when a heartbeat arrived do not let a follower vote earlier", () => {
    const node = new Driver(optionsFor(2, lease));
    const request = requestVote(5, [9, 4]);
    node.step({ kind: "ticks-overdue", count: 3 });
    node.receive(1, append(1, [0, 0]));
    node.tick(12);
    expect(node.receive(3, request)).toEqual([]);
    node.tick(1);
    expect(messages(node.receive(3, request), "request-vote-response")).toMatchObject([
      { voteGranted: true },
    ]);
  });

  test("a leadership transfer disables lease reads for the rest of the term", () => {
    const node = withLease();
    node.step({ kind: "transfer-leadership", to: 2 });
    read(node, 1);
    node.tick(30); // The transfer is aborted, but TimeoutNow may still be in flight.
    expect(ready(node)).toEqual([]);
  });

  test("an aborted transfer does not restore lease reads", () => {
    const node = withLease();
    node.step({ kind: "transfer-leadership", to: 2 });
    for (let tick = 0; tick < 30; tick++) {
      for (const { readRound } of messages(node.tick(), "append-entries"))
        node.acknowledge(3, 1, readRound);
    }
    expect(only(node.propose("x"), "proposal-accepted")).toHaveLength(1);
    const [heartbeat] = messages(read(node, 1), "append-entries");
    expect(ready(node)).toEqual([]);
    node.acknowledge(3, 1, heartbeat!.readRound);
    expect(ready(node)).toEqual([1]);
  });

  test("a restarted voter grants no vote while an earlier lease could still hold", () => {
    const node = new Driver(optionsFor(2, lease));
    const request = requestVote(5, [9, 4]);
    expect(node.receive(3, request)).toEqual([]);
    node.tick(10);
    expect(messages(node.receive(3, request), "request-vote-response")).toMatchObject([
      { voteGranted: true },
    ]);
  });

  test("a new leader has no lease until a heartbeat round is acknowledged", () => {
    const node = new Driver(optionsFor(1, { leaseReads: true, checkQuorum: true })).lead(2);
    node.acknowledge(2, 1);
    read(node, 1);
    expect(ready(node)).toEqual([]);
  });

  test("a single-node leader serves reads without waiting for a lease", () => {
    const alone = { leaseReads: true, checkQuorum: true, initialConfiguration: voters(1) };
    const node = new Driver(optionsFor(1, alone)).lead();
    for (let id = 1; id <= 3; id++) {
      read(node, id);
      node.tick(7);
    }
    expect(ready(node)).toEqual([1, 2, 3]);
  });

  test("the leader does not use a lease unless leaseReads is enabled", () => {
    const node = leader({ checkQuorum: true });
    node.tick(2);
    node.acknowledge(2, 1, 0);
    read(node, 1);
    expect(ready(node)).toEqual([]);
  });
});
