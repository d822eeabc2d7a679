/** The pending timers of a defined state machine, which are part of its replicated state. */
import type { Timer, TimerQueue } from "../replica/versions.ts";
import { toUtf8 } from "./encoding.ts";

/** Maps each key to its new timer, or to null if it was canceled, in the order of the last changes. */
export type TimerChanges = ReadonlyMap<string, Timer | null>;

/**
 * The form in which snapshots and hashes read the timers, in the order in which they were set. A key's
 * value is the time, a space and the command, because an object for each timer would cost far more.
 */
export type StoredTimers = Map<string, string>;

interface HeapItem {
  readonly timer: Timer;
  /** Orders timers with equal times. It is not replicated, but always follows the order of `#stored`. */
  readonly sequence: number;
  position: number;
}

/** Each change takes logarithmic time. */
export class TimerTable implements TimerQueue {
  readonly #stored: StoredTimers;
  /** A binary min-heap. */
  readonly #heap: HeapItem[] = [];
  readonly #items = new Map<string, HeapItem>();
  readonly #beforeWrite: (object: object) => void;
  #sequence = 0;

  /** @param beforeWrite is called before the stored form changes */
  constructor(beforeWrite: (object: object) => void, stored: StoredTimers = new Map()) {
    this.#beforeWrite = beforeWrite;
    this.#stored = stored;
    for (const [key, text] of stored) {
      const space = text.indexOf(" ");
      this.#enqueue({ key, atMs: Number(text.slice(0, space)), command: text.slice(space + 1) });
    }
  }

  /** Undefined without timers, so that hashes and snapshots stay those of the releases that had none. */
  get stored(): StoredTimers | undefined {
    return this.#stored.size === 0 ? undefined : this.#stored;
  }

  /** Returns the timers in the order in which they were set. */
  all(): Timer[] {
    return Array.from(this.#items.values(), ({ timer }) => timer);
  }

  get first(): Timer | undefined {
    return this.#heap[0]?.timer;
  }

  get(key: string): Timer | undefined {
    return this.#items.get(key)?.timer;
  }

  earliest(countMax: number, untilMs = Infinity): Timer[] {
    const taken: HeapItem[] = [];
    while (taken.length < countMax && this.#heap.length > 0) {
      const item = this.#heap[0]!;
      taken.push(item);
      this.#remove(item);
      if (item.timer.atMs > untilMs) break;
    }
    for (const item of taken) this.#siftUp(item, this.#heap.length);
    return taken.map(({ timer }) => timer);
  }

  /** Returns true if the table has changed. */
  commit(changes: TimerChanges): boolean {
    if (changes.size === 0) return false;
    let hasChanged = false;
    for (const [key, timer] of changes) {
      if (this.delete(key)) hasChanged = true;
      if (timer === null) continue;
      this.#beforeWrite(this.#stored);
      this.#stored.set(key, `${timer.atMs} ${timer.command}`);
      this.#enqueue(timer);
      hasChanged = true;
    }
    return hasChanged;
  }

  delete(key: string): boolean {
    const item = this.#items.get(key);
    if (item === undefined) return false;
    this.#beforeWrite(this.#stored);
    this.#stored.delete(key);
    this.#items.delete(key);
    this.#remove(item);
    return true;
  }

  #enqueue(timer: Timer): void {
    this.#sequence += 1;
    const item = { timer, sequence: this.#sequence, position: 0 };
    this.#items.set(timer.key, item);
    this.#siftUp(item, this.#heap.length);
  }

  /** Moves the item's gap down to a leaf, and fills it with the last item. */
  #remove(item: HeapItem): void {
    const heap = this.#heap;
    const last = heap.pop()!;
    if (last === item) return;
    let gap = item.position;
    for (let child = 2 * gap + 1; child < heap.length; child = 2 * gap + 1) {
      if (child + 1 < heap.length && precedes(heap[child + 1]!, heap[child]!)) child += 1;
      this.#place(heap[child]!, gap);
      gap = child;
    }
    this.#siftUp(last, gap);
  }

  #siftUp(item: HeapItem, start: number): void {
    let gap = start;
    while (gap > 0) {
      const parent = (gap - 1) >> 1;
      if (!precedes(item, this.#heap[parent]!)) break;
      this.#place(this.#heap[parent]!, gap);
      gap = parent;
    }
    this.#place(item, gap);
  }

  #place(item: HeapItem, position: number): void {
    item.position = position;
    this.#heap[position] = item;
  }
}

export function encodeTimerCommand({ command }: Timer): Uint8Array {
  return toUtf8(command);
}

function precedes(left: HeapItem, right: HeapItem): boolean {
  return (left.timer.atMs - right.timer.atMs || left.sequence - right.sequence) < 0;
}
