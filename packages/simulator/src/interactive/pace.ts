/**
 * How virtual time is shown: slowed down, standing still, or at once. People's clocks go on while a
 * cluster is frozen, and a message in slow motion takes longer to see; so observations are stamped with
 * the time of whoever looks, as those of real nodes in slow motion are.
 */
import type { Observation, ObservationBody, TimerView } from "@raftarium/observer";

/** From `fromUs` on one virtual microsecond is shown for `stretch` microseconds. */
export interface Stretch {
  readonly fromUs: number;
  readonly shownUs: number;
  /** 1: real time; 20: twenty times slower; 0: all of it at once. */
  readonly stretch: number;
}

export class Pace {
  readonly #stretches: Stretch[];
  /** Time stands still: what is due waits. */
  frozen = false;

  constructor(stretches: readonly Stretch[] = [{ fromUs: 0, shownUs: 0, stretch: 1 }]) {
    this.#stretches = [...stretches];
  }

  /** All of it, as data. */
  get stretches(): readonly Stretch[] {
    return this.#stretches;
  }

  /** The same up to a virtual moment. */
  upTo(virtualUs: number): Pace {
    return new Pace(this.#stretches.filter(({ fromUs }) => fromUs === 0 || fromUs < virtualUs));
  }

  get #last(): Stretch {
    return this.#stretches.at(-1)!;
  }

  /** From the virtual moment `nowUs`, which is shown at `shownUs`, time passes so much slower. */
  set(nowUs: number, shownUs: number, stretch: number): void {
    const { fromUs } = this.#last;
    const next = { fromUs: nowUs, shownUs, stretch };
    if (fromUs === nowUs && this.#stretches.length > 1) this.#stretches.pop();
    this.#stretches.push(next);
  }

  /** When a virtual moment is shown. */
  shown(virtualUs: number): number {
    const at = this.#stretches.findLast(({ fromUs }) => fromUs <= virtualUs) ?? this.#last;
    return Math.round(at.shownUs + (virtualUs - at.fromUs) * at.stretch);
  }

  /** The virtual moment that is seen then. */
  virtual(shownUs: number): number {
    const at = this.#stretches.findLastIndex((stretch) => stretch.shownUs <= shownUs);
    const { fromUs, shownUs: since, stretch } = this.#stretches[Math.max(0, at)]!;
    const endUs = this.#stretches[at + 1]?.fromUs ?? Infinity;
    if (stretch === 0) return endUs === Infinity ? fromUs : endUs;
    return Math.min(endUs, fromUs + Math.floor((shownUs - since) / stretch));
  }

  /** The same observation, with all its times as they are shown. */
  toShown(observation: Observation): Observation {
    if (this.#stretches.length === 1) return observation;
    const { timeUs, body } = observation;
    return { ...observation, timeUs: this.shown(timeUs), body: this.#bodyOf(body, timeUs) };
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
        return { ...body, timer: this.#timerOf(body.timer) };
      case "node-view":
        return {
          ...body,
          view: { ...this.#waitingOf(body.view), timer: this.#timerOf(body.view.timer) },
        };
      case "durable-advanced":
        return this.#waitingOf(body);
      case "request-finished":
        return { ...body, durationUs: this.shown(nowUs) - this.shown(nowUs - body.durationUs) };
      case "load-changed": {
        const latencyMs = body.load.latencyMs * this.#last.stretch;
        return { ...body, load: { ...body.load, latencyMs } };
      }
      default:
        return body;
    }
  }

  #waitingOf<T extends { readonly waitingSinceUs?: number }>(value: T): T {
    const { waitingSinceUs } = value;
    if (waitingSinceUs === undefined) return value;
    return { ...value, waitingSinceUs: this.shown(waitingSinceUs) };
  }

  #timerOf(timer: TimerView | null): TimerView | null {
    if (timer === null) return null;
    const tickUs = this.frozen ? 0 : timer.tickUs * this.#last.stretch;
    return { ...timer, atUs: this.shown(timer.atUs), tickUs };
  }
}
