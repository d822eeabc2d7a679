/**
 * Reproduces Figure 8 of the paper (section 5.4.2): an entry from an earlier term is stored on a
 * majority, stays uncommitted, and is eventually overwritten. Time is frozen and every message is
 * delivered manually.
 */
import type { ClusterAction } from "@raftarium/faults";
import {
  leaderOf,
  nodeById,
  whyOfEntry,
  type ClusterNode,
  type MessageFlight,
} from "@raftarium/observer";
import { whyText } from "@raftarium/words";
import { expect, test } from "vitest";
import { Person } from "../testing/person.ts";

const FROZEN = { speed: 1 / 20, frozen: true };

class Hand extends Person {
  #asked = 0;

  does(action: ClusterAction): this {
    this.#asked += 1;
    return this.says({ kind: "act", id: this.#asked, action });
  }

  node(nodeId: number): ClusterNode {
    return nodeById(this.view, nodeId)!;
  }

  waiting(source: number, target: number): MessageFlight[] {
    const all = [...this.view.messages.values()];
    return all.filter((one) => one.end === null && one.source === source && one.target === target);
  }

  /** Delivers all in-flight messages from `source` to `target`, in order. */
  delivers(source: number, target: number): this {
    for (const { id: messageId } of this.waiting(source, target)) {
      this.does({ kind: "step", step: { what: "deliver", messageId } });
    }
    return this;
  }

  dropsAll(): this {
    for (const { end, id: messageId } of this.view.messages.values()) {
      if (end === null) this.does({ kind: "step", step: { what: "drop", messageId } });
    }
    return this;
  }

  /** Cuts all links and advances time until no running node recognizes a leader. */
  forgetsLeader(): this {
    this.does({ kind: "partition", groups: [[1], [2], [3], [4], [5]] });
    const running = () => this.view.nodes.filter(({ health }) => health === "running");
    const isOver = () => running().every(({ role }) => role === "pre-candidate");
    while (!isOver()) this.does({ kind: "step", step: { what: "next" } });
    return this.does({ kind: "heal" });
  }

  /** Makes a node campaign, and exchanges its messages only with the given voters. */
  elects(nodeId: number, voters: readonly number[]): this {
    this.does({ kind: "campaign", nodeId });
    for (let round = 0; round < 4 && this.node(nodeId).role !== "leader"; round += 1) {
      for (const voter of voters) this.delivers(nodeId, voter).delivers(voter, nodeId);
    }
    return this;
  }

  termAt(nodeId: number, index: number): number | undefined {
    return this.node(nodeId).entries.find((entry) => entry.index === index)?.term;
  }
}

test("an entry from an earlier term on a majority stays uncommitted and is overwritten (Figure 8)", () => {
  const hand = new Hand().begins({ seed: 5, nodeCount: 5, actions: [] }, "leader").waits(10);
  hand.says({ kind: "speed", speed: FROZEN }).dropsAll();
  const s1 = leaderOf(hand.view)!.nodeId;
  const [s2, s3, s4, s5] = [1, 2, 3, 4, 5].filter((nodeId) => nodeId !== s1) as [
    number,
    number,
    number,
    number,
  ];
  const { term: firstTerm, lastIndex } = hand.node(s1);
  const index = lastIndex + 1;

  // (a) S1 is the leader, and its entry reaches only S2.
  const put = { operation: "put", key: "x", value: "1", nodeId: s1, serializable: false } as const;
  const request = { ...put, once: false, requestId: "x", timeoutMs: 5000 };
  hand.does({ kind: "request", request }).delivers(s1, s2);
  hand.does({ kind: "crash", nodeId: s1 }).dropsAll();
  expect([s1, s2, s3, s4, s5].map((id) => hand.termAt(id, index))).toEqual([
    firstTerm,
    firstTerm,
    undefined,
    undefined,
    undefined,
  ]);

  // (b) S5 is elected by S3 and S4, and appends a different entry at the same index.
  hand.forgetsLeader().elects(s5, [s3, s4]);
  expect(hand.node(s5)).toMatchObject({ role: "leader" });
  const secondTerm = hand.node(s5).term;
  hand.does({ kind: "crash", nodeId: s5 }).dropsAll();
  expect(hand.termAt(s5, index)).toBe(secondTerm);

  // (c) S1 restarts, is elected, and replicates its old entry to S3. Its new entry does not reach
  // S2.
  hand.does({ kind: "restart", nodeId: s1 });
  while (hand.node(s1).role !== "leader") hand.elects(s1, [s2, s3]).dropsAll();
  hand.does({ kind: "step", step: { what: "fire-timer", nodeId: s1 } });
  hand.delivers(s1, s2).delivers(s2, s1);
  for (let round = 0; round < 3; round += 1) hand.delivers(s1, s3).delivers(s3, s1);
  expect([s1, s2, s3].map((id) => hand.termAt(id, index))).toEqual([
    firstTerm,
    firstTerm,
    firstTerm,
  ]);
  expect(hand.node(s1).commitIndex).toBeLessThan(index);
  const why = whyOfEntry(hand.view, hand.node(s1), index);
  expect(whyText(why, 0)).toBe(
    `Index ${index}, an entry of an older term, waits for one of the leader's own term (5.4.2)`,
  );

  // (d) S5 restarts, is elected by S2 and S4, and overwrites the old entry with its own.
  hand.dropsAll().does({ kind: "crash", nodeId: s1 }).does({ kind: "restart", nodeId: s5 });
  hand.forgetsLeader();
  while (hand.node(s5).role !== "leader") hand.elects(s5, [s2, s4]).dropsAll();
  hand.does({ kind: "step", step: { what: "fire-timer", nodeId: s5 } });
  for (let round = 0; round < 4; round += 1) {
    for (const nodeId of [s2, s3, s4]) hand.delivers(s5, nodeId).delivers(nodeId, s5);
  }
  expect([s2, s3, s4, s5].map((id) => hand.termAt(id, index))).toEqual(
    [s2, s3, s4, s5].map(() => secondTerm),
  );
  expect(hand.node(s5).commitIndex).toBeGreaterThanOrEqual(index);
  expect(hand.view.violations).toEqual([]);
});
