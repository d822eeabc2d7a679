/**
 * Simulator presets that expose bugs quickly. Each one emphasizes the conditions that its bugs need
 * and little else.
 */
import {
  MS,
  faults,
  BUSY,
  QUICK_ELECTIONS,
  QUIET,
  LATE_NETWORK,
  SLOW_NETWORK,
  FAST_NETWORK,
} from "./preset-parts.ts";
import type { Preset } from "./preset-parts.ts";

export { BUSY, DEFAULTS } from "./preset-parts.ts";
export type { Preset } from "./preset-parts.ts";
export * from "./storage-presets.ts";

/** A preset in which leaders change frequently and leave unreplicated entries behind. */
export const ELECTIONS: Preset = {
  ...BUSY,
  requestTimeoutUs: 400 * MS,
  entriesPerAppendMax: 2,
  faults: faults(500, 700, "isolate leader", "partition", "campaign", "transfer", "crash leader"),
};

/**
 * A preset in which each leader lasts only one or two round trips and sends one entry per append,
 * as in Figure 8 of the Raft paper.
 */
export const SHORT_TERMS: Preset = {
  ...QUIET,
  entriesPerAppendMax: 1,
  inflightAppendsMax: 1,
  network: SLOW_NETWORK,
  faults: faults(30, 100, "isolate leader"),
};

/**
 * A preset in which elections follow each other so quickly that votes arrive after their election
 * has ended.
 */
export const CAMPAIGNS: Preset = {
  ...QUIET,
  network: { ...LATE_NETWORK, delayUsMin: MS, jitterUs: 12 * MS, duplicateRate: 0 },
  faults: faults(8, 20, "campaign", "isolate leader"),
};

/** Like `CAMPAIGNS`, but messages may also be duplicated. */
export const DUPLICATE_VOTES: Preset = {
  ...CAMPAIGNS,
  network: { ...LATE_NETWORK, delayUsMin: MS, jitterUs: 12 * MS },
};

/**
 * A preset in which nodes start from copies of data directories, whether or not the original node
 * is still running, and all nodes campaign often.
 */
export const COPIES: Preset = {
  ...CAMPAIGNS,
  nodeCount: 3,
  faults: [
    ...faults(60, 500, "copy"),
    ...faults(8, 20, "campaign"),
    ...faults(30, 40, "isolate leader"),
  ],
};

/**
 * A preset in which all nodes restart at once and messages are slow, so only randomized timeouts
 * can break a split vote.
 */
export const SIMULTANEOUS_RESTARTS: Preset = {
  ...QUIET,
  network: { ...SLOW_NETWORK, delayUsMin: 6 * MS, jitterUs: 0 },
  tickUs: 2 * MS,
  electionTicksMin: 30,
  electionTicksMax: 60,
  heartbeatTicks: 5,
  faults: faults(240, 400, "crash all"),
};

/** A preset in which some clocks run twice as fast as others. */
export const CLOCKS: Preset = {
  ...QUIET,
  faults: [...faults(60, 800, "clock rate"), ...faults(100, 120, "isolate leader", "crash leader")],
};

/**
 * A preset in which there is usually no leader at the moment a majority recovers, and a reachable
 * node requests votes frequently.
 */
export const CRASHED_LEADERS: Preset = {
  ...CLOCKS,
  preVote: true,
  nodeCount: 5,
  faults: faults(200, 800, "crash leader"),
};

/**
 * A preset in which a deposed leader keeps serving requests, unaware that another leader was
 * elected.
 */
export const READS: Preset = {
  ...BUSY,
  keyCount: 1,
  network: LATE_NETWORK,
  requestTimeoutUs: 400 * MS,
  faults: faults(500, 500, "isolate leader", "pause leader", "slow link", "transfer"),
};

/**
 * A preset in which responses reach the leader late. While they are in flight, the leader transfers
 * leadership but still serves reads.
 */
export const LATE_RESPONSES: Preset = {
  ...QUIET,
  clientCount: 12,
  thinkUs: 40 * MS,
  restUs: 0,
  requestTimeoutUs: 100 * MS,
  leaseReads: false,
  electionTicksMin: 40,
  electionTicksMax: 80,
  network: FAST_NETWORK,
  faults: [...faults(100, 200, "leader hears late"), ...faults(50, 100, "transfer")],
};

/**
 * A preset in which a message takes as long as an election, so responses arrive after the leader
 * has been replaced.
 */
export const LONG_ROUNDS: Preset = {
  ...LATE_RESPONSES,
  ...QUICK_ELECTIONS,
  network: { ...LATE_NETWORK, delayUsMin: 5 * MS, jitterUs: 15 * MS, duplicateRate: 0 },
  faults: faults(60, 100, "transfer", "campaign"),
};

/**
 * A preset in which leaders serve lease reads while nodes that were just cut off from them are
 * forced to campaign.
 */
export const LEASES: Preset = {
  ...QUIET,
  clientCount: 12,
  thinkUs: 20 * MS,
  restUs: 0,
  requestTimeoutUs: 100 * MS,
  leaseReads: true,
  electionTicksMin: 40,
  electionTicksMax: 80,
  network: FAST_NETWORK,
  faults: [...faults(100, 150, "isolate leader", "partial cut"), ...faults(20, 20, "campaign")],
};

/** A preset in which the highest-priority node has a hung disk but still responds to messages. */
export const PRIORITIES: Preset = {
  ...BUSY,
  ...QUICK_ELECTIONS,
  thinkUs: 20 * MS,
  priorities: true,
  network: FAST_NETWORK,
  faults: faults(600, 1500, "hung disk"),
};

/**
 * A preset in which writes often have an unknown outcome and are retried with the same sequence
 * number.
 */
