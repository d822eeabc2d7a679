/**
 * Observations: events that the core emits for the web UI, logs and checkers. No protocol decision
 * may depend on them.
 */
import type {
  Configuration,
  Entry,
  Exclusion,
  LogIndex,
  NodeId,
  NodeIds,
  RefusedVote,
  Role,
  Term,
} from "./messages.ts";

/** The leader's replication state for a peer, as in etcd's tracker. */
export type ReplicationState = "probe" | "replicate" | "snapshot";

/**
 * The reason why a node's role, term, leader or vote changed. Formatting it for display is up to
 * the observer.
 */
export type RoleReason = Readonly<
  // -- reasons for campaigning
  | { kind: "heard-no-leader"; ticks: number }
  /** The previous election timed out without a result. */
  | { kind: "undecided" }
  | { kind: "told-to-campaign" }
  | { kind: "leader-handed-over" }
  /** A majority granted the pre-vote. */
  | { kind: "would-win" }
  /** The node's own vote is a majority. */
  | { kind: "votes-alone" }
  // -- reasons for becoming the leader
  | { kind: "won"; votes: NodeIds }
  // -- reasons for becoming a follower or learner
  | { kind: "voted"; candidateId: NodeId }
  | { kind: "heard-leader"; leaderId: NodeId }
  /** A node other than the leader sent a message with a later term. */
  | { kind: "heard-term"; from: NodeId }
  /** A majority rejected the node's vote request. */
  | { kind: "refused" }
  /** The node ended its pre-vote in favor of another pre-candidate, to avoid a split vote. */
  | { kind: "withdrew"; rivalId: NodeId }
  | { kind: "heard-no-majority"; ticks: number }
  | { kind: "became-voter" }
  | { kind: "lost-vote" }
  /** The node's removal from the configuration was committed. */
  | { kind: "removed" }
  | { kind: "excluded"; exclusion: Exclusion }
>;

/** The quorum on which a leader based a commit decision. */
export interface CommitQuorum {
  /** The voters that had the entry on disk, as far as the leader knew. May include the leader. */
  readonly acknowledgedBy: NodeIds;
  readonly voters: NodeIds;
  /** The outgoing voters in joint consensus, and otherwise empty. */
  readonly votersOutgoing: NodeIds;
}

/** An event inside the core. Observations are emitted only while observing is enabled. */
export type CoreObservation = Readonly<
  | {
      kind: "role-changed";
      role: Role;
      term: Term;
      leaderId: NodeId | null;
      votedFor: NodeId | null;
      why: RoleReason;
    }
  | {
      kind: "votes-changed";
      term: Term;
      preVote: boolean;
      granted: NodeIds;
      rejected: NodeIds;
      /** The reason given in the latest response, if that was a rejection with a reason. */
      refusal?: RefusedVote;
    }
  /** The election timer was reset. It fires `timeoutTicks` ticks after its start. */
  | { kind: "election-timer-reset"; elapsedTicks: number; timeoutTicks: number }
  | { kind: "log-appended"; entries: readonly Entry[] }
  | { kind: "log-truncated"; fromIndex: LogIndex }
  | { kind: "log-compacted"; throughIndex: LogIndex; snapshotIndex: LogIndex; snapshotTerm: Term }
  | { kind: "durable-advanced"; durableIndex: LogIndex }
  /** Only a leader reports `quorum`, and older versions omit it. */
  | { kind: "commit-advanced"; commitIndex: LogIndex; quorum?: CommitQuorum }
  | {
      kind: "progress-changed";
      peerId: NodeId;
      state: ReplicationState;
      matchIndex: LogIndex;
      nextIndex: LogIndex;
      inflightCount: number;
    }
  | {
      kind: "snapshot-transfer";
      direction: "sending" | "receiving";
      peerId: NodeId;
      snapshotIndex: LogIndex;
      offset: number;
      done: boolean;
    }
  | {
      kind: "read-confirmed";
      index: LogIndex;
      readCount: number;
      acknowledgedBy: NodeIds;
      /** True if the leader relied on its lease. Omitted by versions up to 0.7.0. */
      byLease?: boolean;
    }
  | { kind: "transfer-changed"; targetId: NodeId | null; phase: TransferPhase }
  | {
      kind: "configuration-changed";
      configuration: Configuration;
      index: LogIndex;
      committed: boolean;
    }
>;

export type TransferPhase = "started" | "sent" | "aborted" | "done";
