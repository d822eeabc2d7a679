/** Derives watch events from the MVCC history, in write order. */
import { ByteReader, ByteWriter, compareBytes, knob, nameOf } from "@raftarium/bytes";
import { endNameOf } from "../key-range.ts";
import type { ChangedKey } from "../mvcc/changed-keys.ts";
import { KeyValueList } from "../mvcc/key-value-list.ts";
import { partitionPoint } from "../mvcc/binary-search.ts";
import { WORK_UNITS_PER_READ, type WorkBudget, type Steps } from "../steps.ts";
import type { KeyHistory, Store } from "../mvcc/store.ts";
import type { KeyRange, KeyValue } from "../types.ts";
import { keyValueOf } from "../mvcc/version.ts";

/** A put or delete of one key at one revision. */
export interface KvEvent {
  readonly key: Uint8Array;
  readonly revision: number;
  /** The position of the write within its revision. The deletes of one range share a position. */
  readonly order: number;
  /** The new key-value pair, or null for a delete. */
  readonly kv: KeyValue | null;
  /**
   * The pair before this revision. Null if there was none, if it was compacted, or if this revision
   * created the key.
   */
  readonly prevKv: KeyValue | null;
}

/**
 * Returns a predicate that tests whether a key is in the range, without converting the key to a
 * string.
 */
export function containsKey({ key, rangeEnd }: KeyRange): (candidate: Uint8Array) => boolean {
  if (rangeEnd === undefined || rangeEnd.length === 0) {
    return (candidate) => candidate.length === key.length && compareBytes(candidate, key) === 0;
  }
  const isUnbounded = endNameOf("", rangeEnd) === null;
  return (candidate) =>
    compareBytes(candidate, key) >= 0 && (isUnbounded || compareBytes(candidate, rangeEnd) < 0);
}

/** Builds the event for the version at `index`. One revision may both delete and put a key. */
function eventOf({ log }: Store, { key, versions }: KeyHistory, index: number): KvEvent {
  const fields = log.fieldsOf(versions[index]!);
  const { modRevision: revision, createRevision, order } = fields;
  let before = index - 1;
  while (before >= 0 && log.revisionOf(versions[before]!) === revision) before -= 1;
  const hasPrevious = before >= 0 && createRevision !== revision;
  const prevKv = hasPrevious ? keyValueOf(key, log.fieldsOf(versions[before]!)) : null;
  return { key, revision, order, kv: keyValueOf(key, fields), prevKv };
}

/**
 * Builds the event for a delete at the compacted revision, whose tombstone may already be pruned.
 */
function deletionOf({ key, order }: ChangedKey, revision: number): KvEvent {
  return { key, revision, order, kv: null, prevKv: null };
}

/** Returns the index of the first version at or after `revision`. */
function indexOfRevision({ log }: Store, { versions }: KeyHistory, revision: number): number {
  return partitionPoint(versions, (version) => log.revisionOf(version) < revision);
}

/** `HistoryReader` caches the versions of a key that has more later versions than this. */
const LATER_VERSIONS_MAX = knob("watch.laterVersionsMax", 64, [1, 3]);

/**
 * Looks up versions for a caller that reads revisions in ascending order while holding the store.
 * Versions are linked newest first, so walking the list for each revision would take quadratic
 * time.
 */
export class HistoryReader {
  readonly store: Store;
  /** The cached versions of keys with long histories. */
  readonly #longHistories = new Map<string, KeyHistory>();

  constructor(store: Store) {
    this.store = store;
  }

  /** Returns the events for the versions of a key that `revision` wrote, oldest first. */
  eventsAt(name: string, revision: number): KvEvent[] {
    const { store } = this;
    let history = this.#longHistories.get(name) ?? null;
    // Reload at the last cached revision, which may have gained versions since it was cached.
    if (history === null || store.log.revisionOf(history.versions.at(-1)!) <= revision) {
      history = store.historyOf(name, revision);
      if (history === null) return [];
      if (history.versions.length > LATER_VERSIONS_MAX.value)
        this.#longHistories.set(name, history);
    }
    const events: KvEvent[] = [];
    const end = indexOfRevision(store, history, revision + 1);
    for (let at = indexOfRevision(store, history, revision); at < end; at += 1)
      events.push(eventOf(store, history, at));
    return events;
  }
}

