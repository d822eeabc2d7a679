/**
 * Searches for a linearization with the beam search of `frontier.ts`. When the search gets stuck,
 * it retries the most recent events with a wider beam. If that fails, it retries the whole history.
 * The verdict `ok` is always exact, and `illegal` is returned only if the beam dropped no
 * configuration.
 */
import type { Verdict, SearchLimits } from "./verdict.ts";
import type { KeyGroup, NormalizedOperation } from "../steps.ts";
import { Frontier, type FrontierRunOutcome } from "./frontier.ts";
import { compileMoves } from "./moves.ts";
import { searchPlanOf } from "./pending.ts";
import { limitEquivalentWrites, boundUnknownWrites } from "./unknown-writes.ts";

/** The beam width of the first attempt. */
const WIDTH_MIN = 8;
/**
 * A retry rewinds the search by this many events, multiplied by the factor by which the beam is
 * widened.
 */
const REWIND_EVENTS = 32;
/**
 * Once the search is past the events that needed a wider beam, the beam width is halved every this
 * many events.
 */
const NARROWING_EVENTS = 64;

export interface SearchResult {
  readonly verdict: Verdict;
  /** The number of configurations visited. */
  readonly visitedCount: number;
  /** The longest order that was found. */
  readonly order: readonly NormalizedOperation[];
  /**
   * For an illegal group of operations, the time at which the search got stuck. Operations called
   * later are not the cause.
   */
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
 * Searches for a linearization of one group of operations.
 * @param useLookahead pass false to extend a partial order as far as possible, even if it cannot be
 *   completed.
 */
export function searchLinearization(
  group: KeyGroup,
  limits: SearchLimits,
  useLookahead = true,
): SearchResult {
  const moves = compileMoves(group);
  if (moves === null) return TRIVIALLY_ILLEGAL;
  const all = boundUnknownWrites(moves);
  let visitedCount = 0;
  let farthest = { event: -1, order: [] as readonly number[] };
  for (let width = WIDTH_MIN; ; width *= 2) {
    const tried = limitEquivalentWrites(all, width);
    const budget = limits.budget - visitedCount;
    const frontier = new Frontier(searchPlanOf(tried), { ...limits, budget }, useLookahead);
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

/**
 * Runs the search, retrying with a wider beam where it gets stuck. Returns `stuck` once a retry
 * would cost about as much as restarting the search.
 */
function attempt(frontier: Frontier, width: number): Exclude<FrontierRunOutcome, "arrived"> {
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
