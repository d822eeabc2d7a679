/** Assembles availability events into outages, faults and puts, which are measured in cluster time. */
import type { Term } from "@raftarium/raft";
import type { AvailabilityEvent, Incident, OutageOnset, SteadyPut, Uncertainty } from "./events.ts";

/** A moment on the observations' clock, for seeking, and in cluster time, for measuring. */
export interface Instant {
  readonly atUs: number;
  readonly clusterMs: number;
}

/** A period in which no leader could commit a write. */
export interface Outage extends OutageOnset {
  readonly start: Instant;
  /** The last return of a majority, if the cluster had none for a while. */
  readonly majority?: Instant;
  /** The first campaign after that, by a node that reached a majority. */
  readonly campaign?: Instant & { readonly isTimeout: boolean };
  /** The last victory. */
  readonly victory?: Instant;
  /** A new leader's first commit, or the moment at which the old one could commit again. */
  readonly end?: Instant & { readonly term: Term };
  readonly uncertainty?: Uncertainty;
}

export type TimedFault = Incident & Instant;
/** A put of the steady writer, at the moment when it finished. */
export type TimedPut = SteadyPut & Instant;

type ClockSegment = Instant & { readonly rate: number };

const OUTAGES_MAX = 500;
/** The limit on puts, faults and clock segments. It holds ten minutes of steady writes. */
const POINTS_MAX = 6000;
/** The nodes of a site fail one by one, but within this time. */
const SITE_FAULT_MS_MAX = 100;
/** The steady writer's clock and the observations' clock agree within this time. */
const WRITER_SKEW_MS_MAX = 5;

function append<Item>(list: Item[], item: Item, lengthMax = POINTS_MAX): void {
  if (list.push(item) > lengthMax) list.shift();
}

/** Returns an outage's duration, or null if it is still open or its duration is uncertain. */
export function measureOutage({ start, end, uncertainty }: Outage): number | null {
  if (end === undefined || uncertainty !== undefined) return null;
  return Math.max(0, end.clusterMs - start.clusterMs);
}

/** All lists are in chronological order. */
export class AvailabilityHistory {
  readonly #outages: Outage[] = [];
  readonly #faults: TimedFault[] = [];
  readonly #puts: TimedPut[] = [];
  readonly #fallenLeaders: Instant[] = [];
  #clock: ClockSegment[] = [];
  /** The cluster time of the last manual step, which makes the duration of a put in flight unknown. */
  #steppedMs = -Infinity;
  #hasVirtualClock = false;

  readonly outages: readonly Outage[] = this.#outages;
  readonly faults: readonly TimedFault[] = this.#faults;
  readonly puts: readonly TimedPut[] = this.#puts;
  /** The moments at which a leader that had met no new fault was replaced before it committed a write. */
  readonly fallenLeaders: readonly Instant[] = this.#fallenLeaders;

  /** True if the times come from a simulation's own clock, live or recorded. */
  get hasVirtualClock(): boolean {
    return this.#hasVirtualClock;
  }

