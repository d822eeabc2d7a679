/**
 * Worlds in which things meet that chance seldom brings together: leases with transfers, restarts and
 * campaigns; restarts from snapshots with sessions that make room for others.
 */
import type { Chance } from "../base/rng.ts";
import type { FaultKind, FaultPlan, Swarm } from "../base/swarm-settings.ts";

const MS = 1000;

/** Messages overtake each other; each arrives, and once. */
export const UNORDERED = { dropRate: 0, duplicateRate: 0, reorder: true };

/** Of the worlds that have no short terms; half of it each. */
export const RARE_COMBINATION_SHARE = 0.06;

export function withRareCombinations(swarm: Swarm, chance: Chance): Swarm {
  const kind = chance.pick([withLeases, withRestarts, withLateHandovers]);
  return kind(swarm, chance);
}

/**
 * A handover comes about after its leader has given it up. Clients never rest: only what is read and
 * written in the moment after that shows whether the leader still trusts its lease.
 */
function withLateHandovers(swarm: Swarm): Swarm {
  return {
    ...swarm,
    leaseReads: true,
    sessions: false,
    pastReadUs: 0,
    network: { ...UNORDERED, delayUsMin: 500, jitterUs: 2 * MS, cutsStopFlying: false },
    syncUsMin: 20,
    syncJitterUs: 0,
    tickUs: 20 * MS,
    electionTicksMin: 20,
    electionTicksMax: 25,
    heartbeatTicks: 5,
    faults: [{ kind: "late handover", intervalUs: 2000 * MS, durationUs: MS }],
    clientCount: 4,
    keyCount: 1,
    thinkUs: 40 * MS,
    burstOperations: 1,
    restUs: 0,
    requestTimeoutUs: 50 * MS,
  };
}

/**
 * Leaders with lease reads transfer leadership and hear late of their successors, while voters
 * restart within a heartbeat and campaign out of turn, mostly without pre-votes.
 */
function withLeases(swarm: Swarm, chance: Chance): Swarm {
  return {
    ...swarm,
    leaseReads: true,
    preVote: chance.happens(0.3),
    network: { ...UNORDERED, delayUsMin: 500, jitterUs: 2 * MS, cutsStopFlying: false },
    syncUsMin: 20,
    syncJitterUs: 0,
    tickUs: 50 * MS,
    electionTicksMin: 6,
    electionTicksMax: 12,
    heartbeatTicks: 3,
    faults: [
      { kind: "leader hears late", intervalUs: 300 * MS, durationUs: 400 * MS },
      { kind: "campaign", intervalUs: 150 * MS, durationUs: 5 * MS },
      // After a transfer a leader has no lease for the rest of its term.
      ...(chance.happens(0.5)
        ? some(chance, 300, 5, "transfer", "isolate leader")
        : some(chance, 300, 5, "crash", "crash followers")),
    ],
    clientCount: 4,
    keyCount: 1,
    thinkUs: 30 * MS,
    burstOperations: 20,
    restUs: 1500 * MS,
    requestTimeoutUs: 200 * MS,
  };
}

/**
 * Nodes that restart begin from a snapshot, and there are many snapshots in which something may be
 * wrong.
 */
function withRestarts(swarm: Swarm, chance: Chance): Swarm {
  return {
    ...swarm,
    snapshotEntries: 8,
    trailingEntries: 0,
    valueBytesMax: 8,
    historyRevisionsMax: 40,
    snapshotChunkBytes: 64 * 1024,
    sessions: chance.happens(0.7),
    sessionsMax: chance.integer(2, 4),
    snapshotPieceBytes: 16,
    snapshotWriteUs: chance.pick([0, 20 * MS]),
    // Mostly the last change is a delete, and of that nothing is left once it is compacted.
    deleteShare: chance.pick([0, 0.5]),
    pastReadUs: chance.pick([0, 20 * MS]),
    faults: [
      ...some(chance, 1000, 100, "crash", "crash leader", "segment interrupted"),
      ...some(chance, 1500, 300, "add member", "swap members", "isolate leader"),
    ],
    clientCount: 6,
    keyCount: 4,
    thinkUs: 20 * MS,
    burstOperations: 10,
    restUs: 4000 * MS,
    retryRate: 1,
  };
}

/** Uses each kind in most of these runs. */
function some(
  chance: Chance,
  intervalMs: number,
  durationMs: number,
  ...kinds: readonly FaultKind[]
): FaultPlan[] {
  return kinds.flatMap((kind) => {
    if (!chance.happens(0.8)) return [];
    const intervalUs = chance.integer(intervalMs / 2, intervalMs * 2) * MS;
    return [{ kind, intervalUs, durationUs: durationMs * MS }];
  });
}
