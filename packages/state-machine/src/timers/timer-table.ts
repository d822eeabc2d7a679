/** Holds a state machine's timers and jobs in their stored form, and indexes them by key and by time. */
import type { Steps } from "@raftarium/node";
import { assert } from "@raftarium/raft/assert";
import { fromUtf8 } from "../values/encoding.ts";
import { STEP_WORK } from "../values/state-hash.ts";
import { isJob } from "./jobs.ts";
import { TimerHeap, type HeapItem } from "./timer-heap.ts";
import { formatStoredTimer, parseStoredTimer } from "./timers.ts";
import type { StoredTimers, Timer, TimerChanges, TimerQueue } from "./timers.ts";

const isExtended = ({ id, failure }: Timer): boolean => (id ?? failure?.delayMs) !== undefined;

/** Each change takes logarithmic time. */
export class TimerTable implements TimerQueue {
  onChange: TimerQueue["onChange"] = null;
  readonly #stored: StoredTimers;
  readonly #timers = new TimerHeap();
  readonly #jobs = new TimerHeap();
  readonly #items = new Map<string, HeapItem>();
  readonly #beforeWrite: (object: object) => void;
  #sequence = 0;
  /** The number of timers that have a `setMs`. */
  #datedCount = 0;
  /** The number of jobs that have an `id` or a `delayMs`. */
  #extendedCount = 0;
  /** The position in `#stored` up to which `indexAdded` has read. */
  #unindexed: Iterator<[string, string], undefined> | null = null;

  /**
   * @param beforeWrite is called before the stored form changes
   * @param stored the timers of a snapshot that is being read, which `indexAdded` takes over
   */
  constructor(beforeWrite: (object: object) => void, stored: StoredTimers = new Map()) {
    this.#beforeWrite = beforeWrite;
    this.#stored = stored;
  }

  /** Takes over the timers that the reader of a snapshot has added since the last call. */
  indexAdded(): void {
    while (this.#items.size < this.#stored.size) {
      const [key, text] = (this.#unindexed ??= this.#stored.entries()).next().value!;
      this.#enqueue(parseStoredTimer(key, text));
    }
  }

  /** Must be called after the last `indexAdded`, because an iterator keeps a Map's former tables alive. */
  endIndexing(): void {
    this.#unindexed = null;
  }

  /** Fills an empty table. This one must not change meanwhile. */
  *copyTo(copy: TimerTable): Steps<void> {
    for (const [key, text] of this.#stored) {
      copy.#stored.set(key, text);
      copy.#enqueue(this.get(key)!);
      if (copy.size % Math.ceil(STEP_WORK.value / 4) === 0) yield;
    }
  }

  get size(): number {
    return this.#items.size;
  }

  get failingCount(): number {
    return this.#timers.failingCount;
  }

  get jobCount(): number {
    return this.#jobs.size;
  }

  get failingJobCount(): number {
    return this.#jobs.failingCount;
  }

  /** True if a timer has a form that releases before cluster version 5 cannot read. */
  get hasDatedTimers(): boolean {
    return this.#datedCount > 0;
  }

  /** True if a job has a field that releases before cluster version 7 would misread or drop. */
  get hasExtendedJobs(): boolean {
    return this.#extendedCount > 0;
  }

  /** Undefined without timers, so that hashes and snapshots stay those of the releases that had none. */
  get stored(): StoredTimers | undefined {
    return this.#stored.size === 0 ? undefined : this.#stored;
  }

  all(): Timer[] {
    return Array.from(this.#items.values(), ({ timer }) => timer);
  }

  keys(): Iterator<string, undefined> {
    return this.#items.keys();
  }

  get first(): Timer | undefined {
    return this.#timers.first;
  }

  get(key: string): Timer | undefined {
    return this.#items.get(key)?.timer;
  }

  earliest(countMax: number): Timer[] {
    return [...this.#timers.earliest(countMax), ...this.#jobs.earliest(countMax)];
  }

  find(matches: (timer: Timer) => boolean, countMax: number): Timer[] {
    return this.#timers.find(matches, countMax);
  }

  findJobs(matches: (job: Timer) => boolean, countMax: number): Timer[] {
    return this.#jobs.find(matches, countMax);
  }

  countDue(timeMs: number): number {
    return this.#timers.countDue(timeMs);
  }

  /** Returns true if the table has changed. */
  commit(changes: TimerChanges): boolean {
    if (changes.size === 0) return false;
    let hasChanged = false;
    for (const [key, timer] of changes) {
      if (this.delete(key)) hasChanged = true;
      if (timer !== null) {
        this.#beforeWrite(this.#stored);
        this.#stored.set(key, formatStoredTimer(timer));
        this.#enqueue(timer);
        hasChanged = true;
      }
      this.onChange?.(key);
    }
    return hasChanged;
  }

  /**
   * If the key is a job's, makes it an ordinary timer with this command, which must fire at once. That
   * needs no effects of its own: those of the firing remove the timer, or hold all of it if its command throws.
   */
  releaseJob(key: string, command: Uint8Array, timeMs: number): void {
    const job = this.get(key);
    if (job === undefined || !isJob(job)) return;
    const timer = {
      key,
      atMs: timeMs,
      command: fromUtf8(command),
      setMs: job.setMs,
      failure: null,
    };
    this.commit(new Map([[key, timer]]));
  }

  delete(key: string): boolean {
    const item = this.#items.get(key);
    if (item === undefined) return false;
    this.#beforeWrite(this.#stored);
    this.#stored.delete(key);
    this.#items.delete(key);
    this.#selectHeap(item.timer).remove(item);
    if (item.timer.setMs > 0) this.#datedCount -= 1;
    if (isExtended(item.timer)) this.#extendedCount -= 1;
    return true;
  }

  #selectHeap(timer: Timer): TimerHeap {
    return isJob(timer) ? this.#jobs : this.#timers;
  }

  #enqueue(timer: Timer): void {
    assert(
      this.#items.size === this.#timers.size + this.#jobs.size,
      "the index and the heaps must hold the same timers",
    );
    this.#sequence += 1;
    const item = { timer, sequence: this.#sequence, position: 0 };
    this.#items.set(timer.key, item);
    this.#selectHeap(timer).add(item);
    if (timer.setMs > 0) this.#datedCount += 1;
    if (isExtended(timer)) this.#extendedCount += 1;
  }
}
