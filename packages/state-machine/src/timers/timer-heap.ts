/** A binary min-heap of timers, from which any one can be removed in logarithmic time. */
import { dueTime, type Timer } from "./timers.ts";

export interface HeapItem {
  readonly timer: Timer;
  /** Orders timers with equal times. It is not replicated, but always follows the order in which they were set. */
  readonly sequence: number;
  position: number;
}

export class TimerHeap {
  /** The number of timers that have a failure. */
  failingCount = 0;
  readonly #items: HeapItem[] = [];

  get size(): number {
    return this.#items.length;
  }

  get first(): Timer | undefined {
    return this.#items[0]?.timer;
  }

  add(item: HeapItem): void {
    if (item.timer.failure !== null) this.failingCount += 1;
    this.#siftUp(item, this.#items.length);
  }

  /** Moves the item's gap down to a leaf, and fills it with the last item. */
  remove(item: HeapItem): void {
    if (item.timer.failure !== null) this.failingCount -= 1;
    const items = this.#items;
    const last = items.pop()!;
    if (last === item) return;
    let gap = item.position;
    for (let child = 2 * gap + 1; child < items.length; child = 2 * gap + 1) {
      if (child + 1 < items.length && precedes(items[child + 1]!, items[child]!)) child += 1;
      this.#place(items[child]!, gap);
      gap = child;
    }
    this.#siftUp(last, gap);
  }

  /** Returns the first timers. */
  earliest(countMax: number): Timer[] {
    const taken: HeapItem[] = [];
    while (taken.length < countMax && this.#items.length > 0) {
      const item = this.#items[0]!;
      taken.push(item);
      this.remove(item);
    }
    for (const item of taken) this.add(item);
    return taken.map(({ timer }) => timer);
  }

  /** Returns the first timers that match. It takes linear time. */
  find(matches: (timer: Timer) => boolean, countMax: number): Timer[] {
    let found: HeapItem[] = [];
    /** The last of `countMax` matches that were found so far, after which no item matters. */
    let bound: HeapItem | undefined;
    for (const item of this.#items) {
      if ((bound !== undefined && compare(item, bound) > 0) || !matches(item.timer)) continue;
      if (found.push(item) < 2 * countMax) continue;
      found = found.toSorted(compare).slice(0, countMax);
      bound = found.at(-1);
    }
    return found
      .toSorted(compare)
      .slice(0, countMax)
      .map(({ timer }) => timer);
  }

  /** Returns the number of timers that are due at `timeMs`. */
  countDue(timeMs: number, position = 0): number {
    const item = this.#items[position];
    if (item === undefined || dueTime(item.timer) > timeMs) return 0;
    return 1 + this.countDue(timeMs, 2 * position + 1) + this.countDue(timeMs, 2 * position + 2);
  }

  #siftUp(item: HeapItem, start: number): void {
    let gap = start;
    while (gap > 0) {
      const parent = (gap - 1) >> 1;
      if (!precedes(item, this.#items[parent]!)) break;
      this.#place(this.#items[parent]!, gap);
      gap = parent;
    }
    this.#place(item, gap);
  }

  #place(item: HeapItem, position: number): void {
    item.position = position;
    this.#items[position] = item;
  }
}

function compare(left: HeapItem, right: HeapItem): number {
  return dueTime(left.timer) - dueTime(right.timer) || left.sequence - right.sequence;
}

const precedes = (left: HeapItem, right: HeapItem): boolean => compare(left, right) < 0;
