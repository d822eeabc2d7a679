/**
 * Samples the parameters of a run from its seed. Each seed enables a random subset of fault kinds
 * and sets their intensity. Such varied runs find more bugs than runs that all use the same mix
 * (swarm testing: Groce et al., ISSTA 2012).
 */
import type { FaultKind, FaultPlan, NetworkSettings, Swarm } from "../base/swarm-settings.ts";
import { FAULT_KINDS } from "../base/swarm-settings.ts";
import type { Rng } from "../base/rng.ts";

const STORM_KINDS: readonly FaultKind[] = [
  "crash leader",
  "isolate leader",
  "pause leader",
  "one-way cut",
  "slow link",
  "leader hears late",
  "transfer",
  "campaign",
];

const MOVE_KINDS: readonly FaultKind[] = ["copy", "move"];

/** Faults that make lease reads unsafe, because they skew one node's clock. */
const LEASE_BREAKERS: ReadonlySet<FaultKind> = new Set([
  "pause",
  "pause leader",
  "clock rate",
  "clock jump",
]);

/** Faults that crash exactly one process. */
const SINGLE_CRASH_KINDS: ReadonlySet<FaultKind> = new Set([
  "crash",
  "crash leader",
  "failing disk",
  "snapshot interrupted",
  "segment interrupted",
]);

const MS = 1000;

/**
 * Cap on the average operation rate of all clients together; bursts may exceed it. Many light runs
 * find bugs sooner than a few heavy ones.
 */
const OPERATIONS_PER_SECOND_MAX = 6;
/** Cap on the average crash rate, because each restart rereads and reapplies the node's log. */
const CRASHES_PER_SECOND_MAX = 2;

export function sampleSwarm(rng: Rng, nodeCount: number): Swarm {
  const swarm = sampleBase(rng, nodeCount);
  const moves = sampleMoves(rng);
  const faults = swarm.faults.length === 0 ? [] : [...swarm.faults, ...moves];
  const sampled = withCrashRateCap({ ...swarm, faults, ...sampleServiceClients(rng) });
  if (sampled.watcherCount === 0) return sampled;
  const watchesPerStream = rng.pick([1, 1, 1, 1, 1, 5, 5, 150]);
  const withWatches = { ...sampled, watchesPerStream };
  return rng.happens(0.1) ? withLargeValues(withWatches) : withWatches;
}

/**
 * Preset with values that exceed a WAL segment and most AppendEntries limits, and of which a few
 * fill a watch stream. The history is short and the clients are few, so that the run stays fast.
 */
function withLargeValues(swarm: Swarm): Swarm {
  const valueBytesMax = 40_000;
  return {
    ...swarm,
    valueBytesMax,
    answerBytesMax: responseBytesMaxOf(valueBytesMax),
    clientCount: 1,
    historyRevisionsMax: 4,
    snapshotEntries: 40,
    snapshotChunkBytes: 256 * 1024,
    snapshotPieceBytes: 256 * 1024,
    uncommittedBytesMax: 1 << 22,
  };
}

/** Samples the number of watch clients and lock clients. */
function sampleServiceClients(rng: Rng): Pick<Swarm, "watcherCount" | "lockUserCount"> {
  const areEnabled = rng.happens(0.2);
  return {
    watcherCount: areEnabled ? rng.integer(0, 3) : 0,
    lockUserCount: areEnabled ? rng.pick([0, 2, 3]) : 0,
  };
}

/** Samples plans for faults that change node addresses or start copies of nodes. */
function sampleMoves(rng: Rng): readonly FaultPlan[] {
  if (!rng.happens(0.15)) return [];
  const durationUs = rng.integer(200, 2000) * MS;
  return MOVE_KINDS.map((kind) => ({
    kind,
    intervalUs: rng.integer(1500, 5000) * MS,
    durationUs,
  }));
}