  take(event: AvailabilityEvent): void {
    const now = this.instantAt(event.atUs);
    switch (event.kind) {
      case "clock": {
        const { rate, virtualUs } = event;
        this.#hasVirtualClock ||= virtualUs !== undefined;
        if (virtualUs === undefined && rate === this.#clock.at(-1)?.rate) return;
        const clusterMs = virtualUs === undefined ? now.clusterMs : virtualUs / 1000;
        // Old moments keep an approximate time, which the web UI shows beside their events.
        if (this.#clock.push({ ...now, clusterMs, rate }) <= POINTS_MAX) return;
        this.#clock = this.#clock.filter((_, at) => at % 2 === 0 || at >= POINTS_MAX / 2);
        return;
      }
      case "put":
        if (now.clusterMs - event.durationMs > this.#steppedMs + WRITER_SKEW_MS_MAX)
          append(this.#puts, { ...event, ...now });
        this.#steppedMs = -Infinity;
        return;
      case "fault":
        while (isPartOf(this.#faults.at(-1), { ...event.incident, ...now })) this.#faults.pop();
        append(this.#faults, { ...event.incident, ...now });
        break;
      case "uncertain":
        if (event.reason === "stepped") this.#steppedMs = now.clusterMs;
        break;
      case "elected": {
        const { victory, end } = this.#outages.at(-1) ?? {};
        const faultUs = this.#faults.at(-1)?.atUs ?? -Infinity;
        if (victory !== undefined && end === undefined && faultUs < victory.atUs)
          append(this.#fallenLeaders, now);
        break;
      }
      default:
    }
    const last = this.#outages.at(-1);
    if (last !== undefined && last.end === undefined) {
      this.#outages[this.#outages.length - 1] = advanceOutage(last, event, now);
    } else if (event.kind === "stopped") {
      const { kind: _kind, atUs: _atUs, ...facts } = event;
      append(this.#outages, { ...facts, start: now }, OUTAGES_MAX);
    }
  }

  /** Returns the outages that had begun at a moment. One that had not ended by then has no `end`. */
  outagesAt(atUs: number): readonly Outage[] {
    return this.#outages
      .filter(({ start }) => start.atUs <= atUs)
      .map((outage) => {
        const { end, ...open } = outage;
        return end !== undefined && end.atUs > atUs ? open : outage;
      });
  }

  instantAt(atUs: number): Instant {
    const index = this.#findSegment((segment) => segment.atUs <= atUs);
    const [segment, next] = [this.#clock[index], this.#clock[index + 1]];
    if (segment === undefined) return { atUs, clusterMs: 0 };
    const clusterMs = segment.clusterMs + ((atUs - segment.atUs) * segment.rate) / 1000;
    return { atUs, clusterMs: Math.min(clusterMs, next?.clusterMs ?? Infinity) };
  }

  /** Returns the speed during a period, or undefined if it changed or time was frozen. */
  speedBetween(fromUs: number, toUs: number): number | undefined {
    const [first, ...later] = this.#clock.slice(this.#findSegment(({ atUs }) => atUs <= fromUs));
    if (first === undefined || first.atUs > fromUs || first.rate === 0) return undefined;
    return later.some(({ atUs, rate }) => atUs < toUs && rate !== first.rate)
      ? undefined
      : first.rate;
  }

  /** Converts a cluster time to a time on the observations' clock. */
  toObservedUs(clusterMs: number): number {
    const segment = this.#clock[this.#findSegment((each) => each.clusterMs <= clusterMs)];
    if (segment === undefined || segment.rate === 0) return segment?.atUs ?? 0;
    return Math.round(segment.atUs + ((clusterMs - segment.clusterMs) * 1000) / segment.rate);
  }

  #findSegment(hasBegun: (segment: ClockSegment) => boolean): number {
    return Math.max(0, this.#clock.findLastIndex(hasBegun));
  }
}

/** Returns true if an earlier fault of one node was the beginning of a whole site's fault. */
function isPartOf(earlier: TimedFault | undefined, fault: TimedFault): boolean {
  if (earlier?.kind !== fault.kind || !fault.site?.nodeIds.includes(earlier.nodeId)) return false;
  return fault.clusterMs - earlier.clusterMs <= SITE_FAULT_MS_MAX;
}

function advanceOutage(outage: Outage, event: AvailabilityEvent, now: Instant): Outage {
  switch (event.kind) {
    case "fault":
      return isPartOf({ ...outage.cause, ...outage.start }, { ...event.incident, ...now })
        ? { ...outage, cause: event.incident }
        : outage;
    case "disturbed": {
      const { conditions: _conditions, ...rest } = outage;
      return rest;
    }
    case "majority-restored": {
      const { campaign: _campaign, victory: _victory, ...rest } = outage;
      return { ...rest, majority: now };
    }
    case "campaigned":
      if (outage.campaign !== undefined || outage.victory !== undefined) return outage;
      return { ...outage, campaign: { ...now, isTimeout: event.isTimeout } };
    case "elected":
      return { ...outage, victory: now };
    case "resumed":
      return { ...outage, end: { ...now, term: event.term } };
    case "uncertain":
      return { ...outage, uncertainty: outage.uncertainty ?? event.reason };
    default:
      return outage;
  }
}
