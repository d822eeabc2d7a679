/** Runs one bounded model checking search with the standard core settings. */
import type { createRaft } from "@raftarium/raft";
import type { Bounds } from "./bounds.ts";
import { Nodes } from "./nodes.ts";
import { THREE_ALIKE } from "./start.ts";
import type { Start } from "./start.ts";
import { Search } from "./search.ts";
import type { SearchOptions, SearchResult } from "./search.ts";
import { storyOf } from "./story.ts";

export interface ExploreOptions extends Omit<SearchOptions, "bounds"> {
  readonly preVote?: boolean;
  /** The initial state. Defaults to three new nodes. */
  readonly start?: Start;
}

export interface Explored extends SearchResult {
  /** The counterexample trace, line by line. Empty if no invariant was violated. */
  readonly story: readonly string[];
}

/** Explores the states within `bounds`. `create` must come from `inspectable-core.ts`. */
export function explore(
  create: typeof createRaft,
  bounds: Bounds,
  { preVote = false, start = THREE_ALIKE, ...options }: ExploreOptions,
): Explored {
  const nodes = new Nodes(create, {
    preVote,
    // Send one entry per append, which puts more messages in flight and so covers more orderings.
    entriesPerAppendMax: 1,
    inflightAppendsMax: 2,
    slowDisks: bounds.slowDisks,
    hasReads: bounds.reads > 0,
    start,
  });
  const result = new Search(nodes, { bounds, ...options }).run();
  return { ...result, story: result.found === null ? [] : storyOf(nodes, result.found) };
}