function sampleBase(rng: Rng, nodeCount: number): Swarm {
  const isFaultFree = rng.happens(0.05);
  const tickUs = rng.pick([20, 50, 50, 50, 100, 100]) * MS;
  const electionTicksMin = Math.ceil((300 * MS) / tickUs);
  const valueBytesMax = rng.pick([8, 8, 8, 8, 8, 8, 8, 80, 80, 1000]);
  // Snapshotting a growing state every few entries would take quadratic time.
  const snapshotEntries = rng.pick([valueBytesMax > 80 ? 40 : 8, 40, 200, 100_000]);
  const historyRevisionsMax = rng.pick([1, 4, 40, 40, snapshotEntries < 200 ? 400 : 10_000]);
  // Each chunk costs a round trip, so only small snapshots may use small chunks.
  const isSmall = valueBytesMax <= 8 && historyRevisionsMax <= 40;
  const clientCount = rng.integer(1, 6);
  const thinkUs = rng.pick([5, 40, 150]) * MS;
  const burstOperations = rng.pick([1, 5, 20]);
  const restUs = rng.pick([200, 1000, 2000, 4000]) * MS;
  const swarm = {
    nodeCount,
    tickUs,
    electionTicksMin,
    electionTicksMax: electionTicksMin * 2,
    priorities: rng.happens(0.2),
    heartbeatTicks: Math.max(1, Math.floor((rng.pick([50, 100, 150]) * MS) / tickUs)),
    entriesPerAppendMax: rng.pick([1, 2, 16, 256]),
    bytesPerAppendMax: rng.pick([256, 4096, 1 << 20]),
    inflightAppendsMax: rng.pick([2, 16, 64]),
    snapshotChunkBytes: rng.pick(isSmall ? [64, 700, 64 * 1024] : [16 * 1024, 64 * 1024]),
    trailingEntries: rng.pick([0, 1, 10, 100]),
    snapshotEntries,
    historyRevisionsMax,
    network: sampleNetwork(rng, isFaultFree),
    syncUsMin: rng.pick([20, 200, 2 * MS, 10 * MS]),
    syncJitterUs: rng.pick([0, 200, 5 * MS, 20 * MS]),
    segmentBytes: rng.pick([4 * 1024, 8 * 1024, 16 * 1024]),
    faults: isFaultFree ? [] : sampleFaults(rng),
    operators: rng.pick([1, 1, 1, 3]),
    clientCount,
    keyCount: rng.integer(1, 4),
    thinkUs,
    burstOperations,
    restUs,
    retryRate: rng.pick([0, 0.5, 1]),
    requestTimeoutUs: rng.pick([100, 400, 1500, 5000]) * MS,
    valueBytesMax,
    deleteShare: 0,
    answerBytesMax: responseBytesMaxOf(valueBytesMax),
    leaseReads: rng.happens(0.25),
    sessions: rng.happens(0.4),
    uncommittedBytesMax: rng.pick([200, 2000, 1 << 22, 1 << 22]),
    watcherCount: 0,
    lockUserCount: 0,
    // These compaction check intervals are short, so that compaction overlaps with other events
    // even in a short run.
    maintenanceEntries: rng.pick([8, 50, 200]),
    preVote: rng.happens(0.9),
  };
  // Simulate slow snapshot reads only if snapshot chunks are large. With many small chunks, a
  // snapshot transfer would take longer than the liveness check allows.
  const readsSlowly = rng.happens(0.2) && swarm.snapshotChunkBytes >= 16 * 1024;
  const snapshotReadUsMax = readsSlowly ? 500 * MS : 0;
  const faults = swarm.leaseReads ? swarm.faults.filter(keepsLeases) : swarm.faults;
  const sampled = withOperationRateCap({
    ...swarm,
    ...sampleLimits(rng),
    snapshotReadUsMax,
    faults,
  });
  if (isFaultFree) return sampled;
  if (rng.happens(0.2)) return withShortTerms(sampled, rng);
  if (rng.happens(RARE_COMBINATION_SHARE)) {
    const rare = withRareCombinations(sampled, rng);
    return rare.restUs === 0 ? rare : withOperationRateCap(rare);
  }
  if (rng.happens(0.08)) return withOperationRateCap(withLateResponses(sampled, rng));
  return rng.happens(0.7) ? withEtcdTiming(sampled) : sampled;
}

/** Lengthens the pause between bursts to keep the rate within `OPERATIONS_PER_SECOND_MAX`. */
function withOperationRateCap(swarm: Swarm): Swarm {
  const { clientCount, burstOperations, thinkUs, restUs } = swarm;
  const leastCycleUs = (clientCount * burstOperations * 1000 * MS) / OPERATIONS_PER_SECOND_MAX;
  return { ...swarm, restUs: Math.max(restUs, leastCycleUs - burstOperations * thinkUs) };
}

