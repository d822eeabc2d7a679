/** The interface of the checks for the rules of Figure 2, and the statement of each rule. */
import type { EntryView } from "@raftarium/observer";
import type { LogIndex, NodeId, Role, Term } from "@raftarium/raft";
import type { NodeFormatter } from "../explain/format.ts";
import type { Timeline } from "../explain/timeline.ts";
import type { Membership } from "../membership.ts";
import type { NodeState } from "../node-state.ts";
import type { LogEnd, PrintedEntry } from "../printed-log.ts";
import type { Delivery, Sending } from "../rpc/rpc-tracker.ts";
import type { Finding } from "../run.ts";
import type { History } from "./history.ts";

/** A short statement of each rule, keyed by the name of its violation. */
export const RULES = {
  "vote for a less up-to-date log":
    "Figure 2, RequestVote: a node grants its vote only if the candidate's log is at least as up to date as its own.",
  "election without a majority":
    "Figure 2, Candidates: a candidate becomes leader only with the votes of a majority.",
  "stale request accepted":
    "Figure 2, AppendEntries and RequestVote: a node rejects a request whose term is lower than currentTerm.",
  "append despite a mismatch":
    "Figure 2, AppendEntries: a node replies false if its log has no entry at prevLogIndex whose term matches prevLogTerm.",
  "truncation without a conflict":
    "Figure 2, AppendEntries: a follower deletes an entry only if it conflicts with a new one (same index, different term).",
  "commit without a majority":
    "Figure 2, Leaders: a leader commits an entry only when a majority has stored it.",
  "commit of an earlier term":
    "Figure 2, Leaders: a leader counts replicas only for an entry of its current term.",
  "commit of an unverified entry":
    "Figure 2, AppendEntries: a follower sets commitIndex to the minimum of leaderCommit and the index of the last new entry.",
  "restart without committed entries":
    "Figure 2, Persistent state: the log is on stable storage, so committed entries survive a restart.",
  "wrong snapshot index":
    "Figure 13: a snapshot replaces exactly the entries up to and including its last included index.",
} as const;

export type RuleName = keyof typeof RULES;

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
export interface Started {
  readonly kind: "started";
  readonly node: NodeState;
  readonly previous: NodeState | null;
}

/** A later state. `node` already has the new values. */
export interface Changed {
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

export interface Sent extends Sending {
  readonly kind: "sent";
  readonly node: NodeState;
  readonly peer: NodeState;
}

export interface Received extends Delivery {
  readonly kind: "received";
  readonly node: NodeState;
  readonly peer: NodeState;
}

export type Step = Started | Changed | Sent | Received;

export interface RuleContext {
  readonly naming: NodeFormatter;
  readonly membership: Membership;
  readonly history: History;
  readonly timeline: Timeline;
  /** The time of the current event on the run's clock, which never goes back. */
  readonly nowUs: () => number;
}

export interface BrokenRule extends Omit<Finding, "atUs" | "line" | "kind"> {
  /** True if the evidence suggests a mistake without proving it. */
  readonly isSuspicion?: boolean;
  /** Returns true if output that was read later has disproved the finding. */
  readonly isRefuted?: () => boolean;
}

export interface RuleCheck {
  take(step: Step): BrokenRule | null;
}

export function rule(name: RuleName): Pick<Finding, "name" | "promise"> {
  return { name, promise: RULES[name] };
}
