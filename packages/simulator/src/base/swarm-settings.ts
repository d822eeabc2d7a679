/** The parameters of one run. */

export const FAULT_KINDS = [
  "crash",
  "crash leader",
  "crash followers",
  "crash all",
  "pause",
  "pause leader",
  "partition",
  "isolate leader",
  "ring",
  "bridge",
  "one-way cut",
  "slow link",
  "leader hears late",
  "slow disk",
  "failing disk",
  "full disk",
  "hung disk",
  "clock rate",
  "clock jump",
  "partial cut",
  "bit rot",
  "lost directory",
  "second founder",
  "snapshot interrupted",
  "segment interrupted",
  "add member",
  "remove member",
  "swap members",
  "transfer",
  "campaign",
  "copy",
  "move",
] as const;

/** "late handover": only where leases run, for without them it is like a transfer. */
export type FaultKind = (typeof FAULT_KINDS)[number] | "late handover";

export interface FaultPlan {
  readonly kind: FaultKind;
  /** Mean time between two faults of this kind. */
  readonly intervalUs: number;
  /** Mean time that one lasts. */
  readonly durationUs: number;
}

export interface NetworkSettings {
  readonly delayUsMin: number;
  /** Mean of the long-tailed part of the delay. */
  readonly jitterUs: number;
  readonly dropRate: number;
  readonly duplicateRate: number;
  /** False: each link keeps its order, as a stream does. */
  readonly reorder: boolean;
  /** True: a cut stops what is on its way, too. False: what was sent before it still arrives. */
  readonly cutsStopFlying: boolean;
}

/** What all nodes are started with, their disks included. */
export interface NodeSettings {
  readonly tickUs: number;
  readonly electionTicksMin: number;
  readonly electionTicksMax: number;
  readonly heartbeatTicks: number;
  /** Leadership is handed to a voter of a higher priority. */
  readonly priorities: boolean;
  /** Nodes ask for pre-votes before they campaign. */
  readonly preVote: boolean;
  /** Leaders answer reads by their lease; only right where clocks tick at nearly the same rate. */
  readonly leaseReads: boolean;
  readonly entriesPerAppendMax: number;
  readonly bytesPerAppendMax: number;
  readonly inflightAppendsMax: number;
  /** Beyond it a leader refuses proposals until some are committed. */
  readonly uncommittedBytesMax: number;
  readonly snapshotChunkBytes: number;
  readonly trailingEntries: number;
  readonly snapshotEntries: number;
  /** Revisions that the key-value machine keeps; it asks to compact what is older. */
  readonly historyRevisionsMax: number;
  /** After how many entries it is asked whether it wants to compact. */
  readonly maintenanceEntries: number;
  /** Sessions that the cluster keeps; beyond this, the one that was unused for longest is dropped. */
  readonly sessionsMax: number;
  readonly answersPerSessionMax: number;
  /** More than any answer takes that a session remembers. */
  readonly answerBytesMax: number;
  readonly syncUsMin: number;
  /** Mean of the long-tailed part of a sync. */
  readonly syncJitterUs: number;
  /** The most that reading a piece of a snapshot takes: a machine that restores slowly. */
  readonly snapshotReadUsMax: number;
  /** Bytes of a snapshot that are written at a time. */
  readonly snapshotPieceBytes: number;
  /**
   * Mean time that writing a piece takes while the page cache is full; commands are applied
   * meanwhile.
   */
  readonly snapshotWriteUs: number;
  readonly segmentBytes: number;
  /** For so long a request that found no leader waits before it looks again. */
  readonly retryUs: number;
  /** Of 10 ms each, for a request for all keys; 0: it takes no time. */
  readonly wideSteps: number;
}

export interface Swarm extends NodeSettings {
  readonly nodeCount: number;
  readonly network: NetworkSettings;
  /** A stream takes no more while its reader has so many messages to take ... */
  readonly unreadMax: number;
  /** ... and of those that wait for it, at most so many are kept. */
  readonly queuedMax: number;
  readonly faults: readonly FaultPlan[];
  /** How many changes of the members may wait at once, each made without knowing of the others. */
  readonly operators: number;
  readonly clientCount: number;
  readonly keyCount: number;
  /** Mean pause of a client between two operations of a burst. */
  readonly thinkUs: number;
  /** Operations of a client in a row, and its mean rest afterwards. */
  readonly burstOperations: number;
  readonly restUs: number;
  /** The share of requests with unknown outcome that are sent again. */
  readonly retryRate: number;
  readonly requestTimeoutUs: number;
  readonly valueBytesMax: number;
  /** Of the operations, so many are deletes, whatever the others are. */
  readonly deleteShare: number;
  /** Clients number their writes, and may send one again under its number: it must count once. */
  readonly sessions: boolean;
  /** How many answers a client may have received without confirming them. */
  readonly answersUnconfirmed: number;
  /** Mean pause of a client that reads at old revisions; 0: there is none. */
  readonly pastReadUs: number;
  /** Clients that watch keys. */
  readonly watcherCount: number;
  /** Clients that hold a lease each, and want the same lock. */
  readonly lockUserCount: number;
}