/** Lengthens the intervals of crash faults to keep the rate within `CRASHES_PER_SECOND_MAX`. */
function withCrashRateCap(swarm: Swarm): Swarm {
  let perSecond = 0;
  for (const { kind, intervalUs } of swarm.faults) {
    perSecond += (crashCountOf(kind, swarm.nodeCount) * 1000 * MS) / intervalUs;
  }
  const rarer = Math.max(1, perSecond / CRASHES_PER_SECOND_MAX);
  const faults = swarm.faults.map((plan) => {
    const factor = crashCountOf(plan.kind, swarm.nodeCount) === 0 ? 1 : rarer;
    return { ...plan, intervalUs: Math.round(plan.intervalUs * factor) };
  });
  return { ...swarm, faults };
}

/** Returns the number of processes that one fault of this kind crashes. */
function crashCountOf(kind: FaultKind, nodeCount: number): number {
  if (kind === "crash all") return nodeCount;
  if (kind === "crash followers") return nodeCount - 1;
  return SINGLE_CRASH_KINDS.has(kind) ? 1 : 0;
}

/**
 * Applies etcd's default timing: 100 ms heartbeats and an election timeout of 1 to 2 s. Faults and
 * requests slow down in proportion.
 */
function withEtcdTiming(swarm: Swarm): Swarm {
  const electionTicksMin = 10;
  const tickUs = 100 * MS;
  const slower = (electionTicksMin * tickUs) / (swarm.electionTicksMin * swarm.tickUs);
  const scaled = (durationUs: number): number => Math.round(durationUs * slower);
  return {
    ...swarm,
    tickUs,
    heartbeatTicks: 1,
    electionTicksMin,
    electionTicksMax: 2 * electionTicksMin,
    thinkUs: scaled(swarm.thinkUs),
    restUs: scaled(swarm.restUs),
    faults: swarm.faults.map(({ kind, intervalUs, durationUs }) => ({
      kind,
      intervalUs: scaled(intervalUs),
      durationUs: scaled(durationUs),
    })),
  };
}

/**
 * Preset in which a deposed leader learns of its successor late and receives stale responses. Those
 * responses must not confirm newer reads (thesis, section 6.4).
 */
function withLateResponses(swarm: Swarm, rng: Rng): Swarm {
  const lateUs = rng.integer(400, 1000) * MS;
  return {
    ...swarm,
    network: { ...UNORDERED, delayUsMin: 500, jitterUs: 2 * MS, cutsStopFlying: false },
    faults: [
      { kind: "leader hears late", intervalUs: lateUs, durationUs: 1000 * MS },
      { kind: "transfer", intervalUs: rng.integer(200, 400) * MS, durationUs: 100 * MS },
    ],
    clientCount: 4,
    keyCount: 1,
    thinkUs: 150 * MS,
    burstOperations: 20,
    restUs: 200 * MS,
    requestTimeoutUs: 400 * MS,
  };
}

/**
 * Preset in which each leader lasts only a few round trips and sends one entry per message.
 * Successive leaders therefore leave entries partially replicated, as in Figure 8 of the paper.
 * That scenario needs four leaders in a row.
 */
function withShortTerms(swarm: Swarm, rng: Rng): Swarm {
  const kinds = ["isolate leader", "campaign"] as const;
  return {
    ...swarm,
    inflightAppendsMax: 1,
    entriesPerAppendMax: 1,
    network: { ...UNORDERED, delayUsMin: 5 * MS, jitterUs: 60 * MS, cutsStopFlying: true },
    faults: kinds.map((kind) => ({
      kind,
      intervalUs: rng.integer(80, 160) * MS,
      durationUs: rng.integer(400, 600) * MS,
    })),
    clientCount: 1,
    thinkUs: 150 * MS,
    burstOperations: 1,
  };
}

/**
 * Applies overrides to the sampled settings, and disables sampled features that would cause false
 * violations in combination with them.
 */
export function withOverrides(swarm: Swarm, overrides: Partial<Swarm>): Swarm {
  const changed = { ...swarm, ...overrides };
  const leaseReads =
    overrides.leaseReads ?? (changed.leaseReads && changed.faults.every(keepsLeases));
  // Client sessions deduplicate retries, so overriding `retryRate` disables sessions unless
  // `sessions` is also given.
  const sessions = overrides.sessions ?? (overrides.retryRate === undefined && changed.sessions);
  // Each snapshot chunk needs a disk read, so a transfer with small chunks and slow reads would
  // never finish in time.
  const snapshotReadUsMax =
    overrides.snapshotReadUsMax ??
    (overrides.snapshotChunkBytes === undefined ? changed.snapshotReadUsMax : 0);
  const answerBytesMax = responseBytesMaxOf(changed.valueBytesMax);
  return { ...changed, leaseReads, sessions, snapshotReadUsMax, answerBytesMax };
}

