/**
 * Delivers past events to the watches that are behind, by reading the MVCC history.
 *
 * One task builds one batch at a time, so the memory in use does not grow with the number of
 * watches. Owners take turns, as do the watches of each owner.
 */
import { knob } from "@raftarium/knobs";
import type { Store } from "../mvcc/store.ts";
import { BYTES_PER_WORK_UNIT, WORK_UNITS_PER_READ, WorkBudget, type Steps } from "../steps.ts";
import { containsKey, eventsOfKey, sizeOfEvent, visitEvents, type KvEvent } from "./events.ts";
import { FifoSet } from "./fifo-set.ts";
import { SharedCompactionHold } from "./shared-hold.ts";
import type { Watcher, WatchListener } from "./watcher.ts";

/** Target size of a batch of events. A batch exceeds it to finish its last revision. */
export const CATCH_UP_BATCH_BYTES = knob("watch.catchUpBatchBytes", 256 * 1024, [40, 300]);
/** A watch's turn ends after this many revisions, even if none of them matched. */
const BATCH_REVISIONS_MAX = knob("watch.batchRevisionsMax", 4096, [1, 4]);

export interface CatchUpPorts {
  store(): Store;
  /** Returns the revision up to which a watch must receive events to be synced. */
  revision(): number;
  run(steps: Steps<void>): void;
  /** Called when a watch has received all events up to `revision()`. */
  synced(watch: Watcher): void;
}

/** The watches of one owner that are behind. */
interface Backlog {
  readonly owner: object;
  /** The watches that wait for their turn. */
  readonly queue: FifoSet<Watcher>;
  /** The number of watches, including one whose batch is being built. */
  size: number;
  readonly holds: Set<SharedCompactionHold>;
  /** A listener that had `keepsHistory` when it fell behind, or null. */
  keeper: WatchListener | null;
}

export class WatchCatchUp {
  readonly #ports: CatchUpPorts;
  readonly #backlogs = new Map<object, Backlog>();
  /**
   * The backlogs that wait for a turn. A backlog leaves the queue if its owner applies
   * backpressure.
   */
  readonly #ready = new FifoSet<Backlog>();
  #isRunning = false;

  constructor(ports: CatchUpPorts) {
    this.#ports = ports;
  }

  /** Returns true if any watch of the owner is behind. */
  has(owner: object): boolean {
    return this.#backlogs.has(owner);
  }

  /** @param hold keeps the watch's events readable for as long as its owner has capacity */
  add(watch: Watcher, hold: SharedCompactionHold | null): void {
    const { owner } = watch;
    let backlog = this.#backlogs.get(owner);
    if (backlog === undefined) {
      backlog = { owner, queue: new FifoSet(), size: 0, holds: new Set(), keeper: null };
      this.#backlogs.set(owner, backlog);
    }
    backlog.queue.add(watch);
    backlog.size += 1;
    if (isSlow(watch.listener)) return;
    if (watch.listener.keepsHistory === true) backlog.keeper = watch.listener;
    watch.hold = hold;
    if (hold !== null && !backlog.holds.has(hold)) backlog.holds.add(hold.share());
    this.resume(owner);
  }

  delete(watch: Watcher): void {
    const backlog = this.#backlogs.get(watch.owner)!;
    watch.hold = null;
    backlog.queue.delete(watch);
    backlog.size -= 1;
    if (backlog.size > 0) return;
    releaseHolds(backlog);
    this.#backlogs.delete(backlog.owner);
    this.#ready.delete(backlog);
  }

  resume(owner: object): void {
    const backlog = this.#backlogs.get(owner);
    if (backlog === undefined) return;
    this.#ready.add(backlog);
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#ports.run(this.#serveBacklogs());
  }

