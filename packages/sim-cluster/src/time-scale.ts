/**
 * Maps virtual time to display time (the viewer's clock), for slow motion, freezing and
 * fast-forwarding. Observations are stamped with display time, because that clock keeps running
 * while the cluster is frozen. Real nodes in slow motion stamp their observations in the same way.
 */
import type { Observation, ObservationBody, TimerView } from "@raftarium/observer";

/**
 * A time range in which the ratio of display time to virtual time is constant. It starts at virtual
 * time `fromUs` and display time `shownUs`.
 */
export interface TimeSegment {
  readonly fromUs: number;
  readonly shownUs: number;
  /**
   * The slowdown factor: how much time passes on screen per unit of simulated time. 1 is real time,
   * 20 is twenty times slower, and 0 makes the segment pass instantly.
   */
  readonly stretch: number;
  /** True if the segment continues at the same speed, after the simulation had fallen behind. */
  readonly isAfterLag?: boolean;
}

export class TimeScale {
  readonly #segments: TimeSegment[];
  /** True while time is frozen and pending events are held. */
  frozen = false;

  constructor(stretches: readonly TimeSegment[] = [{ fromUs: 0, shownUs: 0, stretch: 1 }]) {
    this.#segments = [...stretches];
  }

  /** All segments of the time scale, for serialization. */
  get stretches(): readonly TimeSegment[] {
    return this.#segments;
  }

  /** Returns a copy of the time scale with only the segments that start before `virtualUs`. */
  upTo(virtualUs: number): TimeScale {
    return new TimeScale(this.#segments.filter(({ fromUs }) => fromUs === 0 || fromUs < virtualUs));
  }

  get #last(): TimeSegment {
    return this.#segments.at(-1)!;
  }

  /** Starts a new segment of the time scale at virtual time `nowUs` and display time `shownUs`. */
  set(nowUs: number, shownUs: number, stretch: number): void {
    const last = this.#last;
    const replaces = last.fromUs === nowUs && this.#segments.length > 1;
    const isAfterLag = stretch > 0 && stretch === last.stretch && (!replaces || last.isAfterLag);
    if (replaces) this.#segments.pop();
    this.#segments.push({ fromUs: nowUs, shownUs, stretch, ...(isAfterLag && { isAfterLag }) });
  }

  segmentAt(virtualUs: number): TimeSegment {
    return this.#segments.findLast(({ fromUs }) => fromUs <= virtualUs) ?? this.#last;
  }

  /** Returns the virtual time at which the next segment starts, or Infinity in the last one. */
  nextChangeUs(virtualUs: number): number {
    return this.#segments.find(({ fromUs }) => fromUs > virtualUs)?.fromUs ?? Infinity;
  }

  /** Converts a virtual time to a display time. */
  shown(virtualUs: number): number {
    const at = this.segmentAt(virtualUs);
    return Math.round(at.shownUs + (virtualUs - at.fromUs) * at.stretch);
  }

  /** Converts a display time to a virtual time. */
  virtual(shownUs: number): number {
    const at = this.#segments.findLastIndex((stretch) => stretch.shownUs <= shownUs);
    const { fromUs, shownUs: since, stretch } = this.#segments[Math.max(0, at)]!;
    const endUs = this.#segments[at + 1]?.fromUs ?? Infinity;
    if (stretch === 0) return endUs === Infinity ? fromUs : endUs;
    return Math.min(endUs, fromUs + Math.floor((shownUs - since) / stretch));
  }

  /** Returns the observation with all its timestamps converted to display time. */
  toShown(observation: Observation): Observation {
    const { nodeId, incarnation, sequence, timeUs: virtualUs } = observation;
    const isScaled = this.#segments.length > 1;
    const timeUs = isScaled ? this.shown(virtualUs) : virtualUs;
    const body = isScaled ? this.#bodyOf(observation.body, virtualUs) : observation.body;
    // A spread that adds a field is several times slower than a literal.
    return { nodeId, incarnation, sequence, timeUs, body, virtualUs };
  }

  #bodyOf(body: ObservationBody, nowUs: number): ObservationBody {
    switch (body.kind) {
      case "message-arriving": {
        const sentAtUs = this.shown(body.sentAtUs);
        const { dueAtUs } = body;
        if (dueAtUs === 0) return { ...body, sentAtUs };
        if (this.frozen) return { ...body, sentAtUs, dueAtUs: 0, leftUs: dueAtUs - nowUs };
        return { ...body, sentAtUs, dueAtUs: this.shown(dueAtUs) };
      }
      case "message-received":
      case "message-dropped":
        return { ...body, sentAtUs: this.shown(body.sentAtUs) };
      case "timer-changed":
        return { ...body, timer: this.#timerOf(body.timer, nowUs) };
      case "node-view":
        return {
          ...body,
          view: { ...this.#waitingOf(body.view), timer: this.#timerOf(body.view.timer, nowUs) },
        };
      case "durable-advanced":
        return this.#waitingOf(body);
      case "request-finished":
        return { ...body, durationUs: this.#shownDuration(nowUs - body.durationUs, nowUs) };
      case "load-changed": {
        const latencyMs = body.load.latencyMs * this.segmentAt(nowUs).stretch;
        return { ...body, load: { ...body.load, latencyMs } };
      }
      default:
        return body;
    }
  }

  /** At a steady speed, omits the time by which a busy computer fell behind. It is no cluster time. */
  #shownDuration(fromUs: number, toUs: number): number {
    const since = this.#segments.findLast(
      (each) => each.fromUs <= fromUs || (each.fromUs <= toUs && each.isAfterLag !== true),
    );
    return since !== undefined && since.fromUs <= fromUs
      ? Math.round((toUs - fromUs) * since.stretch)
      : this.shown(toUs) - this.shown(fromUs);
  }

  #waitingOf<T extends { readonly waitingSinceUs?: number }>(value: T): T {
    const { waitingSinceUs } = value;
    if (waitingSinceUs === undefined) return value;
    return { ...value, waitingSinceUs: this.shown(waitingSinceUs) };
  }

  #timerOf(timer: TimerView | null, nowUs: number): TimerView | null {
    if (timer === null) return null;
    const tickUs = this.frozen ? 0 : timer.tickUs * this.segmentAt(nowUs).stretch;
    return { ...timer, atUs: this.shown(timer.atUs), tickUs };
  }
}
