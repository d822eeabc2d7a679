/** Derives watch events from the MVCC history, in write order. */
import { ByteReader, ByteWriter, compareBytes, knob, nameOf } from "@raftarium/bytes";
import { endNameOf } from "../key-range.ts";
import type { ChangedKey } from "../mvcc/changed-keys.ts";
import { KeyValueList } from "../mvcc/key-value-list.ts";
import { partitionPoint } from "../mvcc/binary-search.ts";
import { WORK_UNITS_PER_READ, type WorkBudget, type Steps } from "../steps.ts";
import type { Store } from "../mvcc/store.ts";
import type { KeyRange, KeyValue } from "../types.ts";
import { keyValueOf, type Version } from "../mvcc/version.ts";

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

function eventOf(version: Version): KvEvent {
  const { entry, modRevision: revision, createRevision, order } = version;
  let before: Version | null = version;
  while (before?.modRevision === revision) before = before.older;
  const prevKv = createRevision === revision ? null : keyValueOf(before);
  return { key: entry.key, revision, order, kv: keyValueOf(version), prevKv };
}

/**
 * Builds the event for a delete at the compacted revision, whose tombstone may already be pruned.
 */
function deletionOf({ key, order }: ChangedKey, revision: number): KvEvent {
  return { key, revision, order, kv: null, prevKv: null };
}

/**
 * Returns a key's versions in [from, through], oldest first. One revision may both delete and put
 * the key.
 */
function versionsOf(store: Store, name: string, from: number, through: number): Version[] {
  const versions: Version[] = [];
  let version = store.find(name)?.newest ?? null;
  for (; version !== null && version.modRevision >= from; version = version.older) {
    if (version.modRevision <= through) versions.push(version);
  }
  return versions.toReversed();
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
  /** The cached versions of keys with long histories, oldest first. */
  readonly #longHistories = new Map<string, readonly Version[]>();

  constructor(store: Store) {
    this.store = store;
  }

  /** Returns the versions of a key that `revision` wrote, oldest first. */
  versionsAt(name: string, revision: number): Version[] {
    let versions = this.#longHistories.get(name);
    // Reload at the last cached revision, which may have gained versions since it was cached.
    if (versions === undefined || versions.at(-1)!.modRevision <= revision) {
      versions = versionsOf(this.store, name, revision, Infinity);
      if (versions.length > LATER_VERSIONS_MAX.value) this.#longHistories.set(name, versions);
    }
    const start = partitionPoint(versions, ({ modRevision }) => modRevision < revision);
    const end = partitionPoint(versions, ({ modRevision }) => modRevision <= revision);
    return versions.slice(start, end);
  }
}

/** Yields the events of one key in [from, through]. `from` must be above the compacted revision. */
export function* eventsOfKey(
  store: Store,
  name: string,
  from: number,
  through: number,
): Generator<KvEvent, undefined, undefined> {
  for (const version of versionsOf(store, name, from, through)) yield eventOf(version);
}

/** Returns the events of a key that `revision` wrote, oldest first. */
export function eventsOfWrite(
  history: HistoryReader,
  revision: number,
  write: ChangedKey,
  name: string,
): KvEvent[] {
  const versions = history.versionsAt(name, revision);
  return versions.length === 0 ? [deletionOf(write, revision)] : versions.map(eventOf);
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
      const versions = history.versionsAt(nameOf(key), revision);
      for (const { order } of versions.length === 0 ? [write] : versions) {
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
    const versions = history.versionsAt(nameOf(key), revision);
    const version = versions.find((each) => each.order === order);
    take(version === undefined ? deletionOf({ key, order }, revision) : eventOf(version));
    budget.spend(WORK_UNITS_PER_READ);
    if (budget.isDue) yield* budget.rest();
  }
}

/** Converts a 32-bit number between little-endian and big-endian, which sorts bytewise. */
function swapBytes(value: number): number {
  const [low, high] = [value & 0xffff, value >>> 16];
  return ((low << 24) | ((low >>> 8) << 16) | ((high & 0xff) << 8) | (high >>> 8)) >>> 0;
}
