/** The form of a test case that a student can read without knowing the test's code. */
import type { Term } from "../../src/index.ts";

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