/** Returns an upper bound on the size of a response, which has at most two values and a header. */
function responseBytesMaxOf(valueBytesMax: number): number {
  return 128 + 2 * valueBytesMax;
}

function keepsLeases({ kind }: FaultPlan): boolean {
  return !LEASE_BREAKERS.has(kind);
}

function sampleNetwork(rng: Rng, isFaultFree: boolean): NetworkSettings {
  return {
    delayUsMin: rng.integer(50, rng.pick([500, 5 * MS])),
    // With the largest jitter, some messages are delayed for longer than an election.
    jitterUs: rng.pick([0, 200, 2 * MS, 10 * MS, 60 * MS]),
    dropRate: isFaultFree ? 0 : rng.pick([0, 0, 0.001, 0.02, 0.1, 0.3]),
    duplicateRate: isFaultFree ? 0 : rng.pick([0, 0, 0.01, 0.1, 0.5]),
    reorder: !isFaultFree && rng.happens(0.5),
    cutsStopFlying: rng.happens(0.5),
  };
}

/**
 * Samples the fault plans. One run in five has frequent leader faults, which cause overlapping
 * elections and late messages.
 */
function sampleFaults(rng: Rng): readonly FaultPlan[] {
  if (!rng.happens(0.2)) {
    const kinds = FAULT_KINDS.filter((kind) => !MOVE_KINDS.includes(kind));
    return kinds.flatMap((kind) => sampleFault(rng, kind));
  }
  return STORM_KINDS.filter(() => rng.happens(0.7)).map((kind) => ({
    kind,
    intervalUs: rng.integer(150, 800) * MS,
    durationUs: rng.integer(50, 600) * MS,
  }));
}

function sampleFault(rng: Rng, kind: FaultKind): FaultPlan[] {
  if (!rng.happens(0.4)) return [];
  const intervalUs = rng.integer(200, rng.pick([600, 4000])) * MS;
  const durationUs = rng.integer(50, rng.pick([400, 1500, 3000])) * MS;
  return [{ kind, intervalUs, durationUs }];
}

/**
 * Samples small values for limits whose production values a short run would never reach. Small
 * limits force constant eviction.
 */
function sampleLimits(rng: Rng) {
  const isSlow = rng.happens(0.3);
  return {
    sessionsMax: rng.pick([2, 3, 5, 1024]),
    answersPerSessionMax: rng.pick([1, 2, 256]),
    answersUnconfirmed: rng.pick([0, 0, 3]),
    snapshotPieceBytes: isSlow ? 16 : 256 * 1024,
    pastReadUs: rng.pick([0, 300 * MS]),
    snapshotWriteUs: isSlow ? rng.pick([2 * MS, 20 * MS]) : 0,
    unreadMax: rng.pick([8, 100, 10_000]),
    queuedMax: rng.pick([8, 4096]),
    // The retry delay is about half an election timeout, because faster retries would dominate the
    // run's events.
    retryUs: 300 * MS,
    wideSteps: rng.pick([0, 0, 3, 10]),
  };
}

/** Network settings that reorder messages without dropping or duplicating them. */
const UNORDERED = { dropRate: 0, duplicateRate: 0, reorder: true };

/**
 * Fraction of runs that use a preset for a rare combination of faults, among those that do not use
 * the short-terms preset.
 */
const RARE_COMBINATION_SHARE = 0.06;

/** Applies a random preset for a combination of faults that sampling rarely produces. */
function withRareCombinations(swarm: Swarm, rng: Rng): Swarm {
  const kind = rng.pick([withLeases, withRestarts, withLateHandovers]);
  return kind(swarm, rng);
}

/**
 * Preset in which a leadership transfer completes after the leader has aborted it. Clients send
 * requests without pauses, because only a request right after the transfer can reveal that the old
 * leader still trusts its lease.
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
 * Preset in which leaders serve lease reads, transfer leadership, and are slow to learn that they
 * were replaced. Voters restart within one heartbeat interval and campaign early. Most runs disable
 * pre-vote.
 */
function withLeases(swarm: Swarm, rng: Rng): Swarm {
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
      // Once a leader has started a leadership transfer, it has no lease for the rest of its term.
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
function withRestarts(swarm: Swarm, rng: Rng): Swarm {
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
    // With many deletes, a key's last change is often a tombstone, which compaction removes
    // entirely.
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

/** Samples fault plans for the given kinds. Each kind is included with a probability of 0.8. */
function samplePlans(
  rng: Rng,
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
