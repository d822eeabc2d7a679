/**
 * Tests of elections started by the `campaign` input. If no leader can hold a lease, these
 * elections skip the pre-vote, so simultaneous candidates split the vote (section 5.2). If a leader
 * may hold a lease, the input behaves like an election timeout.
 */
import { describe, expect, test } from "vitest";
import { Cluster } from "../test/cluster.ts";
import { Driver, messages, optionsFor } from "../test/driver.ts";
import { append, vote } from "./testing/messages.ts";

const lease = { preVote: true, checkQuorum: true, leaseReads: true };

test("§5.2 two candidates split the vote, and randomized timeouts resolve the tie", () => {
  const nodes = new Cluster({ seed: 1, voterCount: 3, overrides: lease });
  while (nodes.leader === undefined) nodes.runRound();
  for (let round = 0; round < 20; round++) nodes.runRound();
  const { id: old, raft } = nodes.leader;
  const { term } = raft.status();
  nodes.crash(old);
  const others = [1, 2, 3].filter((id) => id !== old);
  for (const id of others) nodes.step(id, { kind: "campaign", endedTerm: term });
  for (let round = 0; round < 5; round++) nodes.runRound();
  for (const id of others) {
    const status = nodes.nodes.get(id)!.raft.status();
    expect(status).toMatchObject({ role: "candidate", term: term + 1, votesGranted: [id] });
  }
  for (let round = 0; round < 400 && nodes.leader === undefined; round++) nodes.runRound();
  expect(nodes.leader?.raft.status().term).toBeGreaterThan(term + 1);
});

describe("a campaign input on a node that has a leader", () => {
  function following(term: number, preVote: boolean): Driver {
    const node = new Driver(optionsFor(2, { ...lease, preVote }));
    node.tick(12);
    node.receive(1, append(term, [0, 0]));
    return node;
  }

  test("a node with a current leader runs a pre-vote even if an earlier leader is known to be gone", () => {
    for (const endedTerm of [0, 1, null]) {
      const node = following(2, true);
      const [request] = messages(node.step({ kind: "campaign", endedTerm }), "request-vote");
      expect(request).toMatchObject({ preVote: true, term: 3 });
      expect(node.raft.status()).toMatchObject({ role: "pre-candidate", term: 2 });
    }
  });

  test("a candidate counts its own vote during a leader lease only if that leader is known to be gone", () => {
    const bound = following(2, false);
    bound.step({ kind: "campaign", endedTerm: 1 });
    bound.receive(3, vote(3, true));
    expect(bound.raft.status()).toMatchObject({ role: "candidate", votesGranted: [3] });
    const free = following(2, false);
    free.step({ kind: "campaign", endedTerm: 2 });
    free.receive(3, vote(3, true));
    expect(free.raft.status()).toMatchObject({ role: "leader", term: 3 });
  });
});
