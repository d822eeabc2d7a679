/**
 * Searches for a linearization with the beam search of `frontier.ts`. When the search gets stuck,
 * it retries the most recent events with a wider beam, and if that fails, the whole history. The
 * verdict `ok` is always exact, and `illegal` is returned only if nothing was dropped.
 */
import type { Verdict, SearchLimits } from "./verdict.ts";
import type { Group, Step } from "../steps.ts";
import { Frontier, type RunOutcome } from "./frontier.ts";
import { toMoves } from "./moves.ts";
import { planOf } from "./pending.ts";
import { limitEquivalentWrites, boundUnknownWrites } from "./unknown-writes.ts";

/** The beam width of the first attempt. */
const WIDTH_MIN = 8;
/** A retry rewinds by this many events times the factor by which it widens the beam. */
const REWIND_EVENTS = 32;
/** After a difficult region, the beam width is halved once per this many events. */
const NARROWING_EVENTS = 64;

export interface SearchResult {
  readonly verdict: Verdict;
  /** The number of configurations visited. */
  readonly visitedCount: number;
  /** The longest order that was found. */
  readonly order: readonly Step[];
  /** For an illegal group, the time at which the search failed. Later calls are not the cause. */
  readonly stuckAt: number;
}

/** The result for a group that is found illegal without a search. */
export const TRIVIALLY_ILLEGAL: SearchResult = {
  verdict: "illegal",
  visitedCount: 0,
  order: [],
  stuckAt: Number.POSITIVE_INFINITY,
};

/**
 * Searches for a linearization of one group.
 * @param useLookahead false to extend an order as far as possible, even if it cannot be completed.
 */
export function search(group: Group, limits: SearchLimits, useLookahead = true): SearchResult {
  const moves = toMoves(group);
  if (moves === null) return TRIVIALLY_ILLEGAL;
  const all = boundUnknownWrites(moves);
  let visitedCount = 0;
  let farthest = { event: -1, order: [] as readonly number[] };
  for (let width = WIDTH_MIN; ; width *= 2) {
    const tried = limitEquivalentWrites(all, width);
    const budget = limits.budget - visitedCount;
    const frontier = new Frontier(planOf(tried), { ...limits, budget }, useLookahead);
    const verdict = attempt(frontier, width);
    visitedCount += frontier.visitedCount;
    if (frontier.farthestEvent > farthest.event || verdict === "ok") {
      farthest = { event: frontier.farthestEvent, order: frontier.order() };
    }
    if (verdict === "stuck" || (verdict === "illegal" && tried !== all)) continue;
    const order = farthest.order.map((at) => group.steps[at]!);
    return { verdict, visitedCount, order, stuckAt: frontier.timeReached() };
  }
}

/** Runs the search with local retries. Returns `stuck` when a restart would cost about the same. */
function attempt(frontier: Frontier, width: number): Exclude<RunOutcome, "arrived"> {
  let factor = 1;
  let endEvent = NARROWING_EVENTS;
  for (;;) {
    const outcome = frontier.run(width * factor, endEvent);
    if (outcome === "arrived") {
      factor = Math.max(1, factor / 2);
      endEvent += NARROWING_EVENTS;
      continue;
    }
    factor *= 2;
    const rewindEvents = REWIND_EVENTS * factor;
    if (outcome !== "stuck" || rewindEvents * factor > frontier.event) return outcome;
    endEvent = Math.max(endEvent, frontier.event + NARROWING_EVENTS);
    frontier.rewind(frontier.event - rewindEvents);
  }
}
