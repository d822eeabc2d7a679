/**
 * Tests that a node grants no vote for the minimum election timeout after it responded to a leader
 * (thesis 4.2.3). Lease reads depend on this (6.4.1), so the rule must hold even if the node
 * forgets its leader.
 */
import { describe, expect, test } from "vitest";
import { Cluster } from "../test/cluster.ts";
import { Driver, messages, optionsFor, recovered } from "../test/driver.ts";
import type { Message } from "./index.ts";
import { append, requestVote, vote } from "./testing/messages.ts";

const lease = { checkQuorum: true, leaseReads: true };
const responses = (node: Driver, request: Message): boolean[] =>
  messages(node.receive(3, request), "request-vote-response").map(({ voteGranted }) => voteGranted);

function runRounds(nodes: Cluster, rounds: number): void {
  for (let round = 0; round < rounds; round++) nodes.runRound();
}

describe("a voter in a leader lease", () => {
  /**
   * Creates a follower that learned of term 5 from a vote rejection, and so knows no leader for
   * that term.
   */
  function inLaterTerm(): Driver {
    const node = new Driver(optionsFor(2, { checkQuorum: true }));
    node.receive(1, append(1, [0, 0]));
    node.tick(3);
    node.receive(3, vote(5, false));
    expect(node.raft.status()).toMatchObject({ term: 5, leaderId: null, votedFor: null });
    return node;
  }

  test("a follower grants no vote during a leader lease even after a later term cleared its leader", () => {
    const node = inLaterTerm();
    expect(responses(node, requestVote(5, [9, 4]))).toEqual([false]);
    expect(responses(node, requestVote(6, [9, 4]))).toEqual([]);
    node.tick(6);
    expect(responses(node, requestVote(5, [9, 4]))).toEqual([false]);
    node.tick(1);
    expect(responses(node, requestVote(5, [9, 4]))).toEqual([true]);
  });

  test("a follower grants a vote during a leader lease if the candidate is the transfer target", () => {
    const request = requestVote(5, [9, 4], { leadershipTransfer: true });
    expect(responses(inLaterTerm(), request)).toEqual([true]);
  });

  test("a node that campaigns during a leader lease counts its own vote only after the lease expires", () => {
    const node = new Driver(optionsFor(2, { checkQuorum: true }));
    node.receive(1, append(1, [0, 0]));
    node.tick(3);
    node.step({ kind: "campaign" });
    node.receive(3, vote(2, true));
    node.tick(6);
    expect(node.raft.status()).toMatchObject({ role: "candidate", votesGranted: [3] });
    node.tick(1);
    expect(node.raft.status()).toMatchObject({ role: "leader", term: 2 });
  });

  test("a transfer target counts its own vote immediately despite the leader lease", () => {
    const node = new Driver(optionsFor(2, { checkQuorum: true }));
    node.receive(1, append(1, [0, 0]));
    node.receive(1, { type: "timeout-now", term: 1 });
    node.receive(3, vote(2, true));
    expect(node.raft.status()).toMatchObject({ role: "leader", term: 2 });
  });
});

test("a restarted node does not count its own vote while a lease from before the restart may hold", () => {
  const node = new Driver(optionsFor(2, { ...lease, recovered: recovered(1, []) }));
  node.step({ kind: "campaign" });
  node.receive(3, vote(2, true));
  node.tick(9);
  expect(node.raft.status().role).toBe("candidate");
  node.tick(1);
  expect(node.raft.status().role).toBe("leader");
});

/** Returns true if the node serves a read at once, below an index that some node has committed. */
function isReadStale(nodes: Cluster, nodeId: number): boolean {
  const commitIndexes = [...nodes.nodes.values()].map(({ raft }) => raft.status().commitIndex);
  nodes.step(nodeId, { kind: "read", id: 1000 });
  return (nodes.readIndexes.get(1000) ?? Infinity) < Math.max(...commitIndexes);
}

describe("with accurate clocks, a lease ends before a new leader is elected", () => {
  test("a delayed vote rejection with a later term does not cause a stale lease read", () => {
    const nodes = new Cluster({ seed: 1, voterCount: 3, overrides: { ...lease, preVote: false } });
    nodes.step(2, { kind: "campaign" }); // This election fails, and its vote request to node 3 is delayed.
    runRounds(nodes, 60);
    nodes.step(nodes.leader!.id, { kind: "transfer-leadership", to: 1 });
    runRounds(nodes, 30);
    expect(nodes.leader!.id).toBe(1);
    nodes.connectOnly([1, 2]);
    runRounds(nodes, 40); // Node 3 is isolated and keeps incrementing its term.
    const { raft } = nodes.nodes.get(3)!;
    const ticksLeft = (): number =>
      raft.status().electionTimeoutTicks - raft.status().electionElapsedTicks;
    while (ticksLeft() > 2) nodes.runRound();
    nodes.connectOnly([2, 3]);
    nodes.step(3, { kind: "message", from: 2, message: requestVote(1, [0, 0]) }); // The delayed vote request from node 2's failed election arrives.
    runRounds(nodes, 3);
    nodes.propose("new");
    runRounds(nodes, 2);
    expect(isReadStale(nodes, 1)).toBe(false);
  });

  test("a voter that is told to campaign during a leader lease does not cause a stale lease read", () => {
    const nodes = new Cluster({ seed: 1, voterCount: 3, overrides: lease });
    runRounds(nodes, 64);
    const old = nodes.leader!.id;
    const [follower, other] = [1, 2, 3].filter((id) => id !== old) as [number, number];
    nodes.connectOnly([old, follower], [follower, other]);
    runRounds(nodes, 10);
    expect(nodes.leader!.id).toBe(old);
    nodes.connectOnly([follower, other]);
    nodes.step(follower, { kind: "campaign" });
    runRounds(nodes, 3);
    nodes.propose("new");
    runRounds(nodes, 2);
    expect(isReadStale(nodes, old)).toBe(false);
  });
});
