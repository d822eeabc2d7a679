/** The steps that the rules check: a node's state changes, and the messages that it sends and receives. */
import type { EntryView } from "@raftarium/observer";
import type { LogIndex, NodeId, Role, Term } from "@raftarium/raft";
import type { NodeState } from "./node-state.ts";
import type { LogEnd, PrintedEntry } from "./printed-log.ts";
import type { Delivery, TrackedSend } from "./rpc/rpc-tracker.ts";

export interface Compaction {
  readonly throughIndex: LogIndex;
  /** The entry that the log had at `throughIndex`, if any. */
  readonly lastEntry: PrintedEntry | undefined;
  /** True if the node compacted its own log, and false if it may have installed a snapshot. */
  readonly isLocal: boolean;
  /** True if the program did not report a snapshot, but left out some entries. */
  readonly isGap: boolean;
}

/** The first state of an incarnation. */
export interface StartStep {
  readonly kind: "started";
  readonly node: NodeState;
  readonly previous: NodeState | null;
}

/** A later state. `node` already has the new values. */
export interface StateChangeStep {
  readonly kind: "changed";
  readonly node: NodeState;
  readonly before: {
    readonly role: Role;
    readonly term: Term;
    readonly votedFor: NodeId | null;
    readonly commitIndex: LogIndex;
    readonly end: LogEnd | null;
  };
  readonly removed: readonly EntryView[];
  readonly appended: readonly EntryView[];
  readonly compaction: Compaction | null;
}

export interface SendStep extends TrackedSend {
  readonly kind: "sent";
  readonly node: NodeState;
  readonly peer: NodeState;
}

export interface ReceiveStep extends Delivery {
  readonly kind: "received";
  readonly node: NodeState;
  readonly peer: NodeState;
}

export type NodeStep = StartStep | StateChangeStep | SendStep | ReceiveStep;
