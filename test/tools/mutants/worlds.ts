/** Worlds in which bugs show soon: each has much of what its bugs need, and little else. */
import { MS, faults, BUSY, QUICK_ELECTIONS, QUIET, LATE, SLOW, QUICK } from "./world-parts.ts";
import type { World } from "./world-parts.ts";

export { BUSY, ORDINARY } from "./world-parts.ts";
export type { World } from "./world-parts.ts";
export * from "./disk-worlds.ts";

/** Leaders come and go, and leave behind what nobody else has. */
export const ELECTIONS: World = {
  ...BUSY,
  requestTimeoutUs: 400 * MS,
  entriesPerAppendMax: 2,
  faults: faults(500, 700, "isolate leader", "partition", "campaign", "transfer", "crash leader"),
};

/** No leader leads for more than a round trip or two, and each entry travels alone: Figure 8. */
export const SHORT_TERMS: World = {
  ...QUIET,
  entriesPerAppendMax: 1,
  inflightAppendsMax: 1,
  network: SLOW,
  faults: faults(30, 100, "isolate leader"),
};

/** Election upon election, so that votes outlive what they were given for. */
export const CAMPAIGNS: World = {
  ...QUIET,
  network: { ...LATE, delayUsMin: MS, jitterUs: 12 * MS, duplicateRate: 0 },
  faults: faults(8, 20, "campaign", "isolate leader"),
};

/** The same, and every message may come twice. */
export const DOUBLES: World = {
  ...CAMPAIGNS,
  network: { ...LATE, delayUsMin: MS, jitterUs: 12 * MS },
};

/** Copies of data directories are started while their originals run, and while they don't; all want to lead. */
export const COPIES: World = {
  ...CAMPAIGNS,
  nodeCount: 3,
  faults: [
    ...faults(60, 500, "copy"),
    ...faults(8, 20, "campaign"),
    ...faults(30, 40, "isolate leader"),
  ],
};

/** All begin again at once, and hear of each other late: only chance can part them. */
export const TOGETHER: World = {
  ...QUIET,
  network: { ...SLOW, delayUsMin: 6 * MS, jitterUs: 0 },
  tickUs: 2 * MS,
  electionTicksMin: 30,
  electionTicksMax: 60,
  heartbeatTicks: 5,
  faults: faults(240, 400, "crash all"),
};

/** The clocks of some run twice as fast as those of others. */
export const CLOCKS: World = {
  ...QUIET,
  faults: [...faults(60, 800, "clock rate"), ...faults(100, 120, "isolate leader", "crash leader")],
};

/** Mostly nobody leads when a majority is healed, and somebody whom it hears asks for votes often. */
export const GONE_LEADERS: World = {
  ...CLOCKS,
  preVote: true,
  nodeCount: 5,
  faults: faults(200, 800, "crash leader"),
};

/** Who led goes on answering, not knowing that others have gone on. */
export const READS: World = {
  ...BUSY,
  keyCount: 1,
  network: LATE,
  requestTimeoutUs: 400 * MS,
  faults: faults(500, 500, "isolate leader", "pause leader", "slow link", "transfer"),
};

/** The leader hears late what others answer, and meanwhile hands on its office: it still reads. */
export const LATE_ANSWERS: World = {
  ...QUIET,
  clientCount: 12,
  thinkUs: 40 * MS,
  restUs: 0,
  requestTimeoutUs: 100 * MS,
  leaseReads: false,
  electionTicksMin: 40,
  electionTicksMax: 80,
  network: QUICK,
  faults: [...faults(100, 200, "leader hears late"), ...faults(50, 100, "transfer")],
};

/** All messages are as late as elections take, so answers outlive the leader that was asked. */
export const LONG_ROUNDS: World = {
  ...LATE_ANSWERS,
  ...QUICK_ELECTIONS,
  network: { ...LATE, delayUsMin: 5 * MS, jitterUs: 15 * MS, duplicateRate: 0 },
  faults: faults(60, 100, "transfer", "campaign"),
};

/** Leaders read by their lease, while nodes that a leader has just lost campaign out of turn. */
export const LEASES: World = {
  ...QUIET,
  clientCount: 12,
  thinkUs: 20 * MS,
  restUs: 0,
  requestTimeoutUs: 100 * MS,
  leaseReads: true,
  electionTicksMin: 40,
  electionTicksMax: 80,
  network: QUICK,
  faults: [...faults(100, 150, "isolate leader", "partial cut"), ...faults(20, 20, "campaign")],
};

/** Who should lead has a disk that hangs, and answers all the same. */
export const PREFERENCES: World = {
  ...BUSY,
  ...QUICK_ELECTIONS,
  thinkUs: 20 * MS,
  priorities: true,
  network: QUICK,
  faults: faults(600, 1500, "hung disk"),
};

