/**
 * The parameters of one run, drawn from its seed. Each seed turns each kind of fault on or off and
 * sets its strength (swarm testing: Groce et al., ISSTA 2012): runs that differ in kind find more
 * than runs that are all equally mixed.
 */
import type { FaultKind, FaultPlan, NetworkSettings, Swarm } from "../base/swarm-settings.ts";
import { FAULT_KINDS } from "../base/swarm-settings.ts";
import type { Chance } from "../base/rng.ts";
import { RARE_COMBINATION_SHARE, UNORDERED, withRareCombinations } from "./rare-combinations.ts";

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

/** Faults that break leases: they make a clock differ from the others. */
const LEASE_BREAKERS: ReadonlySet<FaultKind> = new Set([
  "pause",
  "pause leader",
  "clock rate",
  "clock jump",
]);

/** Faults that end one process. */
const ENDS_ONE: ReadonlySet<FaultKind> = new Set([
  "crash",
  "crash leader",
  "failing disk",
  "snapshot interrupted",
  "segment interrupted",
]);

const MS = 1000;

/**
 * The most operations of all clients together, on average. Bursts may be denser; but what a few
 * seeds without pauses find in their time, many others find sooner.
 */
const OPERATIONS_PER_SECOND_MAX = 6;
/** The same for processes that end: each reads its whole log again, and applies it anew. */
const CRASHES_PER_SECOND_MAX = 2;

export function drawSwarm(chance: Chance, nodeCount: number): Swarm {
  const swarm = draw(chance, nodeCount);
  const moves = drawMoves(chance);
  const faults = swarm.faults.length === 0 ? [] : [...swarm.faults, ...moves];
  return withFewerCrashes({ ...swarm, faults, ...drawPrograms(chance) });
}

/** Programs that live on keys: they watch them, or take turns with a lock. */
function drawPrograms(chance: Chance): Pick<Swarm, "watcherCount" | "lockUserCount"> {
  const areThere = chance.happens(0.2);
  return {
    watcherCount: areThere ? chance.integer(0, 3) : 0,
    lockUserCount: areThere ? chance.pick([0, 2, 3]) : 0,
  };
}

/** Addresses change, and copies are started beside their originals. */
function drawMoves(chance: Chance): readonly FaultPlan[] {
  if (!chance.happens(0.15)) return [];
  const durationUs = chance.integer(200, 2000) * MS;
  return MOVE_KINDS.map((kind) => ({
    kind,
    intervalUs: chance.integer(1500, 5000) * MS,
    durationUs,
  }));
}

function draw(chance: Chance, nodeCount: number): Swarm {
  const calm = chance.happens(0.05);
  const tickUs = chance.pick([20, 50, 50, 50, 100, 100]) * MS;
  const electionTicksMin = Math.ceil((300 * MS) / tickUs);
  const valueBytesMax = chance.pick([8, 8, 8, 8, 8, 8, 8, 80, 80, 1000]);
  // A growing state with a snapshot every few entries would take quadratic time.
  const snapshotEntries = chance.pick([valueBytesMax > 80 ? 40 : 8, 40, 200, 100_000]);
  const historyRevisionsMax = chance.pick([1, 4, 40, 40, snapshotEntries < 200 ? 400 : 10_000]);
  // A snapshot must get through in time: a round trip for each chunk.
  const isSmall = valueBytesMax <= 8 && historyRevisionsMax <= 40;
  const clientCount = chance.integer(1, 6);
  const thinkUs = chance.pick([5, 40, 150]) * MS;
  const burstOperations = chance.pick([1, 5, 20]);
  const restUs = chance.pick([200, 1000, 2000, 4000]) * MS;
  const swarm = {
    nodeCount,
    tickUs,
    electionTicksMin,
    electionTicksMax: electionTicksMin * 2,
    priorities: chance.happens(0.2),
    heartbeatTicks: Math.max(1, Math.floor((chance.pick([50, 100, 150]) * MS) / tickUs)),
    entriesPerAppendMax: chance.pick([1, 2, 16, 256]),
    bytesPerAppendMax: chance.pick([256, 4096, 1 << 20]),
    inflightAppendsMax: chance.pick([2, 16, 64]),
    snapshotChunkBytes: chance.pick(isSmall ? [64, 700, 64 * 1024] : [16 * 1024, 64 * 1024]),
    trailingEntries: chance.pick([0, 1, 10, 100]),
    snapshotEntries,
    historyRevisionsMax,
    network: drawNetwork(chance, calm),
    syncUsMin: chance.pick([20, 200, 2 * MS, 10 * MS]),
    syncJitterUs: chance.pick([0, 200, 5 * MS, 20 * MS]),
    segmentBytes: chance.pick([4 * 1024, 8 * 1024, 16 * 1024]),
    faults: calm ? [] : drawFaults(chance),
    operators: chance.pick([1, 1, 1, 3]),
    clientCount,
    keyCount: chance.integer(1, 4),
    thinkUs,
    burstOperations,
    restUs,
    retryRate: chance.pick([0, 0.5, 1]),
    requestTimeoutUs: chance.pick([100, 400, 1500, 5000]) * MS,
    valueBytesMax,
    deleteShare: 0,
    answerBytesMax: answerBytesMaxOf(valueBytesMax),
    leaseReads: chance.happens(0.25),
    sessions: chance.happens(0.4),
    uncommittedBytesMax: chance.pick([200, 2000, 1 << 22, 1 << 22]),
    watcherCount: 0,
    lockUserCount: 0,
    // Mostly frequent enough for a short run to see it, at all stages of everything else.
    maintenanceEntries: chance.pick([8, 50, 200]),
    preVote: chance.happens(0.9),
  };
  // A snapshot in many pieces would not get through in time.
  const readsSlowly = chance.happens(0.2) && swarm.snapshotChunkBytes >= 16 * 1024;
  const snapshotReadUsMax = readsSlowly ? 500 * MS : 0;
  const faults = swarm.leaseReads ? swarm.faults.filter(keepsLeases) : swarm.faults;
  const drawn = withLongRests({ ...swarm, ...drawLimits(chance), snapshotReadUsMax, faults });
  if (calm) return drawn;
  if (chance.happens(0.2)) return withShortTerms(drawn, chance);
  if (chance.happens(RARE_COMBINATION_SHARE)) {
    const rare = withRareCombinations(drawn, chance);
    return rare.restUs === 0 ? rare : withLongRests(rare);
  }
  if (chance.happens(0.08)) return withLongRests(withLateAnswers(drawn, chance));
  return chance.happens(0.7) ? withTimesOfEtcd(drawn) : drawn;
}

