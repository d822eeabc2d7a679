/** Counts other clients' requests in one line while there are too many to list. */
import { pluralize } from "@raftarium/bytes";
import {
  MEMBERSHIP_REQUEST_PREFIX,
  isFromWebUi,
  type Observation,
  type RequestView,
} from "@raftarium/observer";
import { isDescribedWithLease } from "../describe-requests.ts";
import { richText, strong } from "../spans.ts";
import type { StoryLine } from "./line.ts";

/** Requests are counted once this many have followed each other without a pause. */
const COUNTED_MIN = 6;
const PAUSE_US = 5_000_000;
const BURSTS_MAX = 500;

/** The number of requests that followed each other without a pause. */
export interface RequestCount {
  readonly fromUs: number;
  toUs: number;
  count: number;
}

interface Burst extends RequestCount {
  /** The time since which the burst has had its line, or Infinity while it is too small. */
  countedSinceUs: number;
}

/**
 * Returns true for a request that the story neither lists nor counts: the upkeep of a lease, or one
 * of the playground's attempts at a membership change, which has a line of its own.
 */
export function isHousekeeping(
  request: Pick<RequestView, "requestId" | "intent" | "client">,
): boolean {
  return isDescribedWithLease(request) || request.requestId.startsWith(MEMBERSHIP_REQUEST_PREFIX);
}

export class LoadLines {
  readonly #bursts: Burst[] = [];
  #isLoadOn = false;

  take({ body, timeUs }: Observation): StoryLine | null {
    if (body.kind === "load-changed") this.#isLoadOn = body.load.requestsPerSecond > 0;
    if (body.kind === "requests-omitted") return this.#count(body.count, timeUs);
    if (body.kind !== "request-started") return null;
    return isFromWebUi(body) || isHousekeeping(body) ? null : this.#count(1, timeUs);
  }

  /** Returns true if a counting line included the request at time `atUs`. */
  hasCounted({ startedAtUs }: RequestView, atUs: number): boolean {
    const burst = this.#bursts.findLast(({ fromUs }) => fromUs <= startedAtUs);
    return burst !== undefined && burst.countedSinceUs <= atUs;
  }

  get bursts(): readonly RequestCount[] {
    return this.#bursts.map(({ fromUs, toUs, count }) => ({ fromUs, toUs, count }));
  }

  /** Counts requests whose observations are not taken. */
  takeCount({ count, fromUs, toUs }: RequestCount): StoryLine | null {
    // The end of the load may be among those observations.
    this.#isLoadOn = false;
    return this.#count(count, fromUs, toUs);
  }

  #count(added: number, timeUs: number, toUs = timeUs): StoryLine | null {
    let burst = this.#bursts.at(-1);
    // The playground's load keeps its line during an outage, in which its clients are blocked.
    const isBlocked = this.#isLoadOn && burst?.countedSinceUs !== Infinity;
    if (burst === undefined || (timeUs - burst.toUs > PAUSE_US && !isBlocked)) {
      burst = { fromUs: timeUs, toUs: timeUs, count: 0, countedSinceUs: Infinity };
      if (this.#bursts.push(burst) > BURSTS_MAX) this.#bursts.shift();
    }
    burst.count += added;
    burst.toUs = toUs;
    if (burst.count < COUNTED_MIN && !this.#isLoadOn && burst.countedSinceUs > timeUs) return null;
    burst.countedSinceUs = Math.min(burst.countedSinceUs, timeUs);
    const title = richText`${strong(pluralize(burst.count, "request"))} from other clients`;
    return { id: `load ${burst.fromUs}`, topic: "load", atUs: toUs, title, steps: [] };
  }
}
