/** Defines how a lesson step or a challenge directs the web UI. */
import type { ClusterView, MessageKind } from "@raftarium/observer";
import type { LogIndex, NodeId, Term } from "@raftarium/raft";

/** The controls and panels that a view can offer. Speed and the nodes' menus are always there. */
export type ControlName =
  | "freeze"
  | "step"
  | "partition"
  | "heal"
  | "add-node"
  | "settings"
  | "put"
  | "get"
  | "endpoint"
  | "reads"
  | "retry"
  | "pending"
  | "inspector";

/** The symbols that the lessons introduce one by one. `roles` also covers terms. */
export type StageSymbol = "roles" | "timer" | MessageKind;

export interface MarkText {
  readonly text: string;
  readonly detail?: string;
  /** Adds a check mark or a cross, or shows the mark in the color of safety violations. */
  readonly tone?: "yes" | "no" | "violation";
}

/** A short statement that the stage attaches to the thing that it is about. */
export type StageMark = MarkText &
  Readonly<
    | { kind: "node"; nodeId: NodeId }
    | { kind: "group"; nodeIds: readonly NodeId[] }
    | { kind: "column"; index: LogIndex }
    /** `formerTerm` is the term of an entry that the cell no longer holds. */
    | { kind: "cell"; nodeId: NodeId; index: LogIndex; formerTerm?: Term }
    /** A client's request is the mark's `text`, and its outcome is the `detail`. */
    | { kind: "request" }
    /** A node's decision that takes a whole sentence to explain. */
    | { kind: "decision" }
  >;

export interface StageLayout {
  /** The ring of nodes, the large logs, both, or the ring with its list of long-lived clients. */
  readonly shows: "ring" | "logs" | "both" | "clients";
  /**
   * By default, a cell shows its term and its command. `terms` omits the command, and `writes`
   * narrows the entries that no client wrote.
   */
  readonly cells?: "terms" | "writes";
}

export interface StageView extends StageLayout {
  /** The first log index to show, if the earlier entries only set the scene. */
  readonly fromIndex?: LogIndex;
  readonly controls: readonly ControlName[];
  /** The symbols that have not been introduced yet. A pending message is drawn regardless. */
  readonly hidden: readonly StageSymbol[];
  /** The symbols that the legend explains, in addition to those of pending messages. */
  readonly legend: readonly StageSymbol[];
  /** Returns the marks for a moment. Of several marks on one thing, the last is shown. */
  readonly marksOf: (view: ClusterView) => readonly StageMark[];
  /** Returns the text that replaces the summary of the cluster at a moment, if there is one. */
  readonly headlineOf?: (view: ClusterView) => string | undefined;
  /** If true, violations on the way to a goal are expected, and the headline omits them. */
  readonly expectsViolations?: boolean;
  /** The one name of the property that the learner has broken. */
  readonly brokenProperty?: string;
}

export function nodeMark(
  nodeId: NodeId,
  text: string,
  detail = "",
  tone?: MarkText["tone"],
): StageMark {
  return { kind: "node", nodeId, text, detail, ...(tone && { tone }) };
}