/** Clients rest so long between two bursts that there are not too many operations. */
function withLongRests(swarm: Swarm): Swarm {
  const { clientCount, burstOperations, thinkUs, restUs } = swarm;
  const leastCycleUs = (clientCount * burstOperations * 1000 * MS) / OPERATIONS_PER_SECOND_MAX;
  return { ...swarm, restUs: Math.max(restUs, leastCycleUs - burstOperations * thinkUs) };
}

/** All faults that end processes come so much more rarely that there are not too many. */
function withFewerCrashes(swarm: Swarm): Swarm {
  let perSecond = 0;
  for (const { kind, intervalUs } of swarm.faults) {
    perSecond += (endedBy(kind, swarm.nodeCount) * 1000 * MS) / intervalUs;
  }
  const rarer = Math.max(1, perSecond / CRASHES_PER_SECOND_MAX);
  const faults = swarm.faults.map((plan) => {
    const factor = endedBy(plan.kind, swarm.nodeCount) === 0 ? 1 : rarer;
    return { ...plan, intervalUs: Math.round(plan.intervalUs * factor) };
  });
  return { ...swarm, faults };
}

/** How many processes such a fault ends. */
function endedBy(kind: FaultKind, nodeCount: number): number {
  if (kind === "crash all") return nodeCount;
  if (kind === "crash followers") return nodeCount - 1;
  return ENDS_ONE.has(kind) ? 1 : 0;
}

/**
 * etcd's defaults: a heartbeat every 100 ms, elections after a second. Faults and requests come
 * slower in proportion.
 */
function withTimesOfEtcd(swarm: Swarm): Swarm {
  const electionTicksMin = 10;
  const tickUs = 100 * MS;
  const slower = (electionTicksMin * tickUs) / (swarm.electionTicksMin * swarm.tickUs);
  const stretched = (durationUs: number): number => Math.round(durationUs * slower);
  return {
    ...swarm,
    tickUs,
    heartbeatTicks: 1,
    electionTicksMin,
    electionTicksMax: 2 * electionTicksMin,
    thinkUs: stretched(swarm.thinkUs),
    restUs: stretched(swarm.restUs),
    faults: swarm.faults.map(({ kind, intervalUs, durationUs }) => ({
      kind,
      intervalUs: stretched(intervalUs),
      durationUs: stretched(durationUs),
    })),
  };
}

/**
 * A former leader hears late of its successor, and of earlier answers to its own requests: they
 * must not confirm reads that came since (thesis, 6.4).
 */