/** Nobody knows what became of a write, and sends it again under its number. */
export const RETRIES: World = {
  ...BUSY,
  keyCount: 1,
  leaseReads: false,
  sessions: true,
  retryRate: 1,
  requestTimeoutUs: 100 * MS,
  faults: faults(600, 500, "crash leader", "isolate leader"),
};

/** The same, and what is sent again may meet a node that began from a snapshot. */
export const RETRIES_AFTER_SNAPSHOTS: World = {
  ...RETRIES,
  snapshotEntries: 8,
  trailingEntries: 0,
};

/** The same, and there are more clients than sessions may be open. */
export const CROWDED_SESSIONS: World = {
  ...RETRIES_AFTER_SNAPSHOTS,
  sessionsMax: 4,
  faults: faults(600, 300, "crash", "crash leader"),
};

/** Answers come out of order, and connections break. */
export const BROKEN_CONNECTIONS: World = {
  ...BUSY,
  network: { ...LATE, delayUsMin: MS },
  faults: faults(200, 100, "crash"),
};

/**
 * Voters are back so soon that a lease goes on which rests on what they answered before, and the leader
 * hears late of another.
 */
export const SHORT_RESTARTS: World = {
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

/** Leaders hand over all the time, hear late of what comes of it, and have a lease. */
export const HANDED_LEASES: World = { ...LATE_ANSWERS, leaseReads: true };

/** They give it up, and it comes about after all. */
export const LATE_HANDOVERS: World = {
  ...HANDED_LEASES,
  faults: faults(1500, 10, "late handover"),
};

/** Clients read what was, and have it forgotten. */
export const OLD_REVISIONS: World = {
  ...BUSY,
  pastReadUs: 10 * MS,
  historyRevisionsMax: 40,
  maintenanceEntries: 8,
  faults: faults(600, 200, "crash", "isolate leader"),
};

/** The same, and nodes start from snapshots of what is left. */
export const OLD_SNAPSHOTS: World = {
  ...OLD_REVISIONS,
  keyCount: 1,
  deleteShare: 0.5,
  snapshotEntries: 8,
  trailingEntries: 0,
  faults: faults(300, 50, "crash", "isolate leader"),
};

/** Members come and go all the time, while messages are late and leaders are cut off. */
export const MEMBERS: World = {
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

/** Several change the members at once, by lists that were made before the others' changes. */
export const MEMBER_LISTS: World = {
  ...BUSY,
  thinkUs: 40 * MS,
  operators: 3,
  network: QUICK,
  faults: [
    ...faults(150, 100, "add member", "remove member", "swap members"),
    ...faults(400, 300, "isolate leader", "transfer"),
  ],
};

/**
 * Several remove members and do not know of each other, under leaders of short terms: of four, two
 * majorities of three need have nobody in common (Ongaro, raft-dev, 2015).
 */
export const REMOVALS: World = {
  ...QUIET,
  nodeCount: 4,
  operators: 3,
  network: { ...LATE, delayUsMin: 8 * MS, jitterUs: 8 * MS, duplicateRate: 0 },
  faults: [
    ...faults(40, 100, "isolate leader"),
    ...faults(10, 20, "remove member"),
    ...faults(60, 60, "partition"),
  ],
};

/** A disk takes so long that another leader's entries come before the first are written. */
export const OVERTAKEN_WRITES: World = {
  ...ELECTIONS,
  syncUsMin: 40 * MS,
  syncJitterUs: 60 * MS,
  faults: faults(300, 500, "isolate leader", "partition", "campaign", "slow disk"),
};

/** Nodes move, while others join them. */
export const MOVES: World = {
  ...BUSY,
  faults: [
    ...faults(900, 800, "move"),
    ...faults(400, 200, "add member"),
    ...faults(600, 200, "swap members"),
  ],
};

/** Whatever a seed draws, with clients that watch keys. */
export const WATCHES: World = { watcherCount: 3 };

/** Whatever a seed draws, with clients that take turns with a lock, by a lease each. */
export const LEASE_HOLDERS: World = { lockUserCount: 3 };

/** The same, and it takes a while until the end of a lease is on disk. */
export const LATE_ENDS: World = {
  ...BUSY,
  clientCount: 1,
  thinkUs: 200 * MS,
  lockUserCount: 5,
  syncUsMin: 80 * MS,
  syncJitterUs: 40 * MS,
  network: QUICK,
  faults: [],
};

/** The cluster that a seed is run with. */
export function nodeCountOf(seed: number, world: World | null): number {
  return world?.nodeCount ?? (seed % 2 === 0 ? 3 : 5);
}
