/** A queue of timers with one bucket per time slot. Adding or removing a timer takes constant time. */

/** A timer's position, which the queue maintains. */
export interface QueuedTimer {
  slot: number;
  index: number;
}

export class TimerQueue<Timer extends QueuedTimer> {
  readonly #buckets = new Map<number, Timer[]>();
  #currentSlot: number;

  constructor(currentSlot: number) {
    this.#currentSlot = currentSlot;
  }

  /** Adds a timer that is not queued, to the current slot or a later one. */
  add(timer: Timer, slot: number = this.#currentSlot): void {
    const bucket = this.#buckets.get(slot);
    timer.slot = slot;
    timer.index = bucket?.length ?? 0;
    if (bucket === undefined) this.#buckets.set(slot, [timer]);
    else bucket.push(timer);
  }

  /** Removes a timer if it is queued. */
  remove(timer: Timer): void {
    const bucket = this.#buckets.get(timer.slot);
    if (bucket?.[timer.index] !== timer) return;
    const last = bucket.at(-1)!;
    last.index = timer.index;
    bucket[last.index] = last;
    bucket.pop();
    if (bucket.length === 0) this.#buckets.delete(timer.slot);
  }

  /** Advances to `lastSlot`, and takes the timers of that slot and earlier ones, in no order. */
  takeThrough(lastSlot: number): Timer[] {
    const due: Timer[] = [];
    for (let slot = this.#currentSlot; slot <= lastSlot; slot += 1) {
      for (const timer of this.#buckets.get(slot) ?? []) due.push(timer);
      this.#buckets.delete(slot);
    }
    this.#currentSlot = lastSlot;
    return due;
  }
}
