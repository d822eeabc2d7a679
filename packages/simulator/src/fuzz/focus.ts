/**
 * A focus biases a seed's settings toward the rare states of one part of the system. It replaces
 * only the settings that those states depend on, so all others stay random.
 */
import type { Probe } from "@raftarium/sim-environment/base/probes";
import type { Rng } from "@raftarium/sim-environment/base/rng";
import type {
  FaultKind,
  FaultPlan,
  FaultTrigger,
  Swarm,
} from "@raftarium/sim-environment/base/swarm-settings";

export const US_PER_MS = 1000;

type Timing = Pick<Swarm, "tickUs" | "electionTicksMin">;
type ApplyFocus = (swarm: Swarm, rng: Rng) => Partial<Swarm>;

export interface Focus {
  readonly focus: Swarm["focus"];
  readonly apply: ApplyFocus;
}

/** Returns the minimum election timeout, which is the unit of the faults' intervals and durations. */
export function electionTimeoutUsOf({ tickUs, electionTicksMin }: Timing): number {
  return tickUs * electionTicksMin;
}

interface PlanOptions {
  /** The probability that each kind is included. */
  readonly share: number;
  /** The typical interval between two faults of one kind, in election timeouts. */
  readonly every: number;
  /** Choices for the mean duration of a fault, in election timeouts. */
  readonly lasts?: readonly number[];
}

export function sampleFaultPlans(
  timing: Timing,
  rng: Rng,
  kinds: readonly FaultKind[],
  { share, every, lasts = [0.02, 0.5, 1.5, 3] }: PlanOptions,
): FaultPlan[] {
  const electionUs = electionTimeoutUsOf(timing);
  return kinds
    .filter(() => rng.happens(share))
    .map((kind) => ({
      kind,
      intervalUs: Math.round(every * electionUs * (0.4 + 1.2 * rng.fraction())),
      durationUs: Math.round(rng.pick(lasts) * electionUs),
    }));
}

/** Returns a trigger whose fault follows the coverage point at once and lasts for some election timeouts. */
function triggerOf(timing: Timing, probe: Probe, kind: FaultKind, lasts: number): FaultTrigger {
  return { probe, kind, rate: 0.7, delayUsMax: 1, durationUs: lasts * electionTimeoutUsOf(timing) };
}

/** Keeps about a quarter of the sampled faults, so that a focus also meets unrelated ones. */
function someFaults({ faults }: Swarm, rng: Rng): FaultPlan[] {
  return faults.filter(() => rng.happens(0.25));
}

/** Returns a network whose messages take a good part of an election timeout and are reordered. */
function slowNetwork(swarm: Swarm, rng: Rng): Swarm["network"] {
  const jitterUs = Math.round(electionTimeoutUsOf(swarm) * rng.pick([0.05, 0.1, 0.2]));
  return { ...swarm.network, jitterUs, dropRate: rng.pick([0, 0, 0.05]), reorder: true };
}

/** Returns the settings of a disk that is so slow that several messages arrive during one fsync. */
function slowDisk(swarm: Swarm): Partial<Swarm> {
  const syncUsMin = Math.round(electionTimeoutUsOf(swarm) / 12);
  return { syncUsMin, syncJitterUs: syncUsMin, requestTimeoutUs: 5000 * US_PER_MS };
}

/**
 * Leaders stay in office long enough to transfer leadership to a preferred node, or must transfer
 * it because their disk is full.
 */
const handovers: ApplyFocus = (swarm, rng) => ({
  priorities: true,
  entriesPerAppendMax: 256,
  faults: [
    ...sampleFaultPlans(swarm, rng, ["hung disk", "full disk"], {
      share: 1,
      every: 3,
      lasts: [3, 6],
    }),
    ...sampleFaultPlans(swarm, rng, ["slow disk", "one-way cut"], { share: 0.3, every: 5 }),
  ],
  valueBytesMax: 1000,
  segmentBytes: 4096,
});

