/** Presets for combinations that random sampling rarely produces. */
import type { Chance } from "../base/rng.ts";
import type { FaultKind, FaultPlan, Swarm } from "../base/swarm-settings.ts";

const MS = 1000;

/** Network settings that reorder messages without dropping or duplicating them. */
export const UNORDERED = { dropRate: 0, duplicateRate: 0, reorder: true };

/** Fraction of the runs without short terms that use one of the rare combinations. */
export const RARE_COMBINATION_SHARE = 0.06;

/** Applies a random preset for a combination of faults that sampling rarely produces. */ export function withRareCombinations(
  swarm: Swarm,
  rng: Chance,
): Swarm {
  const kind = rng.pick([withLeases, withRestarts, withLateHandovers]);
  return kind(swarm, rng);
}

/**
 * Preset in which a leadership transfer completes after the leader has aborted it. Clients never
 * pause, because only requests right after the transfer reveal whether the old leader still trusts
 * its lease.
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
 * Preset in which leaders serve lease reads, transfer leadership and learn of their successors
 * late. Voters restart within a heartbeat and campaign early, mostly without pre-vote.
 */
function withLeases(swarm: Swarm, rng: Chance): Swarm {
  return {
    ...swarm,
    leaseReads: true,
    preVote: rng.happens(0.3),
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
      // After a transfer, a leader has no lease for the rest of its term.
      ...(rng.happens(0.5)
        ? samplePlans(rng, 300, 5, "transfer", "isolate leader")
        : samplePlans(rng, 300, 5, "crash", "crash followers")),
    ],
    clientCount: 4,
    keyCount: 1,
    thinkUs: 30 * MS,
    burstOperations: 20,
    restUs: 1500 * MS,
    requestTimeoutUs: 200 * MS,
  };
}

/** Preset with frequent snapshots, restarts from them, and session evictions. */
function withRestarts(swarm: Swarm, rng: Chance): Swarm {
  return {
    ...swarm,
    snapshotEntries: 8,
    trailingEntries: 0,
    valueBytesMax: 8,
    historyRevisionsMax: 40,
    snapshotChunkBytes: 64 * 1024,
    sessions: rng.happens(0.7),
    sessionsMax: rng.integer(2, 4),
    snapshotPieceBytes: 16,
    snapshotWriteUs: rng.pick([0, 20 * MS]),
    // With many deletes, the last change is often a tombstone, which compaction removes entirely.
    deleteShare: rng.pick([0, 0.5]),
    pastReadUs: rng.pick([0, 20 * MS]),
    faults: [
      ...samplePlans(rng, 1000, 100, "crash", "crash leader", "segment interrupted"),
      ...samplePlans(rng, 1500, 300, "add member", "swap members", "isolate leader"),
    ],
    clientCount: 6,
    keyCount: 4,
    thinkUs: 20 * MS,
    burstOperations: 10,
    restUs: 4000 * MS,
    retryRate: 1,
  };
}

/** Samples a fault plan for each kind, including each with a probability of 0.8. */
function samplePlans(
  rng: Chance,
  intervalMs: number,
  durationMs: number,
  ...kinds: readonly FaultKind[]
): FaultPlan[] {
  return kinds.flatMap((kind) => {
    if (!rng.happens(0.8)) return [];
    const intervalUs = rng.integer(intervalMs / 2, intervalMs * 2) * MS;
    return [{ kind, intervalUs, durationUs: durationMs * MS }];
  });
}
