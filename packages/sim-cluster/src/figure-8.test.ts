/**
 * Reproduces Figure 8 of the paper (section 5.4.2): an entry from an earlier term is stored on a
 * majority, stays uncommitted, and is eventually overwritten. Time is frozen and every message is
 * delivered manually.
 */
import type { ClusterAction } from "@raftarium/faults";
import {
  leaderOf,
  nodeById,
  diagnoseEntry,
  type ClusterNode,
  type MessageFlight,
} from "@raftarium/observer";
import { formatDiagnosis } from "@raftarium/narration";
import { expect, test } from "vitest";
import { SessionDriver } from "./testing/session-driver.ts";

const FROZEN = { speed: 1 / 20, frozen: true };

class ManualDriver extends SessionDriver {
  #actionCount = 0;

  act(action: ClusterAction): this {
    this.#actionCount += 1;
    return this.send({ kind: "act", id: this.#actionCount, action });
  }

  node(nodeId: number): ClusterNode {
    return nodeById(this.view, nodeId)!;
  }

  waiting(source: number, target: number): MessageFlight[] {
    const all = [...this.view.messages.values()];
    return all.filter((one) => one.end === null && one.source === source && one.target === target);
  }

  /** Delivers all in-flight messages from `source` to `target`, in order. */
  deliver(source: number, target: number): this {
    for (const { id: messageId } of this.waiting(source, target)) {
      this.act({ kind: "step", step: { what: "deliver", messageId } });
    }
    return this;
  }

  dropAll(): this {
    for (const { end, id: messageId } of this.view.messages.values()) {
      if (end === null) this.act({ kind: "step", step: { what: "drop", messageId } });
    }
    return this;
  }

  /** Cuts all links and advances time until no running node recognizes a leader. */
  expireLeader(): this {
    this.act({ kind: "partition", groups: [[1], [2], [3], [4], [5]] });
    const running = () => this.view.nodes.filter(({ health }) => health === "running");
    const isOver = () => running().every(({ role }) => role === "pre-candidate");
    while (!isOver()) this.act({ kind: "step", step: { what: "next" } });
    return this.act({ kind: "heal" });
  }

  /** Makes a node campaign, and exchanges its messages only with the given voters. */
  elect(nodeId: number, voters: readonly number[]): this {
    this.act({ kind: "campaign", nodeId });
    for (let round = 0; round < 4 && this.node(nodeId).role !== "leader"; round += 1) {
      for (const voter of voters) this.deliver(nodeId, voter).deliver(voter, nodeId);
    }
    return this;
  }

  termAt(nodeId: number, index: number): number | undefined {
    return this.node(nodeId).entries.find((entry) => entry.index === index)?.term;
  }
}

test("an entry from an earlier term on a majority stays uncommitted and is overwritten (Figure 8)", () => {
  const driver = new ManualDriver()
    .begin({ seed: 5, nodeCount: 5, actions: [] }, "leader")
    .wait(10);
  driver.send({ kind: "speed", speed: FROZEN }).dropAll();
  const s1 = leaderOf(driver.view)!.nodeId;
  const [s2, s3, s4, s5] = [1, 2, 3, 4, 5].filter((nodeId) => nodeId !== s1) as [
    number,
    number,
    number,
    number,
  ];
  const { term: firstTerm, lastIndex } = driver.node(s1);
  const index = lastIndex + 1;

  // (a) S1 is the leader, and its entry reaches only S2.
  const put = { operation: "put", key: "x", value: "1", nodeId: s1, serializable: false } as const;
  const request = { ...put, once: false, requestId: "x", timeoutMs: 5000 };
  driver.act({ kind: "request", request }).deliver(s1, s2);
  driver.act({ kind: "crash", nodeId: s1 }).dropAll();
  expect([s1, s2, s3, s4, s5].map((id) => driver.termAt(id, index))).toEqual([
    firstTerm,
    firstTerm,
    undefined,
    undefined,
    undefined,
  ]);

  // (b) S5 is elected by S3 and S4, and appends a different entry at the same index.
  driver.expireLeader().elect(s5, [s3, s4]);
  expect(driver.node(s5)).toMatchObject({ role: "leader" });
  const secondTerm = driver.node(s5).term;
  driver.act({ kind: "crash", nodeId: s5 }).dropAll();
  expect(driver.termAt(s5, index)).toBe(secondTerm);

  // (c) S1 restarts, is elected, and replicates its old entry to S3. Its new entry does not reach
  // S2.
  driver.act({ kind: "restart", nodeId: s1 });
  while (driver.node(s1).role !== "leader") driver.elect(s1, [s2, s3]).dropAll();
  driver.act({ kind: "step", step: { what: "fire-timer", nodeId: s1 } });
  driver.deliver(s1, s2).deliver(s2, s1);
  for (let round = 0; round < 3; round += 1) driver.deliver(s1, s3).deliver(s3, s1);
  expect([s1, s2, s3].map((id) => driver.termAt(id, index))).toEqual([
    firstTerm,
    firstTerm,
    firstTerm,
  ]);
  expect(driver.node(s1).commitIndex).toBeLessThan(index);
  const diagnosis = diagnoseEntry(driver.view, driver.node(s1), index);
  expect(formatDiagnosis(diagnosis, 0)).toBe(
    `Index ${index}, an entry of an older term, waits for one of the leader's own term (5.4.2)`,
  );

  // (d) S5 restarts, is elected by S2 and S4, and overwrites the old entry with its own.
  driver.dropAll().act({ kind: "crash", nodeId: s1 }).act({ kind: "restart", nodeId: s5 });
  driver.expireLeader();
  while (driver.node(s5).role !== "leader") driver.elect(s5, [s2, s4]).dropAll();
  driver.act({ kind: "step", step: { what: "fire-timer", nodeId: s5 } });
  for (let round = 0; round < 4; round += 1) {
    for (const nodeId of [s2, s3, s4]) driver.deliver(s5, nodeId).deliver(nodeId, s5);
  }
  expect([s2, s3, s4, s5].map((id) => driver.termAt(id, index))).toEqual(
    [s2, s3, s4, s5].map(() => secondTerm),
  );
  expect(driver.node(s5).commitIndex).toBeGreaterThanOrEqual(index);
  expect(driver.view.violations).toEqual([]);
});