/** Elections overlap, and votes arrive late or during a leader lease. */
const elections: ApplyFocus = (swarm, rng) => ({
  network: slowNetwork(swarm, rng),
  ...(rng.happens(0.25) && slowDisk(swarm)),
  preVote: rng.happens(0.5),
  leaseReads: rng.happens(0.4),
  clientCount: 1,
  faults: [
    ...sampleFaultPlans(swarm, rng, ["campaign"], { share: 0.9, every: 0.6 }),
    ...sampleFaultPlans(swarm, rng, ["isolate leader", "transfer", "partial cut"], {
      share: 0.5,
      every: 3,
    }),
    ...sampleFaultPlans(swarm, rng, ["crash", "crash followers"], {
      share: 0.5,
      every: 3,
      lasts: [0.02],
    }),
    ...someFaults(swarm, rng),
  ],
});

/**
 * Each leader lasts only a few round trips and sends one entry per message. Successive leaders
 * therefore leave entries partially replicated, as in Figure 8 of the paper.
 */
const replication: ApplyFocus = (swarm, rng) => ({
  network: { ...slowNetwork(swarm, rng), cutsStopFlying: rng.happens(0.8) },
  ...(rng.happens(0.35) && slowDisk(swarm)),
  inflightAppendsMax: rng.pick([1, 2, 16]),
  entriesPerAppendMax: rng.pick([1, 1, 2]),
  clientCount: rng.integer(1, 3),
  sessions: false,
  // A leader whose disk hangs is deposed with entries that it has not finished writing.
  triggers: rng.happens(0.4)
    ? [triggerOf(swarm, "a candidate wins with uncommitted entries", "hung disk", 5)]
    : [],
  faults: [
    ...sampleFaultPlans(swarm, rng, ["isolate leader"], {
      share: 1,
      every: rng.pick([0.6, 2]),
      lasts: [1.5, 2.5],
    }),
    ...sampleFaultPlans(swarm, rng, ["campaign"], { share: 0.8, every: 0.6 }),
    ...sampleFaultPlans(swarm, rng, ["transfer", "slow disk", "hung disk"], {
      share: 0.45,
      every: 2,
      lasts: [1.5, 3],
    }),
  ],
});

const MEMBER_KINDS: readonly FaultKind[] = ["add member", "remove member", "swap members"];
const IDENTITY_KINDS: readonly FaultKind[] = ["lost directory", "second founder", "copy", "move"];

const LEADER_KINDS: readonly FaultKind[] = ["isolate leader", "transfer", "crash", "campaign"];

/** Members join and leave while leaders change. Concurrent operators use stale member lists. */
const membership: ApplyFocus = (swarm, rng) => {
  const operators = rng.pick([1, 3]);
  // The leader fails between the two phases of joint consensus, so its successor must finish them.
  const probe = "a follower's joint configuration is committed";
  const triggers = rng.happens(0.5) ? [triggerOf(swarm, probe, "isolate leader", 3)] : [];
  return {
    triggers,
    ...(rng.happens(0.4) && { network: slowNetwork(swarm, rng) }),
    operators,
    clientCount: rng.integer(1, 2),
    readShare: 0.3,
    faults: [
      ...sampleFaultPlans(swarm, rng, MEMBER_KINDS, {
        share: 0.75,
        every: operators > 1 ? 2.5 : 4,
      }),
      ...sampleFaultPlans(swarm, rng, IDENTITY_KINDS, { share: 0.1, every: 5, lasts: [1.5, 3] }),
      ...sampleFaultPlans(swarm, rng, LEADER_KINDS, { share: 0.5, every: 4 }),
    ],
  };
};