  /** Releases the history of owners that no longer keep it, and that get no turn because they are full. */
  releaseKeptHistory(): void {
    for (const backlog of this.#backlogs.values())
      if (backlog.keeper !== null && isSlow(backlog.keeper)) releaseHolds(backlog);
  }

  *#serveBacklogs(): Steps<void> {
    const budget = new WorkBudget();
    for (let backlog = this.#ready.shift(); backlog !== undefined; backlog = this.#ready.shift()) {
      const watch = backlog.queue.shift()!;
      if (watch.listener.isFull) {
        // History is not retained for a slow client, so a compaction may cancel its watches.
        if (isSlow(watch.listener)) releaseHolds(backlog);
        backlog.queue.add(watch);
      } else {
        yield* this.#takeTurn(watch, backlog, budget);
        if (backlog.size > 0) this.#ready.add(backlog);
      }
      if (this.#ready.size > 0) yield* budget.rest();
    }
    this.#isRunning = false;
  }

  *#takeTurn(watch: Watcher, backlog: Backlog, budget: WorkBudget): Steps<void> {
    const store = this.#ports.store();
    const { hold } = watch;
    const isHeld = hold !== null && backlog.holds.has(hold) && hold.isOf(store);
    if (watch.next < store.oldestKept && !isHeld) {
      watch.close();
      watch.listener.compacted(store.oldestKept);
      return;
    }
    // The batch needs its own hold, because the backlog's hold is released if the watch is closed
    // meanwhile.
    const batchHold = isHeld ? hold.share() : new SharedCompactionHold(store);
    yield* this.#sendBatch(watch, store, budget);
    batchHold.release();
    if (watch.isClosed) return;
    if (watch.next <= this.#ports.revision()) return backlog.queue.add(watch);
    this.delete(watch);
    this.#ports.synced(watch);
  }

  *#sendBatch(watch: Watcher, store: Store, budget: WorkBudget): Steps<void> {
    let bytes = 0;
    const take = (event: KvEvent): void => {
      if (watch.isClosed || !watch.accepts(event)) return;
      watch.listener.add(event);
      bytes += sizeOfEvent(event);
      budget.spend(WORK_UNITS_PER_READ + sizeOfEvent(event) / BYTES_PER_WORK_UNIT);
    };
    // A snapshot may replace the store between steps, and the old store lacks the later revisions.
    const newest = (): number => Math.min(this.#ports.revision(), store.revision);
    // A single-key watch can read the key's versions directly instead of scanning every revision.
    // The exception is a delete at the compacted revision.
    const lastScanned = watch.end === null ? store.compactedRevision : Infinity;
    let { next } = watch;
    if (next <= lastScanned) {
      const wants = containsKey(watch.range);
      const last = Math.min(lastScanned, next + BATCH_REVISIONS_MAX.value);
      for (; next <= Math.min(last, newest()); next += 1) {
        if (bytes >= CATCH_UP_BATCH_BYTES.value || watch.isClosed) break;
        yield* visitEvents(store, next, wants, budget, take);
      }
    }
    if (next > lastScanned) {
      const through = newest();
      const events = eventsOfKey(store, watch.start, next, through);
      // The watch's start revision may be in the future, so never move `next` backward.
      next = Math.max(next, through + 1);
      let lastRevision = 0;
      for (const event of events) {
        if (watch.isClosed) return;
        // A revision is never split across batches.
        if (bytes >= CATCH_UP_BATCH_BYTES.value && event.revision !== lastRevision) {
          next = event.revision;
          break;
        }
        if (watch.accepts(event)) take(event);
        else budget.spend(WORK_UNITS_PER_READ);
        lastRevision = event.revision;
        if (budget.isDue) yield* budget.rest();
      }
    }
    if (watch.isClosed) return;
    if (bytes === 0 || watch.listener.flush() !== false) watch.next = next;
  }
}

function isSlow({ isFull, keepsHistory }: WatchListener): boolean {
  return isFull && keepsHistory !== true;
}

function releaseHolds({ holds }: Backlog): void {
  for (const hold of holds) hold.release();
  holds.clear();
}
