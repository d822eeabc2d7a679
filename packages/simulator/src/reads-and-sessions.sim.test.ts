/** Tests that lease reads and sessions pass simulation when correct and are caught when broken. */
import { describe, expect, test } from "vitest";
import { NO_LINK_FAULT } from "@raftarium/faults";
import { createRng } from "@raftarium/sim-environment/base/rng";
import type { Sabotage } from "@raftarium/sim-environment/base/environment";
import type { FaultKind, FaultPlan, Swarm } from "@raftarium/sim-environment/base/swarm-settings";
import { RELIABLE_NETWORK } from "@raftarium/sim-environment/base/swarm-settings";
import type { FaultAction } from "./base/faults.ts";
import { simulate } from "./fuzz/simulation.ts";
import { sampleSwarm, withOverrides } from "./fuzz/swarm.ts";

const SECONDS = 8;
const MS = 1000;

const BUSY: Partial<Swarm> = {
  tickUs: 50 * MS,
  electionTicksMin: 6,
  electionTicksMax: 12,
  heartbeatTicks: 1,
  syncUsMin: 200,
  syncJitterUs: 200,
  recoveryCheckRate: 0,
  clientCount: 6,
  keyCount: 1,
  thinkUs: 20 * MS,
  restUs: 0,
  retryRate: 1,
  requestTimeoutUs: 100 * MS,
  valueBytesMax: 8,
};

function findViolation(
  seeds: number,
  overrides: Partial<Swarm>,
  sabotage: Sabotage = {},
  firstSeed = 1,
): string {
  for (let seed = firstSeed; seed < firstSeed + seeds; seed += 1) {
    const { violation } = simulate({ seed, nodeCount: 3, seconds: SECONDS, overrides, sabotage });
    if (violation !== null) return `${violation.invariant}: ${violation.explanation}`;
  }
  return "";
}

function faults(...kinds: readonly FaultKind[]): readonly FaultPlan[] {
  return kinds.map((kind) => ({ kind, intervalUs: 600 * MS, durationUs: 500 * MS }));
}

/**
 * A broken session layer that applies every duplicate. It parses commands itself: the bytes `0 1`
 * open a session, and a command with a sequence number has a 26-byte header.
 */
const withoutDeduplication: NonNullable<Sabotage["withSessions"]> = (machine) => ({
  apply(command, index) {
    if (command[0] !== 0) return machine.apply(command, index);
    if (command[1] === 1) return { result: { session: "opened", id: index }, changes: [] };
    return machine.apply(command.subarray(26), index);
  },
  query: (query) => machine.query(query),
  snapshot: () => machine.snapshot(),
  restore: () => machine.restore(),
  describe: (command) => machine.describe(command),
  rows: (rowsMax) => machine.rows(rowsMax),
  maintenance: () => machine.maintenance?.() ?? null,
});

function cut(nodeId: number, others: readonly number[]): FaultAction {
  const links = others.flatMap((other) => [
    { ...NO_LINK_FAULT, cut: true, source: nodeId, target: other },
    { ...NO_LINK_FAULT, cut: true, source: other, target: nodeId },
  ]);
  return { kind: "links", links };
}

describe("lease reads", () => {
  const preset = { ...BUSY, leaseReads: true, sessions: false };

  test.each([false, true])(
    "stale lease reads are detected if an isolated leader's clock stops (sleeping clock: %s)",
    (sleepsBetweenTicks) => {
      const overrides = { ...preset, sleepsBetweenTicks, faults: [], network: RELIABLE_NETWORK };
      const during = { atUs: 1500 * MS, untilUs: 4000 * MS };
      const invariants = [1, 2, 3].flatMap((nodeId) => {
        const schedule = [
          { ...during, fault: "clock jump", deed: { kind: "clock jump", nodeId, ticks: -60 } },
          { ...during, fault: "isolate node", deed: cut(nodeId, [1, 2, 3]) },
        ] as const;
        return (
          simulate({ seed: 1, nodeCount: 3, seconds: 4, overrides, schedule }).violation
            ?.invariant ?? []
        );
      });
      expect(invariants).toEqual([expect.stringMatching(/^(read quorum|leader lease)$/)]);
    },
  );

  test.each([false, true])(
    "an isolated leader serves no stale read after a pause (sleeping clock: %s)",
    (sleepsBetweenTicks) => {
      const overrides = { ...preset, sleepsBetweenTicks, faults: [], network: RELIABLE_NETWORK };
      const atUs = 1500 * MS;
      for (const nodeId of [1, 2, 3]) {
        const schedule = [
          { atUs, untilUs: 3000 * MS, fault: "pause", deed: { kind: "pause", nodeId } },
          { atUs, untilUs: 4000 * MS, fault: "isolate node", deed: cut(nodeId, [1, 2, 3]) },
        ] as const;
        const { violation } = simulate({ seed: 1, nodeCount: 3, seconds: 4, overrides, schedule });
        expect(violation).toBeNull();
      }
    },
  );

  test("lease reads cause no violation when clocks are accurate", () => {
    expect(findViolation(4, { ...preset, faults: faults("crash leader", "isolate leader") })).toBe(
      "",
    );
  });

  test("the swarm enables lease reads in runs with pauses, but not with clock faults", () => {
    const seeds = Array.from({ length: 600 }, (_, at) => at);
    const swarms = seeds.map((seed) => sampleSwarm(createRng(seed), 5));
    const leased = swarms.filter(({ leaseReads }) => leaseReads);
    const kinds = leased.flatMap((swarm) => swarm.faults.map(({ kind }) => kind));
    expect(leased.length).toBeGreaterThan(5);
    expect(kinds.filter((kind) => kind.includes("clock"))).toEqual([]);
    expect(kinds).toContainEqual(expect.stringContaining("pause"));
    const jumps = faults("clock jump");
    expect(withOverrides(leased[0]!, { faults: jumps }).leaseReads).toBe(false);
    expect(withOverrides(leased[0]!, { faults: jumps, leaseReads: true }).leaseReads).toBe(true);
  });
});

describe("session deduplication", () => {
  const leaders = faults("crash leader", "isolate leader");
  const preset = { ...BUSY, leaseReads: false, sessions: true, faults: leaders };

  test("a write retried with the same sequence number is applied once", () => {
    expect(findViolation(6, preset)).toBe("");
  });

  test("the reference model detects a write applied twice when deduplication is broken", () => {
    expect(findViolation(20, preset, { withSessions: withoutDeduplication })).toMatch(
      /^client answers: /,
    );
  });
});
