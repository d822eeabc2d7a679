/** The form of a test case that a student can read without knowing the test's code. */
import type { Core } from "../../src/core.ts";
import type { LogIndex, Term } from "../../src/index.ts";
import { Driver, observations, optionsFor, recoveredWith, type Prefix } from "../driver.ts";

export interface Case {
  readonly situation: string;
  readonly expected: string;
  /** Runs the core, and describes the result in the words of `expected`. */
  readonly run: () => string;
}

/** A log, as the term of each entry from index 1 on. */
export type Terms = readonly Term[];

export const repeated = (term: Term, count: number): Terms =>
  Array.from({ length: count }, () => term);

/** Formats a log as in the paper's Figure 7, and abbreviates long runs of one term. */
export function formatLog(terms: Terms): string {
  const runs = [...new Set(terms)].map((term) => terms.filter((each) => each === term));
  const texts = runs.map((run) =>
    run.length > 6 ? `${run[0]} (${run.length} times)` : run.join(", "),
  );
  return `[${texts.join(", ")}]`;
}

export interface LogState extends Prefix {
  /** The last entry on the disk, if later ones are still being written. */
  readonly durableIndex?: LogIndex;
}

/** Returns node 2 as an observed follower. */
export function followerWith(term: Term, log: Terms, state: LogState): Driver {
  const recovered = recoveredWith(term, log, state);
  const node = new Driver(optionsFor(2, { recovered, observing: true }));
  (node.raft.inside() as Core).log.durableIndex = state.durableIndex ?? log.length;
  return node;
}

/** Formats a log with its committed, compacted and durable parts. */
export function formatState(terms: Terms, state: LogState): string {
  const { snapshotIndex = 0, commitIndex = snapshotIndex, durableIndex } = state;
  const committed = commitIndex === 0 ? "" : `, with commitIndex ${commitIndex}`;
  const compacted = snapshotIndex === 0 ? "" : ` and a snapshot through index ${snapshotIndex}`;
  const durable =
    durableIndex === undefined ? "" : `, which is on its disk only through index ${durableIndex}`;
  return formatLog(terms) + committed + compacted + durable;
}

/** Quotes a string, so that it does not pass for a number or a boolean. */
export function formatValue(value: unknown): string {
  return typeof value === "number" ? String(value) : (JSON.stringify(value) ?? "undefined");
}

/** Describes the commitIndex of an observed node, which started with the commitIndex `before`. */
export function describeCommit(node: Driver, before: LogIndex): string {
  const { commitIndex } = node.raft.status();
  const reported = observations(node.effects, "commit-advanced").at(-1)?.commitIndex ?? before;
  const flaw = reported === commitIndex ? "" : ", but it was not set with core.commitTo";
  return `commitIndex is ${commitIndex}${flaw}.`;
}
