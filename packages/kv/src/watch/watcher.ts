/** The state of one watch, and the interfaces between the watch registry and its users. */
import { fromBinaryString, nameOf } from "@raftarium/bytes";
import { isOneKey, isUnbounded } from "../key-range.ts";
import type { KeyRange } from "../types.ts";
import type { KvEvent } from "./events.ts";
import { UNBOUNDED_END, type NamedRange } from "./range-index.ts";
import type { SharedCompactionHold } from "./shared-hold.ts";

export interface WatchRequest extends KeyRange {
  /** The first revision to deliver. 0 or less means the next revision. */
  readonly startRevision?: number;
  readonly noPut?: boolean;
  readonly noDelete?: boolean;
}

/** Receives the events of one watch. */
export interface WatchListener {
  /**
   * Identifies the watches that share backpressure, such as those of one stream. Owners take turns
   * to catch up. Defaults to the listener itself.
   */
  readonly owner?: object;
  /** True while the owner applies backpressure. Call `Watches.resume` when it becomes false. */
  readonly isFull: boolean;
  /**
   * True if undelivered events are kept from being pruned although the owner is full, because the
   * node has withheld them.
   */
  readonly keepsHistory?: boolean;
  /** Adds an event. The events of one revision are consecutive and never separated by `flush`. */
  add(event: KvEvent): void;
  /**
   * Sends the events added so far, which form complete revisions. Returns false if it dropped them
   * because it has no capacity. `isFull` must then be true, and the events are added again later.
   */
  flush(): boolean | void;
  /**
   * Called when the watch is closed because its next revision was compacted. A new watch can start
   * at `revision`.
   */
  compacted(revision: number): void;
  /** Called when the watch has caught up. */
  synced(): void;
}

export interface Watch {
  readonly range: KeyRange;
  /** True if the watch has received all events up to `Watches.deliveredRevision`. */
  readonly isSynced: boolean;
  close(): void;
}

/** Work units for building and sending one response, without its events. */
export const WORK_UNITS_PER_SEND = 128;

export class Watcher implements Watch, NamedRange {
  readonly listener: WatchListener;
  // The range is kept as strings, because the arrays of a request may be views of a large buffer.
  readonly start: string;
  readonly end: string | null;
  /**
   * For a synced watch, the lowest revision that it accepts. Otherwise, the first revision that it
   * has not received.
   */
  next: number;
  isSynced = false;
  isClosed = false;
  /**
   * The hold that keeps this watch's undelivered events from being pruned. Set only if the watch
   * fell behind for a reason other than a slow client.
   */
  hold: SharedCompactionHold | null = null;
  readonly #noPut: boolean;
  readonly #noDelete: boolean;
  readonly #remove: (watch: Watcher) => void;

  constructor(
    request: WatchRequest,
    listener: WatchListener,
    next: number,
    remove: (watch: Watcher) => void,
  ) {
    const { key, rangeEnd, noPut = false, noDelete = false } = request;
    this.listener = listener;
    this.start = nameOf(key);
    this.end = isOneKey(request) ? null : isUnbounded(rangeEnd) ? UNBOUNDED_END : nameOf(rangeEnd!);
    this.next = next;
    this.#noPut = noPut;
    this.#noDelete = noDelete;
    this.#remove = remove;
  }

  get owner(): object {
    return this.listener.owner ?? this.listener;
  }

  get range(): KeyRange {
    const { start, end } = this;
    if (end === null) return { key: fromBinaryString(start) };
    return {
      key: fromBinaryString(start),
      rangeEnd: fromBinaryString(end === UNBOUNDED_END ? "\0" : end),
    };
  }

  /** Returns false if the watch's filters exclude the event. */
  accepts({ kv }: KvEvent): boolean {
    return !(kv === null ? this.#noDelete : this.#noPut);
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#remove(this);
  }
}
