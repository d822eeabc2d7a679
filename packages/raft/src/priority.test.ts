/**
 * Tests of leadership priorities, which move leadership to a preferred node by transfer (thesis
 * 3.10).
 */
import { describe, expect, test } from "vitest";
import { Cluster } from "../test/cluster.ts";
import { Driver, messages, only, optionsFor, voters } from "../test/driver.ts";
import type { RaftOptions } from "./types.ts";
import { append } from "./testing/messages.ts";

/**
 * How long a leader must be stable before it transfers leadership: ten times the maximum election
 * timeout of these tests.
 */
const stableTicks = 190;

function leader(overrides: Partial<RaftOptions> = {}): Driver {
  const node = new Driver(optionsFor(1, { priority: 1, ...overrides })).lead(2, 3);
  node.acknowledge(2, 1);
  node.acknowledge(3, 1);
  return node;
}

/**
 * Runs `ticks` ticks. Before each tick, every peer acknowledges the whole log and reports its
 * priority from `priorities`.
 */
function runTicks(node: Driver, ticks: number, priorities: Record<number, number>): void {
  for (let tick = 0; tick < ticks; tick++) {
    for (const [nodeId, priority] of Object.entries(priorities)) {
      node.acknowledge(Number(nodeId), node.raft.status().lastIndex, 0, priority);
    }
    node.tick();
  }
}