export const RETRIES: Preset = {
  ...BUSY,
  keyCount: 1,
  leaseReads: false,
  sessions: true,
  retryRate: 1,
  requestTimeoutUs: 100 * MS,
  faults: faults(600, 500, "crash leader", "isolate leader"),
};

/** Like `RETRIES`, but a retry may reach a node that was restored from a snapshot. */
export const RETRIES_AFTER_SNAPSHOTS: Preset = {
  ...RETRIES,
  snapshotEntries: 8,
  trailingEntries: 0,
};

/** Like `RETRIES_AFTER_SNAPSHOTS`, but with more clients than the session limit. */
export const CROWDED_SESSIONS: Preset = {
  ...RETRIES_AFTER_SNAPSHOTS,
  sessionsMax: 4,
  faults: faults(600, 300, "crash", "crash leader"),
};

/** A preset in which responses arrive out of order and connections break. */
export const BROKEN_CONNECTIONS: Preset = {
  ...BUSY,
  network: { ...LATE_NETWORK, delayUsMin: MS },
  faults: faults(200, 100, "crash"),
};

/**
 * A preset in which voters restart so quickly that the leader's lease, based on their earlier
 * responses, is still valid. The leader learns of its successor late.
 */
export const SHORT_RESTARTS: Preset = {
  ...LEASES,
  nodeCount: 3,
  clientCount: 6,
  heartbeatTicks: 16,
  preVote: false,
  faults: [
    ...faults(250, 2, "crash followers"),
    ...faults(30, 2, "campaign"),
    ...faults(60, 150, "leader hears late"),
  ],
};

/**
 * A preset in which leaders use lease reads, transfer leadership frequently, and learn the outcome
 * of a transfer late.
 */
export const LEASES_WITH_TRANSFERS: Preset = { ...LATE_RESPONSES, leaseReads: true };

/** A preset in which a leader aborts a leadership transfer, but the transfer succeeds anyway. */
export const LATE_TRANSFERS: Preset = {
  ...LEASES_WITH_TRANSFERS,
  faults: faults(1500, 10, "late handover"),
};

/** A preset in which clients read past revisions while the history is being compacted. */
export const OLD_REVISIONS: Preset = {
  ...BUSY,
  pastReadUs: 10 * MS,
  historyRevisionsMax: 40,
  maintenanceEntries: 8,
  faults: faults(600, 200, "crash", "isolate leader"),
};

/** Like `OLD_REVISIONS`, but nodes also restart from snapshots of the compacted store. */
export const OLD_SNAPSHOTS: Preset = {
  ...OLD_REVISIONS,
  keyCount: 1,
  deleteShare: 0.5,
  snapshotEntries: 8,
  trailingEntries: 0,
  faults: faults(300, 50, "crash", "isolate leader"),
};

/**
 * A preset in which members are added and removed continually, while messages are delayed and
 * leaders are isolated.
 */
export const MEMBERS: Preset = {
  ...BUSY,
  requestTimeoutUs: 400 * MS,
  faults: faults(
    400,
    600,
    "add member",
    "remove member",
    "swap members",
    "isolate leader",
    "partition",
    "slow link",
  ),
};

/**
 * A preset in which several operators change the membership concurrently, using stale member lists.
 */
export const MEMBER_LISTS: Preset = {
  ...BUSY,
  thinkUs: 40 * MS,
  operators: 3,
  network: FAST_NETWORK,
  faults: [
    ...faults(150, 100, "add member", "remove member", "swap members"),
    ...faults(400, 300, "isolate leader", "transfer"),
  ],
};

/**
 * Several operators remove members concurrently under short-lived leaders. Starting from four
 * voters, majorities of two different three-voter configurations need not overlap (Ongaro,
 * raft-dev, 2015).
 */
export const REMOVALS: Preset = {
  ...QUIET,
  nodeCount: 4,
  operators: 3,
  network: { ...LATE_NETWORK, delayUsMin: 8 * MS, jitterUs: 8 * MS, duplicateRate: 0 },
  faults: [
    ...faults(40, 100, "isolate leader"),
    ...faults(10, 20, "remove member"),
    ...faults(60, 60, "partition"),
  ],
};

/**
 * A preset in which disks are so slow that a new leader's entries arrive before the entries they
 * replace have been written.
 */
export const OVERTAKEN_WRITES: Preset = {
  ...ELECTIONS,
  syncUsMin: 40 * MS,
  syncJitterUs: 60 * MS,
  faults: faults(300, 500, "isolate leader", "partition", "campaign", "slow disk"),
};

/** A preset in which nodes change their addresses while other nodes join. */
export const MOVES: Preset = {
  ...BUSY,
  faults: [
    ...faults(900, 800, "move"),
    ...faults(400, 200, "add member"),
    ...faults(600, 200, "swap members"),
  ],
};

/** A preset that adds clients that watch keys. All other settings are sampled from the seed. */
export const WATCHES: Preset = { watcherCount: 3 };

/**
 * A preset that adds clients that compete for a lock, each with its own lease. All other settings
 * are sampled from the seed.
 */
export const LEASE_HOLDERS: Preset = { lockUserCount: 3 };

/**
 * A preset in which clients compete for a lock, and slow fsyncs delay the revocation of their
 * leases.
 */
export const SLOW_REVOCATIONS: Preset = {
  ...BUSY,
  clientCount: 1,
  thinkUs: 200 * MS,
  lockUserCount: 5,
  syncUsMin: 80 * MS,
  syncJitterUs: 40 * MS,
  network: FAST_NETWORK,
  faults: [],
};

/** Returns the cluster size for a seed: the preset's size if it has one, and otherwise 3 or 5. */
export function nodeCountOf(seed: number, preset: Preset | null): number {
  return preset?.nodeCount ?? (seed % 2 === 0 ? 3 : 5);
}