function withLateAnswers(swarm: Swarm, chance: Chance): Swarm {
  const lateUs = chance.integer(400, 1000) * MS;
  return {
    ...swarm,
    network: { ...UNORDERED, delayUsMin: 500, jitterUs: 2 * MS, cutsStopFlying: false },
    faults: [
      { kind: "leader hears late", intervalUs: lateUs, durationUs: 1000 * MS },
      { kind: "transfer", intervalUs: chance.integer(200, 400) * MS, durationUs: 100 * MS },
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
 * No leader leads for longer than a few round trips, and each entry travels alone: whatever may be
 * left half replicated is, by one leader after the other (Figure 8 of the paper needs four).
 */
function withShortTerms(swarm: Swarm, chance: Chance): Swarm {
  const kinds = ["isolate leader", "campaign"] as const;
  return {
    ...swarm,
    inflightAppendsMax: 1,
    entriesPerAppendMax: 1,
    network: { ...UNORDERED, delayUsMin: 5 * MS, jitterUs: 60 * MS, cutsStopFlying: true },
    faults: kinds.map((kind) => ({
      kind,
      intervalUs: chance.integer(80, 160) * MS,
      durationUs: chance.integer(400, 600) * MS,
    })),
    clientCount: 1,
    thinkUs: 150 * MS,
    burstOperations: 1,
  };
}

/**
 * Replaces drawn settings by the given ones, and removes what would be unfair in combination with
 * them.
 */
export function withOverrides(swarm: Swarm, overrides: Partial<Swarm>): Swarm {
  const changed = { ...swarm, ...overrides };
  const leaseReads =
    overrides.leaseReads ?? (changed.leaseReads && changed.faults.every(keepsLeases));
  // With sessions a retried write counts once. To combine them with a given retry rate, give both.
  const sessions = overrides.sessions ?? (overrides.retryRate === undefined && changed.sessions);
  // A snapshot in small pieces takes a read for each: with slow ones it would never get through.
  const snapshotReadUsMax =
    overrides.snapshotReadUsMax ??
    (overrides.snapshotChunkBytes === undefined ? changed.snapshotReadUsMax : 0);
  const answerBytesMax = answerBytesMaxOf(changed.valueBytesMax);
  return { ...changed, leaseReads, sessions, snapshotReadUsMax, answerBytesMax };
}

/** It has two values at most, and little else. */
function answerBytesMaxOf(valueBytesMax: number): number {
  return 128 + 2 * valueBytesMax;
}

function keepsLeases({ kind }: FaultPlan): boolean {
  return !LEASE_BREAKERS.has(kind);
}

function drawNetwork(chance: Chance, calm: boolean): NetworkSettings {
  return {
    delayUsMin: chance.integer(50, chance.pick([500, 5 * MS])),
    // Up to where messages outlive elections.
    jitterUs: chance.pick([0, 200, 2 * MS, 10 * MS, 60 * MS]),
    dropRate: calm ? 0 : chance.pick([0, 0, 0.001, 0.02, 0.1, 0.3]),
    duplicateRate: calm ? 0 : chance.pick([0, 0, 0.01, 0.1, 0.5]),
    reorder: !calm && chance.happens(0.5),
    cutsStopFlying: chance.happens(0.5),
  };
}

/** Now and then a storm around the leaders: elections on top of elections, and late messages. */
function drawFaults(chance: Chance): readonly FaultPlan[] {
  if (!chance.happens(0.2)) {
    const usual = FAULT_KINDS.filter((kind) => !MOVE_KINDS.includes(kind));
    return usual.flatMap((kind) => drawFault(chance, kind));
  }
  return STORM_KINDS.filter(() => chance.happens(0.7)).map((kind) => ({
    kind,
    intervalUs: chance.integer(150, 800) * MS,
    durationUs: chance.integer(50, 600) * MS,
  }));
}

function drawFault(chance: Chance, kind: FaultKind): FaultPlan[] {
  if (!chance.happens(0.4)) return [];
  const intervalUs = chance.integer(200, chance.pick([600, 4000])) * MS;
  const durationUs = chance.integer(50, chance.pick([400, 1500, 3000])) * MS;
  return [{ kind, intervalUs, durationUs }];
}

/**
 * Limits that production never comes near in a short run. When they are small, old data is always
 * being dropped for new.
 */
function drawLimits(chance: Chance) {
  const isSlow = chance.happens(0.3);
  return {
    sessionsMax: chance.pick([2, 3, 5, 1024]),
    answersPerSessionMax: chance.pick([1, 2, 256]),
    answersUnconfirmed: chance.pick([0, 0, 3]),
    snapshotPieceBytes: isSlow ? 16 : 256 * 1024,
    pastReadUs: chance.pick([0, 300 * MS]),
    snapshotWriteUs: isSlow ? chance.pick([2 * MS, 20 * MS]) : 0,
    unreadMax: chance.pick([8, 100, 10_000]),
    queuedMax: chance.pick([8, 4096]),
    // Half an election or so: to look more often would be most of what happens.
    retryUs: 300 * MS,
    wideSteps: chance.pick([0, 0, 3, 10]),
  };
}