/** Nodes move, lose their data directory, or compete with a copy or with another cluster's founder. */
const identities: ApplyFocus = (swarm, rng) => {
  const kind = rng.pick([...IDENTITY_KINDS, "move", "copy"] as const);
  const keepsLearners = rng.happens(0.3);
  return {
    ...(keepsLearners && { promotionDelayUs: 10 * electionTimeoutUsOf(swarm) }),
    clientCount: 1,
    recovers: rng.happens(0.2),
    // A node that catches up entry by entry passes through every earlier configuration.
    ...(rng.happens(0.5) && { entriesPerAppendMax: 1, snapshotEntries: 100_000 }),
    faults: [
      ...sampleFaultPlans(swarm, rng, [kind], { share: 1, every: 3, lasts: [1.5, 4] }),
      ...sampleFaultPlans(swarm, rng, IDENTITY_KINDS, { share: 0.2, every: 5, lasts: [1.5, 4] }),
      ...sampleFaultPlans(swarm, rng, MEMBER_KINDS, {
        share: kind === "move" ? 0.5 : 0.25,
        every: 4,
      }),
      ...sampleFaultPlans(swarm, rng, ["add member"], { share: Number(keepsLearners), every: 2 }),
      // A node that is down for long misses moves and membership changes.
      ...sampleFaultPlans(swarm, rng, ["crash"], { share: 0.5, every: 8, lasts: [4, 10] }),
      ...sampleFaultPlans(swarm, rng, LEADER_KINDS, { share: 0.6, every: kind === "copy" ? 2 : 4 }),
    ],
    editsFiles: rng.happens(0.7),
    ...(rng.happens(0.3) && { lateFounderUs: rng.integer(3, 30) * electionTimeoutUsOf(swarm) }),
  };
};

/** Leaders receive responses late and lose their leadership while reads are pending. */
const reads: ApplyFocus = (swarm, rng) => {
  const leaseReads = rng.happens(0.55);
  const kinds: FaultKind[] = ["leader hears late", "transfer", "isolate leader", "slow link"];
  return {
    ...(rng.happens(0.6) && { network: slowNetwork(swarm, rng) }),
    leaseReads,
    readShare: 0.7,
    clientCount: rng.integer(3, 6),
    burstOperations: 1,
    restUs: 0,
    requestTimeoutUs: rng.pick([400, 1500]) * US_PER_MS,
    faults: [
      ...sampleFaultPlans(swarm, rng, kinds, { share: 0.6, every: 4, lasts: [1.5, 3] }),
      ...sampleFaultPlans(swarm, rng, ["late handover"], { share: leaseReads ? 0.4 : 0, every: 5 }),
      ...sampleFaultPlans(swarm, rng, MEMBER_KINDS, { share: 0.2, every: 8 }),
      ...sampleFaultPlans(swarm, rng, ["crash"], { share: 0.3, every: 4, lasts: [0.02] }),
    ],
  };
};

/** The log is compacted every few entries, so a node that was away needs a snapshot. */
const snapshots: ApplyFocus = (swarm, rng) => {
  const kinds: FaultKind[] = ["crash", "transfer", "slow link", "slow disk", "leader hears late"];
  return {
    snapshotEntries: rng.pick([3, 5, 8]),
    trailingEntries: rng.pick([0, 0, 1]),
    valueBytesMax: 8,
    historyRevisionsMax: rng.pick([1, 4, 10]),
    maintenanceEntries: 8,
    burstOperations: rng.pick([1, 3]),
    triggers: rng.happens(0.4)
      ? [
          triggerOf(
            swarm,
            "a follower starts to receive a snapshot",
            rng.pick(["isolate node", "isolate leader", "transfer"]),
            2,
          ),
        ]
      : [],
    restUs: 0,
    faults: [
      ...sampleFaultPlans(swarm, rng, ["isolate node"], {
        share: 0.9,
        every: 4,
        lasts: [1.5, 2.5],
      }),
      ...sampleFaultPlans(swarm, rng, [...kinds, "snapshot interrupted"], { share: 0.3, every: 5 }),
      ...sampleFaultPlans(swarm, rng, ["full disk", "add member", "swap members"], {
        share: 0.2,
        every: 8,
      }),
    ],
  };
};

/** A follower that has installed a snapshot is cut off again while it is still restoring it. */
function slowRestores(swarm: Swarm): Partial<Swarm> {
  const electionUs = electionTimeoutUsOf(swarm);
  const timing = { rate: 1, delayUsMax: electionUs, durationUs: 2 * electionUs };
  return {
    network: { ...swarm.network, dropRate: 0 },
    snapshotReadUsMax: 20 * electionUs,
    triggers: [{ probe: "a follower installs a snapshot", kind: "isolate node", ...timing }],
  };
}

