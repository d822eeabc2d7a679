/**
 * Samples the parameters of a run from its seed. Each seed enables a random subset of fault kinds
 * and sets their intensity. Such varied runs find more bugs than runs that all use the same mix
 * (swarm testing: Groce et al., ISSTA 2012). Most seeds then focus on one part of the system.
 */
import { bytesOf, crc32c } from "@raftarium/bytes";
import { listKnobs, type KnobValues } from "@raftarium/knobs";
import { COMMON_PROBES, PROBES_BY_AREA } from "@raftarium/sim-environment/base/probes";
import { createRng, type Rng } from "@raftarium/sim-environment/base/rng";
import {
  FAULT_KINDS,
  type FaultKind,
  type FaultPlan,
  type FaultTrigger,
  type NetworkSettings,
  type Swarm,
} from "@raftarium/sim-environment/base/swarm-settings";
import { electionTimeoutUsOf, FOCUSES, US_PER_MS, sampleFaultPlans, type Focus } from "./focus.ts";
import { FAULT_KIND_DESCRIPTORS } from "./fault-kinds.ts";

/** The faults that a coverage point can trigger. A kind that is listed twice is chosen twice as often. */
const TRIGGERED_KINDS: readonly FaultKind[] = [
  "crash",
  "crash",
  "crash",
  "crash all",
  "isolate node",
  "isolate node",
  "isolate leader",
  "leader hears late",
  "pause",
  "slow disk",
  "hung disk",
  "full disk",
  "failing disk",
  "transfer",
  "campaign",
];

/**
 * Choices for the tick interval in milliseconds, and for the heartbeat interval and the minimum
 * election timeout in ticks. Most have few heartbeats per election, because steady heartbeats reach
 * no rare state. The last is etcd's default.
 */
const TIMINGS = [
  [150, 2, 4],
  [150, 2, 5],
  [150, 3, 6],
  [200, 2, 4],
  [200, 2, 4],
  [200, 2, 5],
  [250, 1, 3],
  [250, 2, 4],
  [100, 1, 10],
] as const;

/**
 * Cap on the average operation rate of all clients together; bursts may exceed it. Many light runs
 * find bugs sooner than a few heavy ones.
 */
const OPERATIONS_PER_SECOND_MAX = 3;
/** The cap for the focuses whose rare states need a log that grows quickly. */
const LOG_HEAVY_OPERATIONS_PER_SECOND_MAX = 4.5;
/** Cap on the average crash rate, because each restart rereads and reapplies the node's log. */
const CRASHES_PER_SECOND_MAX = 0.7;

export function sampleSwarm(rng: Rng, nodeCount: number): Swarm {
  return sampleSwarmAmong(FOCUSES, rng, nodeCount);
}

export function sampleSwarmAmong(focuses: readonly Focus[], rng: Rng, nodeCount: number): Swarm {
  const base = sampleBase(rng, nodeCount);
  const { focus, apply } = rng.pick(focuses);
  const focused = { ...base, ...apply(base, rng), focus };
  const { leaseReads } = focused;
  const isAllowed = (fault: { kind: FaultKind }): boolean => !leaseReads || keepsLeases(fault);
  const swarm = {
    ...focused,
    ...sampleSnapshotTransfer(focused, rng),
    faults: focused.faults.filter(isAllowed),
    triggers: [...focused.triggers, ...sampleTriggers(focused, rng)].filter(isAllowed),
    answerBytesMax: responseBytesMaxOf(focused.valueBytesMax),
    ...sampleLimits(focused, rng),
    knobs: sampleKnobs(rng),
  };
  return withCrashRateCap(withOperationRateCap(swarm));
}

