/** The messages that replicas exchange, and the I/O that a `ReplicaCoordinator` needs. */
import {
  quorumValue,
  type Configuration,
  type LogIndex,
  type NodeId,
  type Term,
} from "@raftarium/raft";
import type { NodeApi, ProposalOutcome, SessionNotice } from "@raftarium/node";
import type { IndexRange } from "./entries.ts";

/** The commands of an entry take effect only if it completes a batch. */
export type BatchStatus = "batch-applied" | "batch-incomplete" | "ignored";

/** The result of a log entry. It is null if this replica has skipped the entry, or if no client waits for it. */
export type EntryResult = Uint8Array | SessionNotice | BatchStatus | null;

export type ReplicaNode = NodeApi<EntryResult>;

/** A refusal after which the client tries again. */
export const TRY_AGAIN: ProposalOutcome<never> = {
  kind: "refused",
  reason: "transferring",
  leaderId: null,
};

/** machine.proto documents the fields of these messages. */
export interface Poll {
  readonly appliedIndex: LogIndex;
  readonly firstIndex: LogIndex;
  readonly count: number;
  readonly trialVersion: number;
  readonly trialClusterVersion: number;
  readonly switchObstacle: string;
  readonly lacksRoom: boolean;
  readonly hasTip?: boolean;
}

export interface Report {
  readonly clusterVersion: number;
  readonly latestVersion: number;
  readonly triedVersion: number;
  readonly trialError: string;
  readonly clockMs: number;
  readonly isDiverged: boolean;
  readonly divergedIndex: LogIndex;
  readonly checksums: readonly number[];
  readonly hashIndex: LogIndex;
  readonly hash: number;
  readonly needsHash: boolean;
  readonly acknowledged: IndexRange | null;
  readonly isUnverifiable: boolean;
  readonly isAheadOfLog: boolean;
  readonly roomBytes?: number | undefined;
  readonly ledTerm: Term;
  readonly avoidsLeadership: boolean;
}

export interface StateRequest {
  readonly nodeId: NodeId;
  readonly transferId: number;
  readonly appliedIndex: LogIndex;
  readonly sequence: number;
}

export interface StateChunk {
  readonly index: LogIndex;
  readonly data: Uint8Array;
  readonly isLast: boolean;
}

/** An operator's decision, which the leader appends to the log. */
export type Override =
  | { readonly kind: "source"; readonly sourceId: NodeId }
  | { readonly kind: "time-reset" };

/** The error for a request that definitely had no effect. */
export class Refusal extends Error {}

/** Receives a result, or the reason why there is none. */
export type Reply<Value> = (result: Value | Error) => void;

/** The requests that every replica serves. */
export interface ReplicaPeer {
  poll(request: Poll, reply: Reply<Report>): void;
  readState(request: StateRequest, reply: Reply<StateChunk>): void;
  /** Replies with the index of the entry. */
  override(request: Override, reply: Reply<LogIndex>): void;
}

/** A request to a peer fails after this long. */
export const PEER_TIMEOUT_MS = 5000;

/** The use of V8's heap, or of the memory of the whole process. It includes garbage. */
export interface MemoryUse {
  readonly kind: "heap" | "process";
  readonly usedBytes: number;
  readonly limitBytes: number;
  /** Returns the flag that raises the limit to this size, or null if the process needs more memory. */
  formatFlag(neededMib: number): string | null;
}

export interface MemoryGauge {
  measure(): readonly MemoryUse[];
  /** Calls `done` in a later turn, after a full garbage collection. */
  collect(done: () => void): void;
}

export interface CoordinatorPorts {
  /** Omitted if the memory has no limit. */
  readonly memory?: MemoryGauge | undefined;
  /** The size of the chunks in which a repair transfers the state. */
  readonly stateChunkBytes: number;
  /** Returns the client of another member. It replies exactly once, and in a later turn. */
  peer(nodeId: NodeId): ReplicaPeer;
  /** Returns the cluster time, which a playground can slow down. */
  clusterMs(): number;
  /** Returns a clock that advances with `wallMs`, but never jumps. */
  monotonicMs(): number;
  /** Returns the real monotonic time, which measures work. Needed if a playground slows `monotonicMs`. */
  readonly workMs?: () => number;
  /** Returns the longest election timeout, in real time. */
  electionTimeoutMaxMs(): number;
  /** Returns the host's clock, in milliseconds since the Unix epoch. It may be wrong, and may jump. */
  wallMs(): number;
  /** Returns a random integer below 2^47. */
  randomSeed(): number;
  defer(task: () => void): void;
  /** Runs `task` after a delay in real time. Returns a function that cancels it. */
  after(delayMs: number, task: () => void): () => void;
  /** Saves the state machine's state for inspection, before a repair replaces it. */
  keepState(divergedIndex: LogIndex, done: (error: Error | null) => void): void;
  /** An embedded node without a logger shows a line with a `warning` code as a process warning. */
  log(level: "warn" | "error", message: string, fields?: { readonly warning: string }): void;
}

/** Returns true if the nodes include a majority of the voters, and of both sets in joint consensus. */
export function isQuorum(configuration: Configuration, ids: NodeId[]): boolean {
  return quorumValue(configuration, (id) => Number(ids.includes(id))) === 1;
}
