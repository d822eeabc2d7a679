/** Runs one bounded model checking search with the standard core settings. */
import type { createRaft } from "@raftarium/raft";
import type { AbstractionRules } from "./abstractions.ts";
import type { SearchBounds } from "./bounds.ts";
import { NodeStates } from "./node-states.ts";
import { THREE_NEW_NODES, type InitialState } from "./initial-states.ts";
import { Search, type SearchOptions, type SearchResult } from "./search.ts";
import { formatTrace } from "./trace.ts";

export interface ExploreOptions extends Omit<SearchOptions, "bounds"> {
  /** Enables PreVote even if the initial state does not. */
  readonly preVote?: boolean;
  /** Ignores the internal invariants, so that a trace continues until the bug does harm. */
  readonly outcomesOnly?: boolean;
  /** Replaces the rules of abstractions.ts. */
  readonly rules?: AbstractionRules;
  /** The initial state. Defaults to three new nodes. */
  readonly start?: InitialState;
}

export interface ExploreResult extends SearchResult {
  /** The counterexample trace, line by line. Empty if no invariant was violated. */
  readonly trace: readonly string[];
  /** Tests whether the search merged states that behave differently. See `NodeStates.findAmbiguity`. */
  readonly findAmbiguity: () => string | null;
}

/** Explores the states within `bounds`. */
export function explore(
  create: typeof createRaft,
  bounds: SearchBounds,
  {
    preVote = false,
    start = THREE_NEW_NODES,
    rules,
    outcomesOnly = false,
    ...options
  }: ExploreOptions,
): ExploreResult {
  const nodes = new NodeStates(create, {
    preVote: preVote || start.preVote,
    // Send one entry per append, which puts more messages in flight and so covers more orderings.
    entriesPerAppendMax: 1,
    inflightAppendsMax: 2,
    slowDisks: bounds.slowDisks,
    hasReads: bounds.reads > 0,
    start,
    rules,
    outcomesOnly,
  });
  const result = new Search(nodes, { bounds, ...options }).run();
  const trace = result.found === null ? [] : formatTrace(nodes, result.found);
  return { ...result, trace, findAmbiguity: () => nodes.findAmbiguity() };
}
