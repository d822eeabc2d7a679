/**
 * Defines diagnoses, which explain as data why a node or an in-flight request is not making
 * progress. `formatDiagnosis` turns a diagnosis into English text.
 */
import type { Exclusion, LogIndex, NodeId, Term } from "@raftarium/raft";
import type { Health, RefusedVote } from "./observation.ts";

/** Progress toward a quorum: `has` out of `of` voters agree, and `needed` are required. */
export interface QuorumCount {
  readonly has: number;
  readonly of: number;
  readonly needed: number;
}

interface VotesRefused {
  readonly kind: "votes-refused";
  readonly preVote: boolean;
  readonly rejected: readonly NodeId[];
  readonly refusals: readonly RefusedVote[];
}

interface QuorumUnreachable {
  readonly kind: "few-reached";
  /** Null for a leader with a deliberate bug, which may act without a majority. */
  readonly purpose: "write" | "read" | "election" | null;
  readonly count: QuorumCount;
  /** In joint consensus, the voter set that lacks a majority. Null otherwise. */
  readonly half: readonly NodeId[] | null;
}

/** A diagnosis that concerns one node. */
type NodeDiagnosis = { readonly nodeId: NodeId } & (
  | { readonly kind: "not-running"; readonly health: Health }
  | { readonly kind: "paused" | "disk-full" | "learns" | "at-node" }
  | { readonly kind: "excluded"; readonly exclusion: Exclusion }
  | { readonly kind: "misplaced"; readonly expectedAt: string }
  | {
      readonly kind: "disk-waits";
      /** Null until the wait is long enough for the node to report it. */
      readonly sinceUs: number | null;
      /** The message that the node sends once its write is durable. */
      readonly withheld: "vote" | "acknowledgment" | "campaign" | null;
    }
  | QuorumUnreachable
  | VotesRefused
  | { readonly kind: "votes-awaited"; readonly preVote: boolean; readonly count: QuorumCount }
  | { readonly kind: "timer-awaited"; readonly leaderId: NodeId | null }
  | { readonly kind: "deposed"; readonly leaderId: NodeId; readonly term: Term }
  | { readonly kind: "hands-over"; readonly targetId: NodeId }
  | { readonly kind: "unheard" | "takes-snapshot"; readonly sourceId: NodeId }
  | { readonly kind: "behind"; readonly lastIndex: LogIndex; readonly leaderIndex: LogIndex }
  | { readonly kind: "not-applied"; readonly index: LogIndex }
);

interface VotesSplit {
  readonly kind: "votes-split";
  readonly term: Term;
  readonly candidates: readonly NodeId[];
  readonly needed: number;
}

interface TooFewReplicas {
  readonly kind: "few-copies";
  readonly index: LogIndex;
  readonly count: QuorumCount;
  /** The nodes that do not have the entry on disk and have a slow disk write pending. */
  readonly slow: readonly NodeId[];
}

export type Diagnosis =
  | NodeDiagnosis
  // Reasons why the cluster cannot elect a leader.
  | {
      readonly kind: "few-running";
      readonly count: QuorumCount;
      /** In joint consensus, the configuration whose voters are counted. */
      readonly half?: "old" | "new";
      /** True if a voter runs, but does not count because it is excluded. */
      readonly hasExcluded?: true;
    }
  /** Enough nodes are running, but no side of the network partition contains a majority. */
  | { readonly kind: "no-side"; readonly needed: number; readonly of: number }
  | VotesSplit
  // Reasons why a log entry is not committed yet.
  | TooFewReplicas
  /** An entry from an earlier term cannot be committed by counting replicas (section 5.4.2). */
  | { readonly kind: "older-term-waits"; readonly index: LogIndex; readonly term: Term }
  /**
   * The entry will be committed together with `ownIndex`, the first entry of the leader's current
   * term.
   */
  | { readonly kind: "own-term-commits"; readonly index: LogIndex; readonly ownIndex: LogIndex }
  | { readonly kind: "overruled"; readonly index: LogIndex; readonly leaderId: NodeId }
  | { readonly kind: "frozen" };

/**
 * The severity of a diagnosis: progress is blocked (`blocked`), the cause is already visible in the
 * node's state (`visible`), or the wait is part of normal operation (`normal`).
 */
export type DiagnosisSeverity = "blocked" | "visible" | "normal";

const OBVIOUS_KINDS: ReadonlySet<Diagnosis["kind"]> = new Set<Diagnosis["kind"]>([
  "not-running",
  "paused",
  "excluded",
  "misplaced",
  "learns",
  "frozen",
]);
const NORMAL_KINDS: ReadonlySet<Diagnosis["kind"]> = new Set<Diagnosis["kind"]>([
  "votes-awaited",
  "timer-awaited",
  "few-copies",
  "own-term-commits",
  "not-applied",
  "at-node",
]);

export function severityOf({ kind }: Diagnosis): DiagnosisSeverity {
  if (OBVIOUS_KINDS.has(kind)) return "visible";
  return NORMAL_KINDS.has(kind) ? "normal" : "blocked";
}
