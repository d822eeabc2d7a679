/** The default timeouts and the latency of slow motion, which nodes and views must agree on. */
import type { RaftTiming } from "../observation.ts";
import type { ClusterView } from "../view.ts";

/** The one-way delay, in cluster time, that is added to every link at speeds below 1. */
export const SLOW_MOTION_DELAY_MS = 15;

/** The length of a tick in playgrounds and simulations. An attached node may have another one. */
export const DEFAULT_TICK_MS = 10;

export const DEFAULT_TIMING: RaftTiming = {
  heartbeatMs: 50,
  electionTimeoutMinMs: 300,
  electionTimeoutMaxMs: 600,
};

/** Returns the timing that applies without an override. The first attached node stands for all. */
export function configuredTimingOf({ nodes }: Pick<ClusterView, "nodes">): RaftTiming {
  return (
    nodes.find((node) => node.configuredTiming !== undefined)?.configuredTiming ?? DEFAULT_TIMING
  );
}

/** Returns the timing that is in effect. */
export function timingOf(view: ClusterView): RaftTiming {
  return view.timing ?? configuredTimingOf(view);
}

/** Returns the rules of elections that are in effect. */
export function electionRulesOf(view: ClusterView): {
  readonly preVote: boolean;
  readonly checkQuorum: boolean;
} {
  const { basicElections = false } = view;
  const { preVote = !basicElections, checkQuorum = !basicElections } = {
    ...configuredTimingOf(view),
    ...view.timing,
  };
  return { preVote, checkQuorum };
}

/** Returns true if two timings are equal apart from PreVote and CheckQuorum. */
export function hasSameTimeouts(a: RaftTiming, b: RaftTiming): boolean {
  return (
    a.heartbeatMs === b.heartbeatMs &&
    a.electionTimeoutMinMs === b.electionTimeoutMinMs &&
    a.electionTimeoutMaxMs === b.electionTimeoutMaxMs &&
    a.entriesPerAppendMax === b.entriesPerAppendMax
  );
}

/** Returns true if `timing` names the rules of elections, and changes nothing else. */
export function setsOnlyElections(
  timing: RaftTiming,
  before: RaftTiming = DEFAULT_TIMING,
): boolean {
  return timing.checkQuorum !== undefined && hasSameTimeouts(timing, before);
}
