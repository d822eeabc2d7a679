/** The interface and helpers shared by the detectors of liveness problems. */
import type { Observation } from "@raftarium/observer";
import type { LogIndex, NodeId, Term } from "@raftarium/raft";
import type { NodeFormatter } from "../explain/format.ts";
import type { LogEnd } from "../printed-log.ts";
import type { Finding, LivenessProblem } from "../run.ts";

export type DetectedProblem = Pick<
  Finding,
  "nodeIds" | "sentence" | "section" | "cause" | "lessonId" | "promise"
> &
  Partial<Pick<Finding, "steps" | "atUs">> & { readonly name: LivenessProblem };

/** The data about a run that detectors need in addition to its observations. */
export interface DetectorContext {
  readonly naming: NodeFormatter;
  /** Returns the end of a node's log, or null if it was not printed. */
  readonly endOf: (nodeId: NodeId) => LogEnd | null;
  /** Returns the first index of a node's log that is not covered by a snapshot. */
  readonly firstIndexOf: (nodeId: NodeId) => LogIndex;
  readonly nodeCount: () => number;
}

/** Detects one kind of liveness problem. */
export interface LivenessDetector {
  take(observation: Observation): DetectedProblem | null;
  /** Performs a final check when the run ends. */
  end?(): DetectedProblem | null;
}

/** Formats a range of terms: "term 3", or "terms 3 to 8". */
export function formatTerms(first: Term, last: Term): string {
  return first === last ? `term ${first}` : `terms ${first} to ${last}`;
}

/** Formats a duration: "12 ms", or "1.5 s". */
export function formatDuration(us: number): string {
  if (us < 1000) return "less than 1 ms";
  return us < 1_000_000 ? `${Math.round(us / 1000)} ms` : `${(us / 1_000_000).toFixed(1)} s`;
}

export const LEADER_LIVENESS_STATEMENT =
  "A leader is elected as long as a majority is running and the message latency is well below the election timeout.";