function sampleBase(rng: Rng, nodeCount: number): Swarm {
  const [tickMs, heartbeatTicks, electionTicksMin] = rng.pick(TIMINGS);
  const timing = { tickUs: tickMs * US_PER_MS, heartbeatTicks, electionTicksMin };
  const valueBytesMax = rng.pick([8, 8, 8, 8, 80, 80, 600]);
  const writesSnapshotsSlowly = rng.happens(0.3);
  const hasServiceClients = rng.happens(0.05);
  return {
    nodeCount,
    focus: "mixed",
    ...timing,
    electionTicksMax: electionTicksMin * 2,
    priorities: rng.happens(0.25),
    preVote: rng.happens(0.8),
    leaseReads: rng.happens(0.25),
    entriesPerAppendMax: rng.pick([1, 2, 16, 256]),
    bytesPerAppendMax: rng.pick([256, 4096, 1 << 20]),
    inflightAppendsMax: rng.pick([2, 16, 64]),
    uncommittedBytesMax: rng.pick([200, 2000, 1 << 22, 1 << 22]),
    network: sampleNetwork(rng),
    unreadMax: rng.pick([2, 8, 100, 10_000]),
    queuedMax: rng.pick([8, 4096]),
    // The limits are small, because a short run would never reach their production values.
    snapshotEntries: rng.pick([8, 20, 40, 100_000]),
    trailingEntries: rng.pick([0, 1, 10, 100]),
    snapshotChunkBytes: 64 * 1024,
    snapshotReadUsMax: 0,
    snapshotPieceBytes: writesSnapshotsSlowly ? 64 : 256 * 1024,
    snapshotWriteUs: writesSnapshotsSlowly ? rng.pick([2 * US_PER_MS, 40 * US_PER_MS]) : 0,
    historyRevisionsMax: rng.pick([1, 4, 10, 40]),
    maintenanceEntries: rng.pick([8, 20, 200]),
    sessionsMax: rng.pick([2, 3, 5, 1024]),
    answersPerSessionMax: rng.pick([1, 2, 256]),
    syncUsMin: rng.pick([20, 200, 2 * US_PER_MS, 10 * US_PER_MS]),
    syncJitterUs: rng.pick([0, 200, 5 * US_PER_MS, 20 * US_PER_MS]),
    segmentBytes: rng.pick([4096, 4096, 8192]),
    recoveryCheckRate: 0.003,
    // The retry delay is about half an election timeout, because faster retries would dominate the
    // run's events.
    retryUs: 300 * US_PER_MS,
    wideSteps: rng.pick([0, 0, 3, 10]),
    faults: sampleFaultPlans(timing, rng, FAULT_KINDS, {
      share: rng.pick([0.1, 0.25, 0.4]),
      every: 8,
    }),
    triggers: [],
    operators: rng.pick([1, 1, 1, 3]),
    clientCount: rng.integer(1, 5),
    keyCount: rng.integer(1, 4),
    thinkUs: rng.pick([5, 40, 200]) * US_PER_MS,
    burstOperations: rng.pick([1, 3, 10]),
    restUs: rng.pick([500, 1000, 2000]) * US_PER_MS,
    retryRate: rng.pick([0, 0.5, 1]),
    requestTimeoutUs: rng.pick([400, 1500, 5000]) * US_PER_MS,
    valueBytesMax,
    answerBytesMax: responseBytesMaxOf(valueBytesMax),
    deleteShare: rng.pick([0, 0, 0, 0.4]),
    readShare: 0,
    sessions: rng.happens(0.35),
    answersUnconfirmed: rng.pick([0, 0, 3]),
    pastReadUs: rng.pick([0, 300 * US_PER_MS]),
    storeCommandUs: rng.happens(0.05) ? 700 * US_PER_MS : 0,
    bulkWrites: 0,
    watcherCount: hasServiceClients ? rng.integer(0, 2) : 0,
    lockUserCount: hasServiceClients ? rng.pick([0, 2]) : 0,
    sleepsBetweenTicks: rng.happens(0.3),
    encodesMessages: rng.happens(0.1),
    services: {
      requestTimeoutMs: rng.pick([3000, 5000, 5000]),
      watchProgressIntervalMs: rng.pick([700, 1500, 600_000]),
      historyMsMin: rng.pick([0, 0, 0, 2000]),
    },
  };
}

/**
 * Samples the chunk size and the read latency of snapshots. Each chunk costs a round trip and a
 * read, so small chunks are used only with a small snapshot and fast reads. Otherwise a transfer
 * would not finish in time.
 */