describe("priority", () => {
  test("a stable leader transfers leadership to the voter with the highest priority above its own", () => {
    const node = leader();
    runTicks(node, stableTicks - 1, { 2: 2, 3: 3 });
    expect(node.sentOf("timeout-now")).toEqual([]);
    runTicks(node, 2, { 2: 2, 3: 3 });
    expect(node.raft.status().transferTargetId).toBe(3);
    expect(node.sentOf("timeout-now").length).toBeGreaterThan(0);
  });

  test("the leader does not transfer leadership to a voter with equal or lower priority", () => {
    const node = leader();
    runTicks(node, 3 * stableTicks, { 2: 1, 3: 0 });
    expect(node.sentOf("timeout-now")).toEqual([]);
  });

  test("the leader does not transfer leadership to a learner with higher priority", () => {
    const node = leader({
      initialConfiguration: { ...voters(1, 2, 3), learners: [4] },
    });
    runTicks(node, 2 * stableTicks, { 2: 0, 3: 0, 4: 9 });
    expect(node.raft.status().progress.find(({ nodeId }) => nodeId === 4)?.priority).toBe(9);
    expect(node.sentOf("timeout-now")).toEqual([]);
  });

  test("the leader does not start a transfer until the preferred voter has caught up", () => {
    const node = leader({ entriesPerAppendMax: 2 });
    node.propose("a", "b", "c", "d");
    for (let tick = 0; tick < 2 * stableTicks; tick++) {
      node.acknowledge(2, 5);
      node.acknowledge(3, 1, 0, 5);
      node.tick();
    }
    expect(node.raft.status().transferTargetId).toBeNull();
    runTicks(node, 2, { 2: 0, 3: 5 });
    expect(node.raft.status().transferTargetId).toBe(3);
  });

  test("the leader does not start a transfer to a preferred voter that makes no progress", () => {
    const node = leader();
    /** Node 3's disk hangs: it responds to heartbeats but acknowledges no new entries. */
    const refused: number[] = [];
    for (let tick = 1; tick <= 4 * stableTicks; tick++) {
      if (tick % 10 === 0 && only(node.propose("x"), "proposal-refused").length > 0) {
        refused.push(tick);
      }
      node.acknowledge(2, node.raft.status().lastIndex);
      node.acknowledge(3, 1, 0, 5);
      node.tick();
    }
    expect(refused).toEqual([]);
  });

  test("the leader transfers leadership to a preferred voter that lags slightly under load", () => {
    const node = leader();
    for (let tick = 1; tick <= stableTicks + 5; tick++) {
      const { lastIndex } = node.raft.status();
      node.propose("x");
      node.acknowledge(2, lastIndex);
      node.acknowledge(3, Math.max(1, lastIndex - 3), 0, 5);
      node.tick();
    }
    expect(node.raft.status().transferTargetId).toBe(3);
  });

  test("the leader does not start a transfer to an inactive preferred voter", () => {
    const node = leader();
    node.acknowledge(3, 1, 0, 5);
    runTicks(node, 2 * stableTicks, { 2: 0 });
    expect(node.sentOf("timeout-now")).toEqual([]);
  });

  test("a failed priority transfer is retried after twice the delay", () => {
    const node = leader({ observing: true });
    runTicks(node, stableTicks + 2, { 2: 0, 3: 5 });
    expect(node.raft.status().transferTargetId).toBe(3);
    // The target never campaigns, so the leader aborts the transfer after an election timeout.
    runTicks(node, 20, { 2: 0, 3: 5 });
    expect(node.raft.status().transferTargetId).toBeNull();
    node.sent();
    runTicks(node, 2 * stableTicks - 25, { 2: 0, 3: 5 });
    expect(node.sentOf("timeout-now")).toEqual([]);
    runTicks(node, 10, { 2: 0, 3: 5 });
    expect(node.sentOf("timeout-now").length).toBeGreaterThan(0);
  });

  test("the leader tries the second-highest priority while the highest is in backoff", () => {
    const node = leader({ priority: 0 });
    runTicks(node, 2 * stableTicks + 20, { 2: 2, 3: 5 });
    expect(node.raft.status().transferTargetId).toBe(2);
  });

  const partialLinks = [
    ["receives only from the leader", false, true],
    ["can send only to the leader", true, false],
  ] as const;
  test.each(partialLinks)(
    "transfers to a preferred node that %s block writes less and less often",
    (_description, canReceive, canSend) => {
      const quick = { electionTicksMin: 4, electionTicksMax: 6, heartbeatTicks: 1 };
      const overridesOf = (id: number) => ({ ...quick, priority: id === 4 ? 1 : 0 });
      const nodes = new Cluster({ seed: 2, voterCount: 4, overridesOf });
      nodes.crash(4);
      for (let round = 0; round < 50; round++) nodes.runRound();
      for (const other of [1, 2, 3]) {
        if (other === nodes.leader!.id) continue;
        if (!canSend) nodes.cutLink(4, other);
        if (!canReceive) nodes.cutLink(other, 4);
      }
      nodes.restart(4);
      /** The rounds in which the cluster stopped accepting writes. */
      const stops: number[] = [];
      let wasAccepting = true;
      for (let round = 0; round < 400; round++) {
        nodes.runRound();
        const before = nodes.acceptedCount;
        nodes.propose("x");
        if (wasAccepting && nodes.acceptedCount === before) stops.push(round);
        wasAccepting = nodes.acceptedCount > before;
      }
      const [first, second, third, ...more] = stops;
      expect(more).toEqual([]);
      expect(third! - second!).toBeGreaterThan(1.9 * (second! - first!));
    },
  );

  test("an AppendEntries response carries the follower's priority", () => {
    const node = new Driver(optionsFor(2, { priority: 7 }));
    const effects = node.receive(1, append(1, [0, 0]));
    expect(messages(effects, "append-entries-response")).toMatchObject([{ priority: 7 }]);
  });

  test("leadership returns to the preferred node after its restart and stays there", () => {
    const nodes = new Cluster({
      seed: 7,
      voterCount: 3,
      overridesOf: (id) => ({ priority: id === 2 ? 1 : 0 }),
    });
    const rounds = (count: number): void => {
      for (let i = 0; i < count; i++) nodes.runRound();
    };
    rounds(300);
    expect(nodes.leader?.id).toBe(2);
    const { term } = nodes.leader!.raft.status();
    rounds(600);
    expect(nodes.leader?.raft.status()).toMatchObject({ id: 2, term });
    nodes.crash(2);
    rounds(100);
    expect([1, 3]).toContain(nodes.leader?.id);
    nodes.restart(2);
    rounds(300);
    expect(nodes.leader?.id).toBe(2);
  });
});
