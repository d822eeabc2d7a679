/** Defines the fault kinds and the parameters of one simulation run. */

import type { KnobValues } from "@raftarium/knobs";
import type { SessionLimits } from "@raftarium/node";
import type { Probe, ProbeArea } from "./probes.ts";
import { HOST_FAULT_KINDS } from "./host-faults.ts";

export const FAULT_KINDS = [
  "crash",
  "crash leader",
  "crash followers",
  "crash all",
  "pause",
  "pause leader",
  "partition",
  "isolate leader",
  "isolate node",
  "ring",
  "bridge",
  "one-way cut",
  "slow link",
  "leader hears late",
  ...HOST_FAULT_KINDS,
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

/**
 * A kind of fault. Those outside `FAULT_KINDS` need the settings of a focus: "late handover" needs
 * lease reads, and the other two need frequent snapshots.
 */
export type FaultKind =
  | (typeof FAULT_KINDS)[number]
  | "late handover"
  | "conflicting log"
  | "installation interrupted";

export interface FaultPlan {
  readonly kind: FaultKind;
  /** Mean interval between two faults of this kind. */
  readonly intervalUs: number;
  /** Mean duration of one fault. */
  readonly durationUs: number;
}

/** Injects a fault at the moment when a coverage point is reached, aimed at the node that reached it. */
export interface FaultTrigger {
  readonly probe: Probe;
  readonly kind: FaultKind;
  /** The probability that reaching the coverage point injects the fault. */
  readonly rate: number;
  /** The fault follows the coverage point after a random delay of at most this length. */
  readonly delayUsMax: number;
  /** Mean duration of one fault. */
  readonly durationUs: number;
}

export interface NetworkSettings {
  readonly delayUsMin: number;
  /** Mean of the long-tailed part of the delay. */
  readonly jitterUs: number;
  readonly dropRate: number;
  readonly duplicateRate: number;
  /** Fraction of messages that arrive a second time, up to three seconds late. Defaults to 0. */
  readonly staleRate?: number;
  /** If false, each link delivers messages in order, like a TCP stream. */
  readonly reorder: boolean;
  /** If true, cutting a link also drops its in-flight messages. Otherwise they still arrive. */
  readonly cutsStopFlying: boolean;
}

export const RELIABLE_NETWORK: NetworkSettings = {
  delayUsMin: 500,
  jitterUs: 1000,
  dropRate: 0,
  duplicateRate: 0,
  reorder: false,
  cutsStopFlying: true,
};

/** The limits and timeouts of a node's services, named as in its configuration file. */
export interface ServiceSettings {
  readonly requestTimeoutMs: number;
  /** See `ServiceHost`. This is no configuration key. */
  readonly endsStaleCalls?: boolean | undefined;
  readonly watchProgressIntervalMs: number;
  readonly historyMsMin: number;
  readonly unsentBytesPerClientMax: number;
  readonly unsentBytesMax: number;
  readonly watchBytesPerClientMax: number;
  readonly watchBytesMax: number;
  readonly requestBytesMax: number;
  readonly txnOperationsMax: number;
  readonly responseBytesMax: number;
  readonly quotaBytes: number;
}

/** Settings that apply to every node and its disk. */
export interface NodeSettings {
  readonly tickUs: number;
  readonly electionTicksMin: number;
  readonly electionTicksMax: number;
  readonly heartbeatTicks: number;
  /** If true, nodes have different priorities and transfer leadership to higher-priority voters. */
  readonly priorities: boolean;
  /** If true, nodes run a pre-vote round before they campaign. */
  readonly preVote: boolean;
  /** If true, one of two simultaneous pre-candidates withdraws. Defaults to false. */
  readonly preVoteTieBreak?: boolean;
  /** If true, a leader steps down when it loses contact with a majority. Defaults to true. */
  readonly checkQuorum?: boolean;
  /**
   * If true, leaders serve lease reads. This is safe only if clocks run at nearly the same rate.
   */
  readonly leaseReads: boolean;
  readonly entriesPerAppendMax: number;
  readonly bytesPerAppendMax: number;
  readonly inflightAppendsMax: number;
  readonly inflightBytesMax?: number;
  /** Limit on uncommitted bytes, above which a leader rejects proposals. */
  readonly uncommittedBytesMax: number;
  readonly snapshotChunkBytes: number;
  readonly trailingEntries: number;
  readonly snapshotEntries: number;
  readonly snapshotBytes?: number;
  readonly firstSnapshotFraction?: number;
  /** Number of revisions that the key-value store keeps before it requests a compaction. */
  readonly historyRevisionsMax: number;
  /** Number of applied entries between checks of whether the state machine needs compaction. */
  readonly maintenanceEntries: number;
  /** Maximum number of sessions. Above it, the least recently used session is evicted. */
  readonly sessionsMax: number;
  readonly answersPerSessionMax: number;
  /** Upper bound on the size of a response that a session caches. */
  readonly answerBytesMax: number;
  /** The limits on cached responses. By default, no session reaches them. */
  readonly sessionBytes?: Pick<SessionLimits, "bytesMax" | "bytesPerSessionMax"> | null;
  readonly syncUsMin: number;
  /** Mean of the long-tailed part of the fsync latency. */
  readonly syncJitterUs: number;
  /** Maximum latency of reading a snapshot chunk. A large value simulates slow restores. */
  readonly snapshotReadUsMax: number;
  /** Size of the chunks in which a snapshot is written. */
  readonly snapshotPieceBytes: number;
  /**
   * Mean latency of writing a snapshot chunk when the page cache is full. The node keeps applying
   * commands during the write.
   */
  readonly snapshotWriteUs: number;
  readonly segmentBytes: number;
  readonly reserveBytes?: number;
  /** Delay before a request that found no leader is retried. */
  readonly retryUs: number;
  /**
   * Number of 10 ms steps of CPU time that a request for all keys takes. With 0, the request
   * completes instantly.
   */
  readonly wideSteps: number;
  /** Fraction of the changes to a disk after which a recovery from it is checked. Defaults to 0. */
  readonly recoveryCheckRate?: number;
  /** The settings of the services that differ from the defaults. */
  readonly services?: Partial<ServiceSettings>;
  /** If true, nodes run the production clock, which sleeps until a timer is due. */
  readonly sleepsBetweenTicks?: boolean;
  /** If true, the messages between nodes pass through the wire codecs. Client calls always do. */
  readonly encodesMessages?: boolean;
}

export interface Swarm extends NodeSettings {
  readonly nodeCount: number;
  /** The part of the system that the settings stress, or "mixed" if they favor none. */
  readonly focus: ProbeArea | "watches and locks" | "store" | "mixed";
  /** The knobs that differ from their production values. */
  readonly knobs?: KnobValues;
  readonly network: NetworkSettings;
  /** The bandwidth of each link, also after healing. By default, it is unlimited. */
  readonly linkBytesPerSecond?: number;
  /** The round trip that healed links keep. By default, they are fast. */
  readonly healedRoundTripMs?: number;
  /** Number of unread messages at which a stream applies backpressure. */
  readonly unreadMax: number;
  /** Maximum number of messages queued for a stream. Fewer than the window inject a loss. */
  readonly queuedMax: number;
  readonly faults: readonly FaultPlan[];
  readonly triggers: readonly FaultTrigger[];
  /** Maximum number of concurrent, uncoordinated membership change requests. */
  readonly operators: number;
  /** Time from a request to add a node until the operator may promote it. Defaults to 0. */
  readonly promotionDelayUs?: number;
  /** Time at which the last founder first starts. Defaults to 0. */
  readonly lateFounderUs?: number;
  /** If true, the operator edits the configuration files of crashed nodes. */
  readonly editsFiles?: boolean;
  /** If true, the run ends with a disaster recovery from one node instead of the liveness phase. */
  readonly recovers?: boolean;
  readonly clientCount: number;
  readonly keyCount: number;
  /** Mean think time of a client between two operations in a burst. */
  readonly thinkUs: number;
  /** Number of operations per burst. `restUs` is the mean pause between bursts. */
  readonly burstOperations: number;
  readonly restUs: number;
  /** Fraction of requests with an unknown outcome that clients retry. */
  readonly retryRate: number;
  readonly requestTimeoutUs: number;
  /** If true, a write leaves a node without a leader, as in the client library. Defaults to false. */
  readonly searchesForLeader?: boolean;
  readonly valueBytesMax: number;
  /** Fraction of operations that are forced to be deletes, in addition to the normal mix. */
  readonly deleteShare: number;
  /** Fraction of operations that are forced to be reads, in addition to the normal mix. */
  readonly readShare: number;
  /** Mean pause of the client that uses the whole key-value API. With 0, that client is disabled. */
  readonly storeCommandUs: number;
  /**
   * Number of bulk transactions, each creating many keys, sent by the client that uses the whole
   * key-value API.
   */
  readonly bulkWrites: number;
  /**
   * If true, clients give writes sequence numbers, and a retried write must be applied only once.
   */
  readonly sessions: boolean;
  /**
   * Number of responses that a client may receive before it acknowledges them to the server's
   * session layer.
   */
  readonly answersUnconfirmed: number;
  /** Mean pause of the client that reads historical revisions. With 0, that client is disabled. */
  readonly pastReadUs: number;
  /** Number of clients that watch keys. */
  readonly watcherCount: number;
  /** Number of watches that each watch client opens on its stream. Defaults to 1. */
  readonly watchesPerStream?: number;
  /** Number of clients that each hold a lease and contend for the same lock. */
  readonly lockUserCount: number;
}