function sampleSnapshotTransfer(swarm: Swarm, rng: Rng): Partial<Swarm> {
  if (swarm.snapshotReadUsMax > 0) return {};
  const isSmall = swarm.valueBytesMax <= 8 && swarm.bulkWrites === 0;
  if (swarm.valueBytesMax > 1000) return { snapshotChunkBytes: 256 * 1024 };
  if (isSmall && rng.happens(0.6)) return { snapshotChunkBytes: rng.pick([50, 120, 500]) };
  const readsSlowly = rng.happens(swarm.focus === "snapshots" ? 0.7 : 0.15);
  const snapshotReadUsMax = readsSlowly ? rng.pick([1, 4]) * electionTimeoutUsOf(swarm) : 0;
  return { snapshotChunkBytes: rng.pick([16, 64]) * 1024, snapshotReadUsMax };
}

/** Samples the settings that no focus depends on. */
function sampleLimits(
  { leaseReads, sessions, valueBytesMax, services }: Swarm,
  rng: Rng,
): Partial<Swarm> {
  // This is about the size of a command, and of a cached response.
  const bytes = 50 + valueBytesMax;
  const sessionBytes = {
    bytesPerSessionMax: rng.integer(32, 2 * bytes),
    bytesMax: rng.pick([2, 4, 100]) * bytes,
  };
  const unsent = {
    unsentBytesPerClientMax: rng.pick([200, 4000]),
    unsentBytesMax: rng.pick([2000, 20_000]),
  };
  return {
    // A leader lease depends on CheckQuorum.
    checkQuorum: leaseReads || rng.happens(0.85),
    inflightBytesMax: rng.happens(0.25) ? 3 * bytes : 1 << 20,
    snapshotBytes: rng.happens(0.15) ? 5 * bytes : 1 << 20,
    firstSnapshotFraction: rng.pick([1, 1, 0.6]),
    reserveBytes: rng.pick([4096, 4096, 8192]),
    sessionBytes: sessions && rng.happens(0.4) ? sessionBytes : null,
    services: { ...services, ...(rng.happens(0.3) && unsent) },
  };
}

/** Samples each knob from its own RNG, so that adding a knob changes the value of no other. */
function sampleKnobs(rng: Rng): KnobValues {
  const seed = rng.integer(1, 2 ** 48);
  const share = rng.pick([0, 0.2, 0.5, 0.9]);
  const values: Record<string, number> = {};
  for (const { name, simulatedValues } of listKnobs()) {
    const own = createRng(seed, crc32c(bytesOf(name)));
    if (own.happens(share)) values[name] = own.pick(simulatedValues);
  }
  return values;
}

/** Samples the faults that follow coverage points. Most belong to the coverage points of the run's focus. */
function sampleTriggers(swarm: Swarm, rng: Rng): readonly FaultTrigger[] {
  const { focus, syncUsMin, syncJitterUs, network } = swarm;
  const favored =
    Object.entries(PROBES_BY_AREA).find(([area]) => area === focus)?.[1] ?? COMMON_PROBES;
  const electionUs = electionTimeoutUsOf(swarm);
  const roundTripUs = 2 * (network.delayUsMin + network.jitterUs);
  return Array.from({ length: rng.pick([0, 2, 4, 8]) }, () => ({
    probe: rng.pick(rng.happens(0.75) ? favored : COMMON_PROBES),
    kind: rng.pick(TRIGGERED_KINDS),
    rate: rng.pick([0.2, 0.5, 1]),
    delayUsMax: rng.pick([1, 2 * (syncUsMin + syncJitterUs), roundTripUs]),
    durationUs: rng.pick([US_PER_MS, electionUs, 2 * electionUs]),
  }));
}

/** Lengthens the pause between bursts to keep the rate within `OPERATIONS_PER_SECOND_MAX`. */
function withOperationRateCap(swarm: Swarm): Swarm {
  const { clientCount, burstOperations, thinkUs, restUs, readShare } = swarm;
  // Reads write nothing, so they cost about half as much.
  const isLogHeavy = swarm.focus === "snapshots" || swarm.focus === "storage";
  const rateMax = isLogHeavy
    ? LOG_HEAVY_OPERATIONS_PER_SECOND_MAX
    : OPERATIONS_PER_SECOND_MAX * (1 + readShare);
  const leastCycleUs = Math.round((clientCount * burstOperations * 1000 * US_PER_MS) / rateMax);
  return { ...swarm, restUs: Math.max(restUs, leastCycleUs - burstOperations * thinkUs) };
}