/**
 * Yields the events of one key in [from, through]. `from` must be above the compacted revision, and
 * the caller must prevent pruning with `Store.hold`.
 */
export function* eventsOfKey(
  store: Store,
  name: string,
  from: number,
  through: number,
): Generator<KvEvent, undefined, undefined> {
  const history = store.historyOf(name, from);
  if (history === null) return;
  const end = indexOfRevision(store, history, through + 1);
  for (let at = indexOfRevision(store, history, from); at < end; at += 1)
    yield eventOf(store, history, at);
}

/** Returns the events of a key that `revision` wrote, oldest first. */
export function eventsOfWrite(
  history: HistoryReader,
  revision: number,
  write: ChangedKey,
  name: string,
): KvEvent[] {
  const events = history.eventsAt(name, revision);
  return events.length === 0 ? [deletionOf(write, revision)] : events;
}

/** Compares events by the order in which a watch must receive them. */
export function compareEvents(a: KvEvent, b: KvEvent): number {
  return a.revision - b.revision || a.order - b.order || compareBytes(a.key, b.key);
}

/** The approximate encoded size of an event, excluding its key and values. */
const EVENT_BYTES = 32;

export function sizeOfEvent({ key, kv, prevKv }: KvEvent): number {
  return EVENT_BYTES + key.length + (kv?.value.length ?? 0) + (prevKv?.value.length ?? 0);
}

/** The events of a revision that wrote more keys than this are sorted incrementally. */
const SORTED_AT_ONCE_MAX = knob("watch.sortedAtOnceMax", 256, [1, 4]);
const ORDER_BYTES = 4;

/**
 * Incrementally calls `take` for each event in `revision` whose key matches `wants`. Other
 * revisions may be written between steps, so the caller must prevent pruning with `Store.hold`.
 */
export function* visitEvents(
  history: HistoryReader,
  revision: number,
  wants: (key: Uint8Array) => boolean,
  budget: WorkBudget,
  take: (event: KvEvent) => void,
): Steps<void> {
  const { changed } = history.store;
  if (changed.hasMoreThan(SORTED_AT_ONCE_MAX.value, revision)) {
    return yield* visitManyEvents(history, revision, wants, budget, take);
  }
  const events: KvEvent[] = [];
  for (const write of changed.keysAt(revision)) {
    const { key } = write;
    budget.spend(2);
    if (wants(key)) events.push(...eventsOfWrite(history, revision, write, nameOf(key)));
  }
  for (const event of events.toSorted(compareEvents)) take(event);
  budget.spend(WORK_UNITS_PER_READ * (1 + events.length));
  if (budget.isDue) yield* budget.rest();
}

function* visitManyEvents(
  history: HistoryReader,
  revision: number,
  wants: (key: Uint8Array) => boolean,
  budget: WorkBudget,
  take: (event: KvEvent) => void,
): Steps<void> {
  // Encode (order, key) as a value, so that sorting by value gives the event order.
  const sortKeys = new KeyValueList();
  const writer = new ByteWriter();
  for (const write of history.store.changed.keysAt(revision)) {
    const { key } = write;
    budget.spend(1);
    if (wants(key)) {
      const events = history.eventsAt(nameOf(key), revision);
      for (const { order } of events.length === 0 ? [write] : events) {
        const value = writer.u32(swapBytes(order)).raw(key).take();
        sortKeys.add({ key, value, createRevision: 0, modRevision: 0, version: 0 });
        budget.spend(WORK_UNITS_PER_READ);
      }
    }
    if (budget.isDue) yield* budget.rest();
  }
  for (const index of yield* sortKeys.sortedIndexes(Infinity, "value", 1, budget)) {
    const { value } = sortKeys.at(index);
    const [key, order] = [value.slice(ORDER_BYTES), swapBytes(new ByteReader(value).u32())];
    const events = history.eventsAt(nameOf(key), revision);
    take(events.find((each) => each.order === order) ?? deletionOf({ key, order }, revision));
    budget.spend(WORK_UNITS_PER_READ);
    if (budget.isDue) yield* budget.rest();
  }
}

/** Converts a 32-bit number between little-endian and big-endian, which sorts bytewise. */
function swapBytes(value: number): number {
  const [low, high] = [value & 0xffff, value >>> 16];
  return ((low << 24) | ((low >>> 8) << 16) | ((high & 0xff) << 8) | (high >>> 8)) >>> 0;
}
