/** The interface and helpers shared by the detectors of liveness problems. */
import type { Observation } from "@raftarium/observer";
import type { LogIndex, NodeId, Term } from "@raftarium/raft";
import type { LogEnd } from "../explain/chronicle.ts";
import type { Naming } from "../explain/phrases.ts";
import type { Finding, Trouble } from "../run.ts";

export type FoundTrouble = Pick<
  Finding,
  "nodeIds" | "sentence" | "section" | "cause" | "lessonId" | "promise"
> & { readonly name: Trouble };

/** The data about a run that detectors need in addition to its observations. */
export interface Surroundings {
  readonly naming: Naming;
  readonly endOf: (nodeId: NodeId) => LogEnd;
  /** Returns the first index of a node's log that is not covered by a snapshot. */
  readonly beginOf: (nodeId: NodeId) => LogIndex;
  readonly nodeCount: () => number;
}

/** Detects one kind of liveness problem. */
export interface Watch {
  take(observation: Observation): FoundTrouble | null;
  /** Performs a final check when the run ends. */
  end?(): FoundTrouble | null;
}

/** Formats a range of terms: "term 3", or "terms 3 to 8". */
export function termsText(first: Term, last: Term): string {
  return first === last ? `term ${first}` : `terms ${first} to ${last}`;
}

/** Formats a duration: "12 ms", or "1.5 s". */
export function durationText(us: number): string {
  if (us < 1000) return "less than 1 ms";
  return us < 1_000_000 ? `${Math.round(us / 1000)} ms` : `${(us / 1_000_000).toFixed(1)} s`;
}

export const SHOULD_LEAD =
  "A leader is elected as long as a majority is running and the message latency is well below the election timeout.";