/** Lengthens the intervals of crash faults to keep the rate within `CRASHES_PER_SECOND_MAX`. */
function withCrashRateCap(swarm: Swarm): Swarm {
  let perSecond = 0;
  for (const { kind, intervalUs } of swarm.faults) {
    perSecond += (crashCountOf(kind, swarm.nodeCount) * 1000 * US_PER_MS) / intervalUs;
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
  return FAULT_KIND_DESCRIPTORS[kind].crashCount?.(nodeCount) ?? 0;
}

/**
 * Applies overrides to the sampled settings, and disables sampled features that would cause false
 * violations in combination with them.
 */
export function withOverrides(swarm: Swarm, overrides: Partial<Swarm>): Swarm {
  const changed = { ...swarm, ...overrides };
  // Overriding `faults` disables the sampled triggers, so that only the listed faults are injected.
  const triggers = overrides.triggers ?? (overrides.faults === undefined ? swarm.triggers : []);
  const leaseReads =
    overrides.leaseReads ??
    (changed.leaseReads &&
      changed.checkQuorum !== false &&
      [...changed.faults, ...triggers].every(keepsLeases));
  // Client sessions deduplicate retries, so overriding `retryRate` disables sessions unless
  // `sessions` is also given.
  const sessions = overrides.sessions ?? (overrides.retryRate === undefined && changed.sessions);
  // Each snapshot chunk needs a disk read, so a transfer with small chunks and slow reads would
  // never finish in time.
  const snapshotReadUsMax =
    overrides.snapshotReadUsMax ??
    (overrides.snapshotChunkBytes === undefined ? changed.snapshotReadUsMax : 0);
  const answerBytesMax = responseBytesMaxOf(changed.valueBytesMax);
  const recovers =
    overrides.recovers ?? (overrides.faults === undefined && swarm.recovers === true);
  return {
    ...changed,
    knobs: overrides.knobs ?? knobsForStateSize(changed),
    checkQuorum: overrides.checkQuorum ?? (leaseReads || swarm.checkQuorum !== false),
    // An overridden interval decides alone when snapshots are taken.
    ...(overrides.snapshotEntries !== undefined && {
      snapshotBytes: overrides.snapshotBytes ?? 1 << 20,
    }),
    recovers,
    triggers,
    leaseReads,
    sessions,
    snapshotReadUsMax,
    answerBytesMax,
  };
}

/** Gives a large state each changed knob's last value, because the others would take too many steps. */
function knobsForStateSize({ knobs = {}, valueBytesMax, bulkWrites }: Swarm): KnobValues {
  if (valueBytesMax < 600 && bulkWrites === 0) return knobs;
  const changed = listKnobs().filter(({ name }) => name in knobs);
  return Object.fromEntries(changed.map((each) => [each.name, each.simulatedValues.at(-1)!]));
}

/** Returns an upper bound on the size of a response, which has at most two values and a header. */
function responseBytesMaxOf(valueBytesMax: number): number {
  return 128 + 2 * valueBytesMax;
}

function keepsLeases({ kind }: Pick<FaultPlan, "kind">): boolean {
  return FAULT_KIND_DESCRIPTORS[kind].breaksLeases !== true;
}

function sampleNetwork(rng: Rng): NetworkSettings {
  return {
    delayUsMin: rng.integer(50, rng.pick([500, 5 * US_PER_MS])),
    // With the largest jitter, some messages are delayed for longer than an election.
    jitterUs: rng.pick([0, 200, 2 * US_PER_MS, 15 * US_PER_MS, 80 * US_PER_MS]),
    dropRate: rng.pick([0, 0, 0, 0.02, 0.1, 0.25]),
    duplicateRate: rng.pick([0, 0, 0.02, 0.2]),
    staleRate: rng.pick([0, 0, 0.02, 0.15]),
    reorder: rng.happens(0.5),
    cutsStopFlying: rng.happens(0.5),
  };
}
