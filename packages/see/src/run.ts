/** The types that describe a run: one test, or one execution of a program from start to end. */
import type { Invariant } from "@raftarium/checker";
import type { MessageId } from "@raftarium/observer";
import type { TextSpan } from "@raftarium/narration";
import type { NodeId } from "@raftarium/raft";
import type { RuleName } from "./rules/statements.ts";

/** A node's name in the program (`0`, `a`, `s1`) and the id assigned to it, which is never 0. */
export interface NamedNode {
  readonly nodeId: NodeId;
  readonly name: string;
}

/** A problem that makes tests fail although no Raft invariant is violated. */
export type LivenessProblem =
  | "deadlock"
  | "lock held"
  | "no timeout"
  | "missing vote requests"
  | "uncounted votes"
  | "stale term"
  | "needless election"
  | "needless step-down"
  | "refused entries"
  | "unsent entries"
  | "missing commit"
  | "commit not propagated"
  | "missing apply"
  | "unread applyCh"
  | "split votes"
  | "runaway term"
  | "refused votes"
  | "silent leader"
  | "left behind"
  | "slow backtracking"
  | "repeated snapshot"
  | "stale leader"
  | "silent node";

/** One event in the sequence that led to a finding. */
export interface FindingStep {
  readonly atUs: number;
  readonly nodeId: NodeId;
  readonly words: readonly TextSpan[];
  /** Id of the related message in the observations, if there is one. */
  readonly messageId?: MessageId;
  /** The value that matters in that message, which the timeline shows next to it. */
  readonly label?: string;
}

/** The lines of the program that made an offending change, or sent an offending message. */
export interface SourceLines {
  readonly action: "term" | "vote" | "role" | "commit" | "log" | "message" | "apply";
  /** As the program printed them, such as "raft.go:120 (called from raft.go:300)". */
  readonly lines: string;
}

export interface Finding {
  /**
   * The value `promise` means a proven violation of an invariant or of a rule of Figure 2. The
   * value `trouble` means a liveness problem or a suspicion, which may explain why a test failed.
   */
  readonly kind: "promise" | "trouble";
  readonly name: Invariant | RuleName | LivenessProblem | "panic";
  readonly atUs: number;
  /** Number of the input line that revealed the finding, starting at 1. */
  readonly line: number;
  readonly nodeIds: readonly NodeId[];
  /** A description of the finding in one or two sentences. */
  readonly sentence: readonly TextSpan[];
  /** Null if the program does not print where it changes its state. */
  readonly source: SourceLines | null;
  /** The events that led to the finding, oldest first. */
  readonly steps: readonly FindingStep[];
  /** A one-sentence statement of the property that should hold. */
  readonly promise: string;
  /** The relevant section of the Raft paper, such as "5.4.1", or null if there is none. */
  readonly section: string | null;
  /** The usual cause, phrased as a question to the program's author. Empty if unknown. */
  readonly cause: string;
  /** Id of the lesson that demonstrates the problem, or null if there is none. */
  readonly lessonId: string | null;
}

/** A line of the program's own output, with the time at which it was printed. */
export interface PrintedLine {
  readonly atUs: number;
  /** The node that the line mentions, or null. */
  readonly nodeId: NodeId | null;
  readonly text: string;
  /** Line number, starting at 1. */
  readonly line: number;
  /** Index of the source that the line came from, starting at 0. */
  readonly source: number;
}

/** A group of lines that could not be checked for the same reason. They make a run inconclusive. */
export interface SkippedLines {
  /** The reason for skipping, such as "an event without a node". */
  readonly reason: string;
  /** The change that the user should make to the instrumentation. */
  readonly advice: string;
  readonly count: number;
  /** Number of the first skipped line, starting at 1. */
  readonly firstLine: number;
  /** Index of the source that contains that line, starting at 0. */
  readonly source: number;
  /** The beginning of that line. */
  readonly excerpt: string;
}

/** The kinds of data that the output contains. A missing kind is unknown rather than empty. */
export interface OutputCoverage {
  readonly logs: boolean;
  readonly messages: boolean;
  /** False if the output has no timestamps, in which case each event counts as one millisecond. */
  readonly time: boolean;
}

/**
 * Says whether a run's output can support a pass.
 *
 * - `sufficient`: it has a leader, logs, messages and the state of every node.
 * - `lacking`: it has a leader, but lacks one of the others.
 * - `idle`: it has no leader, so there may have been nothing to print or to check. Such a run
 *   neither supports nor prevents a pass.
 */
export type Evidence = "sufficient" | "lacking" | "idle";

/** The estimated period between the end of a process that printed no `stop` and its restart. */
export interface Downtime {
  readonly nodeId: NodeId;
  /** The incarnation that has ended. */
  readonly incarnation: number;
  readonly fromUs: number;
  readonly toUs: number;
}

/** An immutable snapshot of a run. The reader creates a new object when the run changes. */
export interface Run {
  /** Position of the run in start order, from 1. It is stable across reads of the same text. */
  readonly id: number;
  /** Name of the test, or empty if the output names none. */
  readonly name: string;
  /** The outcome that the program reported, or null if it reported none, or a pass in joined logs. */
  readonly outcome: "passed" | "failed" | null;
  readonly isOver: boolean;
  readonly nodes: readonly NamedNode[];
  readonly findings: readonly Finding[];
  /** How the run ended, if it did not pass and no stall explains that. Otherwise empty. */
  readonly ending: string;
  /** True if `ending` describes a leader that section 5.4.2 forbids to commit its entries yet. */
  readonly isLeaderWaiting?: boolean;
  readonly skipped: readonly SkippedLines[];
  readonly known: OutputCoverage;
  /** The output that some checks need but the run lacks, such as "all messages". Set at its end. */
  readonly missing: readonly string[];
  /** The violations that the run's several files may hide, such as "a stale read". Set at its end. */
  readonly unordered?: readonly string[];
  /** Set at the end of the run. */
  readonly evidence: Evidence;
  /** Set at the end of the run. */
  readonly downtimes: readonly Downtime[];
  /** False if the run has nothing to check: no state, applied command or client response. */
  readonly isChecked: boolean;
  /** True if the program's log indexes are zero-based, so that its index 2 is index 3 here. */
  readonly countsFromZero: boolean;
  /** Times of the first and last event, in microseconds on the clock of the observations. */
  readonly firstUs: number;
  readonly lastUs: number;
  readonly observationCount: number;
  readonly printedCount: number;
}
