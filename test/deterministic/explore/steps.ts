/** The types of the model checker: node states, and the steps and events between them. */
import type { ConfigurationChange, Role } from "@raftarium/raft";

export interface NodeState {
  readonly number: number;
  readonly nodeId: number;
  readonly role: Role;
  readonly term: number;
  readonly votedFor: number | null;
  readonly leaderId: number | null;
  readonly commitIndex: number;
  /** The index of the latest snapshot, or 0. */
  readonly snapshotIndex: number;
  /** The log in memory, including compacted entries, formatted by `entryText`, such as `1- 1a 2-`. */
  readonly log: readonly string[];
  /** The log on disk, without pending writes. */
  readonly diskLog: readonly string[];
  /**
   * The ids of the in-memory log and the on-disk log. Logs with equal contents have the same id.
   */
  readonly logNumber: number;
  readonly diskLogNumber: number;
  readonly pendingCount: number;
  /** The number of messages that are withheld until a write completes. */
  readonly withheldCount: number;
}

/** An input to a single node. */
export type NodeStep =
  | { readonly kind: "deliver"; readonly message: number }
  | { readonly kind: "time-out" }
  /**
   * A tick that makes a leader send heartbeats, for searches without clocks, in which time is
   * otherwise ignored.
   */
  | { readonly kind: "heartbeat" }
  | { readonly kind: "tick" }
  | { readonly kind: "change"; readonly change: ConfigurationChange }
  | { readonly kind: "transfer"; readonly to: number }
  | { readonly kind: "persisted" }
  /** The node saves a snapshot at its commit index, and discards the entries in it. */
  | { readonly kind: "snapshot" }
  | { readonly kind: "request"; readonly command: number }
  /**
   * A linearizable read. `floor` is the highest index that any node knew to be committed when the
   * read arrived.
   */
  | { readonly kind: "read"; readonly floor: number }
  /**
   * A crash and immediate restart. The first `kept` pending writes reach the disk, and the rest are
   * lost.
   */
  | { readonly kind: "crash"; readonly kept: number };

/** One transition of the cluster: a step of one node, or the loss of a message. */
export type ClusterEvent =
  /**
   * `position` is the node's zero-based index. With `keep`, the delivered message also stays in
   * flight as a duplicate.
   */
  | {
      readonly kind: "step";
      readonly position: number;
      readonly step: NodeStep;
      readonly keep: boolean;
      /** The positions, among the messages that the step sends, of those that are lost at once. */
      readonly lost: readonly number[];
    }
  | { readonly kind: "drop"; readonly message: number };

/**
 * A scripted step that one node takes before the search begins. All steps that it triggers run as
 * well.
 */
export interface SetupStep {
  readonly nodeId: number;
  readonly step: NodeStep;
  /**
   * Messages between these nodes are delivered in the order sent. All other messages are dropped.
   */
  readonly among: readonly number[];
}