/** Followers fall behind on a lossy network while their disks are still busy with older snapshots. */
const overlappingSnapshots: ApplyFocus = (swarm, rng) => ({
  ...snapshots(swarm, rng),
  network: { ...swarm.network, dropRate: rng.pick([0.1, 0.25]) },
  snapshotEntries: rng.pick([2, 3]),
  trailingEntries: 0,
  inflightAppendsMax: 2,
  entriesPerAppendMax: rng.pick([1, 2]),
  clientCount: 3,
  ...(rng.happens(0.6) ? slowDisk(swarm) : slowRestores(swarm)),
  faults: [
    ...sampleFaultPlans(swarm, rng, ["slow disk", "hung disk"], {
      share: 0.7,
      every: 2,
      lasts: [1, 2],
    }),
    ...sampleFaultPlans(swarm, rng, ["isolate node"], { share: 0.6, every: 2, lasts: [1.2] }),
  ],
});

/** WAL segments fill up and are deleted quickly, and recovery is checked after many disk changes. */
const storage: ApplyFocus = (swarm, rng) => {
  const crashes: FaultKind[] = [
    "crash",
    "crash all",
    "segment interrupted",
    "snapshot interrupted",
  ];
  const others: FaultKind[] = [
    "failing disk",
    "full disk",
    "full disk",
    "bit rot",
    "isolate node",
    "isolate leader",
  ];
  const isExhaustive = rng.happens(0.04);
  return {
    ...(rng.happens(0.35) && slowDisk(swarm)),
    valueBytesMax: rng.pick([1000, 2500]),
    keyCount: rng.integer(1, 2),
    segmentBytes: 4096,
    snapshotEntries: rng.pick([2, 5, 10]),
    trailingEntries: rng.pick([0, 0, 5]),
    historyRevisionsMax: 1,
    maintenanceEntries: 8,
    snapshotPieceBytes: rng.pick([512, 256 * 1024]),
    triggers: rng.happens(0.4)
      ? [triggerOf(swarm, "a follower starts to receive a snapshot", "full disk", 3)]
      : [],
    recoveryCheckRate: isExhaustive ? 1 : 0.025,
    storeCommandUs: 0,
    faults: [
      ...sampleFaultPlans(swarm, rng, crashes, { share: 0.5, every: 5, lasts: [0.02, 0.5] }),
      ...sampleFaultPlans(swarm, rng, others, { share: 0.35, every: 6 }),
    ],
  };
};

/** Writes time out or lose their leader, and clients retry them with or without a session. */
const requests: ApplyFocus = (swarm, rng) => {
  const kinds: FaultKind[] = ["crash leader", "isolate leader", "leader hears late", "transfer"];
  return {
    sessions: rng.happens(0.65),
    retryRate: 1,
    requestTimeoutUs: rng.pick([100, 400, 5000]) * US_PER_MS,
    clientCount: rng.integer(3, 5),
    snapshotEntries: rng.pick([5, 20]),
    trailingEntries: 0,
    valueBytesMax: 8,
    faults: [
      ...sampleFaultPlans(swarm, rng, kinds, { share: 0.6, every: 5, lasts: [0.5, 3, 5] }),
      ...someFaults(swarm, rng),
    ],
    // A write takes long enough for a fault to hit it while it is in flight.
    ...(rng.happens(0.6) && { network: slowNetwork(swarm, rng) }),
  };
};

/**
 * Settings for values that are larger than a WAL segment and most AppendEntries limits. A few such
 * values fill a watch stream. The history is short and the clients are few, so that the run stays
 * fast.
 */
const LARGE_VALUES: Partial<Swarm> = {
  valueBytesMax: 40_000,
  clientCount: 1,
  restUs: 2000 * US_PER_MS,
  historyRevisionsMax: 4,
  snapshotEntries: 40,
  snapshotPieceBytes: 256 * 1024,
  uncommittedBytesMax: 1 << 22,
  storeCommandUs: 0,
};

