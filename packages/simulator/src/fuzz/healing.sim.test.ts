/** Tests the conditions under which a healed majority must make progress. */
import type { Configuration } from "@raftarium/raft";
import { expect, test } from "vitest";
import { canElectLeader, type ElectionStatus } from "./healing.ts";
import { simulate } from "./simulation.ts";

const OLD = of([1, 2, 3], [4]);
const NEW = of([1, 2, 3, 4]);

function of(voters: number[], learners: number[] = [], votersOutgoing: number[] = []) {
  return { voters, votersOutgoing, learners, addresses: {} };
}

function node(
  id: number,
  lastTerm: number,
  lastIndex: number,
  configuration: Configuration,
): ElectionStatus {
  return { id, lastTerm, lastIndex, configuration };
}

test("a majority of voters can elect a leader regardless of a learner's log", () => {
  expect(canElectLeader([node(1, 3, 9, OLD), node(2, 3, 9, OLD)])).toBe(true);
  expect(canElectLeader([node(1, 3, 9, OLD), node(2, 2, 12, OLD)])).toBe(true);
  // The learner does not vote, so its log may be ahead of all others.
  expect(canElectLeader([node(1, 3, 9, OLD), node(2, 3, 8, OLD), node(4, 4, 9, OLD)])).toBe(true);
});

test("a minority or a set of learners cannot elect a leader", () => {
  expect(canElectLeader([])).toBe(false);
  expect(canElectLeader([node(1, 3, 9, OLD)])).toBe(false);
  expect(canElectLeader([node(4, 3, 9, OLD), node(5, 3, 9, OLD)])).toBe(false);
});

test("an election in a joint configuration needs a majority of both voter sets", () => {
  const joint = of([1, 4, 5], [], [1, 2, 3]);
  expect(canElectLeader([node(1, 3, 9, joint), node(4, 3, 9, joint)])).toBe(false);
  expect(canElectLeader([node(1, 3, 9, joint), node(4, 3, 9, joint), node(2, 3, 9, joint)])).toBe(
    true,
  );
});

test("a learner with the newest log that is unaware of its promotion can block an election", () => {
  // Node 1 needs three of four votes. Node 4 has a newer log, which came from a leader that did not
  // have the configuration change that promotes node 4.
  const [one, two, learner] = [node(1, 3, 10, NEW), node(2, 3, 9, OLD), node(4, 4, 10, OLD)];
  expect(canElectLeader([one, two, learner])).toBe(false);
  // Node 4 could win if it knew of its promotion. So could node 3, whose log is equally new.
  expect(canElectLeader([one, two, { ...learner, configuration: NEW }])).toBe(true);
  expect(canElectLeader([one, two, learner, node(3, 4, 10, OLD)])).toBe(true);
});

test("an overloaded cluster causes no liveness violation as long as it keeps committing", () => {
  const MS = 1000;
  // Limit throughput with one entry per append, two appends in flight and slow fsyncs.
  const overrides = {
    entriesPerAppendMax: 1,
    inflightAppendsMax: 2,
    syncUsMin: 20 * MS,
    syncJitterUs: 20 * MS,
    // No limit sheds the load, and the bound on progress is short.
    uncommittedBytesMax: 1 << 22,
    knobs: {},
    tickUs: 50 * MS,
    heartbeatTicks: 1,
    electionTicksMin: 4,
    electionTicksMax: 8,
    preVote: true,
    checkQuorum: true,
    // The clients time out and retry, which adds to the backlog.
    clientCount: 6,
    thinkUs: 5 * MS,
    restUs: 0,
    retryRate: 1,
    requestTimeoutUs: 100 * MS,
    sessions: false,
    faults: [],
  };
  const { violation, faults } = simulate({ seed: 3, nodeCount: 3, seconds: 20, overrides });
  expect(violation).toBeNull();
  expect(new Map(faults).get("clients waited for a queue")).toBeGreaterThan(0);
});
