/**
 * Looks for an order that explains everything: a beam search forward in time (`frontier.ts`). Where
 * it gets stuck, the last stretch is tried again with more configurations; if that does not help,
 * everything is. An order that was found is certain; that there is none is certain if nothing had to
 * be left out.
 */
import type { Verdict, SearchLimits } from "./verdict.ts";
import type { Group, Step } from "../steps.ts";
import { Frontier, type Outcome } from "./frontier.ts";
import { toMoves } from "./moves.ts";
import { planOf } from "./pending.ts";
import { withFewAlike, withoutUnseen } from "./unseen.ts";

/** Configurations that the first attempt keeps. */
const WIDTH_MIN = 8;
/** A stretch that is tried again with twice the width has twice so many events, and so on. */
const STRETCH_EVENTS = 32;
/** After a hard place the width is halved once for so many events. */
const NARROWING_EVENTS = 64;

export interface SearchResult {
  readonly verdict: Verdict;
  /** Configurations looked at. */
  readonly visitedCount: number;
  /** The longest order that was found. */
  readonly order: readonly Step[];
  /** Illegal: operations that were called later are not the cause. */
  readonly stuckAt: number;
}

/** What needs no search to be seen. */
export const PLAINLY_ILLEGAL: SearchResult = {
  verdict: "illegal",
  visitedCount: 0,
  order: [],
  stuckAt: Number.POSITIVE_INFINITY,
};

/** @param looksAhead false: follows an order as far as it goes, even if it can't be completed. */
export function search(group: Group, limits: SearchLimits, looksAhead = true): SearchResult {
  const moves = toMoves(group);
  if (moves === null) return PLAINLY_ILLEGAL;
  const all = withoutUnseen(moves);
  let visitedCount = 0;
  let farthest = { event: -1, order: [] as readonly number[] };
  for (let width = WIDTH_MIN; ; width *= 2) {
    const tried = withFewAlike(all, width);
    const budget = limits.budget - visitedCount;
    const frontier = new Frontier(planOf(tried), { ...limits, budget }, looksAhead);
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

/** Stuck, if another try at a hard place would cost about as much as to begin again. */
function attempt(frontier: Frontier, width: number): Exclude<Outcome, "arrived"> {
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
    const stretch = STRETCH_EVENTS * factor;
    if (outcome !== "stuck" || stretch * factor > frontier.event) return outcome;
    endEvent = Math.max(endEvent, frontier.event + NARROWING_EVENTS);
    frontier.goBack(frontier.event - stretch);
  }
}