/** Watches move between nodes, and leases expire while leaders change and disks are slow. */
const watchesAndLocks: ApplyFocus = (swarm, rng) => {
  const faults = [
    ...sampleFaultPlans(swarm, rng, ["transfer", "isolate node", "crash"], {
      share: 0.5,
      every: 5,
    }),
    ...someFaults(swarm, rng),
  ];
  if (rng.happens(0.5)) {
    const locks = {
      clientCount: 1,
      lockUserCount: rng.integer(2, 3),
      watcherCount: rng.integer(0, 1),
    };
    return { ...locks, ...(rng.happens(0.4) && slowDisk(swarm)), faults };
  }
  const watchesPerStream = rng.happens(0.05) ? 150 : rng.pick([1, 1, 5]);
  const watcherCount = watchesPerStream > 5 ? 1 : rng.integer(2, 3);
  return { watcherCount, watchesPerStream, ...(rng.happens(0.1) && LARGE_VALUES), faults };
};

/** A client uses the whole key-value API while the store is compacted, saved and restored. */
const store: ApplyFocus = (swarm, rng) => {
  const bulkWrites = rng.happens(0.1) ? 4 : 0;
  return {
    storeCommandUs: (bulkWrites > 0 ? 600 : 280) * US_PER_MS,
    bulkWrites,
    clientCount: 1,
    valueBytesMax: 8,
    uncommittedBytesMax: 1 << 22,
    snapshotEntries: rng.pick([10, 20]),
    ...(bulkWrites > 0 && { snapshotPieceBytes: 4096 }),
    pastReadUs: rng.pick([100, 300]) * US_PER_MS,
    watcherCount: rng.pick([0, 1, 2]),
    faults: sampleFaultPlans(swarm, rng, ["crash", "isolate node"], { share: 0.8, every: 5 }),
  };
};

/** Snapshots replace the longer logs of deposed leaders, and faults hit their installation. */
const conflictingLogs: ApplyFocus = (swarm, rng) => {
  const replaced = "a snapshot replaces a longer log";
  const variations: readonly (readonly FaultTrigger[])[] = [
    // The deposed leader's own entries are still being written when it rejoins.
    [triggerOf(swarm, "a leader starts a membership change", "hung disk", 3)],
    // A new term and its entries arrive during the installation.
    [triggerOf(swarm, replaced, "hung disk", 1), triggerOf(swarm, replaced, "transfer", 1)],
  ];
  const others: FaultKind[] = ["crash", "slow disk", "slow link", "transfer", "add member"];
  return {
    // Stale copies of a snapshot arrive after the follower has compacted its log again.
    network: { ...swarm.network, dropRate: rng.pick([0, 0, 0.05]), staleRate: rng.pick([0, 0.8]) },
    snapshotEntries: rng.pick([3, 5, 8]),
    trailingEntries: 0,
    uncommittedBytesMax: 1 << 22,
    valueBytesMax: 8,
    historyRevisionsMax: rng.pick([1, 4]),
    maintenanceEntries: 8,
    clientCount: rng.integer(1, 2),
    recoveryCheckRate: 0.025,
    triggers: [
      { ...triggerOf(swarm, replaced, "installation interrupted", 1), rate: rng.pick([0.5, 1]) },
      ...variations.filter(() => rng.happens(0.4)).flat(),
    ],
    faults: [
      { kind: "conflicting log", intervalUs: 6_000_000, durationUs: 1 },
      ...sampleFaultPlans(swarm, rng, others, { share: 0.2, every: 8 }),
    ],
  };
};

/** The seed's number selects this focus, which is therefore not among `FOCUSES`. */
export const CONFLICTING_LOGS: Focus = { focus: "conflicting logs", apply: conflictingLogs };

/** Each focus with its share of the seeds, in percent. */
const SHARES: readonly (readonly [Swarm["focus"], ApplyFocus, number])[] = [
  ["mixed", () => ({}), 11],
  ["elections", elections, 8],
  ["elections", handovers, 2],
  ["replication", replication, 11],
  ["membership", membership, 9],
  ["membership", identities, 6],
  ["reads", reads, 11],
  ["snapshots", snapshots, 9],
  ["snapshots", overlappingSnapshots, 4],
  ["storage", storage, 8],
  ["requests", requests, 8],
  ["watches and locks", watchesAndLocks, 8],
  ["store", store, 5],
];

/** The focuses, each repeated in proportion to its share. */
export const FOCUSES: readonly Focus[] = SHARES.flatMap(([focus, apply, share]) =>
  Array.from({ length: share }, () => ({ focus, apply })),
);
