/** The bounds that limit the state space of the model checker. */

/** Upper limits on the events in any one execution, counted from the initial state. */
export interface SearchBounds {
  /** The highest term in which an election may start. */
  readonly terms: number;
  /**
   * The maximum number of election timeouts. A search with reads and PreVote may need this bound,
   * because a pre-vote uses up a ReadIndex request id, but no term.
   */
  readonly timeouts: number;
  /** The maximum number of client commands. */
  readonly requests: number;
  /** The maximum number of linearizable reads. A read may go to any node that knows a leader. */
  readonly reads: number;
  /**
   * The maximum number of crashes. A node restarts immediately, because staying down is equivalent
   * to not being scheduled.
   */
  readonly crashes: number;
  /** The maximum number of dropped messages. */
  readonly drops: number;
  /**
   * The maximum number of steps whose messages do not fit beside those in flight. Such a step drops
   * the excess as it sends, so that the rest of a broadcast can overtake a delayed message.
   */
  readonly overflows: number;
  /** The maximum number of duplicated messages. */
  readonly duplicates: number;
  /** The maximum number of heartbeat rounds. */
  readonly heartbeats: number;
  /** The maximum number of membership changes requested from a leader. */
  readonly changes: number;
  /** The maximum number of leadership transfers requested from a leader. */
  readonly transfers: number;
  /** The maximum number of snapshots that nodes take. */
  readonly snapshots: number;
  /**
   * The maximum number of clock ticks. Nodes tick in round-robin order, which models clocks with
   * the same rate.
   */
  readonly ticks: number;
  /**
   * The maximum number of messages in flight at once, including those withheld until a write
   * completes.
   */
  readonly inFlight: number;
  /**
   * If true, each write completes in a separate step, and a crash may lose the latest ones.
   * Otherwise writes complete immediately.
   */
  readonly slowDisks: boolean;
}

/**
 * The kinds of event that the search bounds limit, in the order in which a state stores their
 * counters.
 */
export const COUNTED_EVENTS = [
  "timeouts",
  "requests",
  "reads",
  "crashes",
  "drops",
  "overflows",
  "duplicates",
  "heartbeats",
  "changes",
  "transfers",
  "snapshots",
  "ticks",
] as const;

export type CountedEvent = (typeof COUNTED_EVENTS)[number];

/** The highest finite bound that an event counter can hold. */
export const COUNTER_MAX = 31;

/** Bounds that allow no events other than elections. */
export const ELECTIONS_ONLY: SearchBounds = {
  terms: 1,
  timeouts: Number.POSITIVE_INFINITY,
  requests: 0,
  reads: 0,
  crashes: 0,
  drops: 0,
  overflows: 0,
  duplicates: 0,
  heartbeats: 0,
  changes: 0,
  transfers: 0,
  snapshots: 0,
  ticks: 0,
  inFlight: 4,
  slowDisks: false,
};

/**
 * Formats bounds, for example as `2 terms, 1 request, any drops, 4 messages in flight, slow disks`.
 */
export function describeBounds(bounds: SearchBounds): string {
  const parts = [count(bounds.terms, "terms")];
  for (const name of COUNTED_EVENTS) {
    if (bounds[name] !== ELECTIONS_ONLY[name]) parts.push(count(bounds[name], name));
  }
  parts.push(`${count(bounds.inFlight, "messages")} in flight`);
  parts.push(bounds.slowDisks ? "slow disks" : "instant disks");
  return parts.join(", ");
}

function count(number: number, plural: string): string {
  if (number === Number.POSITIVE_INFINITY) return `any ${plural}`;
  if (number !== 1) return `${number} ${plural}`;
  return `1 ${plural === "crashes" ? "crash" : plural.slice(0, -1)}`;
}
