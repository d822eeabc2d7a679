/** Derives watch events from the MVCC history, in write order. */
import { ByteReader, ByteWriter, compareBytes, nameOf } from "@raftarium/bytes";
import { knob } from "@raftarium/knobs";
import { endNameOf } from "../key-range.ts";
import type { ChangedKey } from "../mvcc/changed-keys.ts";
import { KeyValueList } from "../mvcc/key-value-list.ts";
import { WORK_UNITS_PER_READ, type WorkBudget, type Steps } from "../steps.ts";
import type { Store } from "../mvcc/store.ts";
import type { KeyRange, KeyValue } from "../types.ts";
import { keyValueOf, type VersionFields } from "../mvcc/version.ts";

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

/** Builds the event for a version. `previous` is the key's last version of an earlier revision. */
function eventOf(key: Uint8Array, fields: VersionFields, previous: VersionFields | null): KvEvent {
  const { modRevision: revision, createRevision, order } = fields;
  const hasPrevious = previous !== null && createRevision !== revision;
  const prevKv = hasPrevious ? keyValueOf(key, previous) : null;
  return { key, revision, order, kv: keyValueOf(key, fields), prevKv };
}

/**
 * Builds the event for a delete at the compacted revision, whose tombstone may already be pruned.
 */
function deletionOf({ key, order }: ChangedKey, revision: number): KvEvent {
  return { key, revision, order, kv: null, prevKv: null };
}

/**
 * Yields the events of one key in [from, through]. A caller that pauses between events must start
 * above the compacted revision and prevent pruning with `Store.hold`.
 */
export function* eventsOfKey(
  store: Store,
  name: string,
  from: number,
  through: number,
): Generator<KvEvent, undefined, undefined> {
  const history = store.historyOf(name, from, through);
  if (history === null) return;
  let previous: VersionFields | null = null;
  let last: VersionFields | null = null;
  for (const fields of history.versions) {
    if (fields.modRevision > through) return;
    // One revision may both delete and put a key.
    if (last?.modRevision !== fields.modRevision) previous = last;
    last = fields;
    if (fields.modRevision >= from) yield eventOf(history.key, fields, previous);
  }
}

/** Returns the events for the stored versions of a key that `revision` wrote, oldest first. */
function eventsAt(store: Store, name: string, revision: number): KvEvent[] {
  const events: KvEvent[] = [];
  for (const event of eventsOfKey(store, name, revision, revision)) events.push(event);
  return events;
}

/** Returns the events of a key that `revision` wrote, oldest first. */
export function eventsOfWrite(
  store: Store,
  revision: number,
  write: ChangedKey,
  name: string,
): KvEvent[] {
  const events = eventsAt(store, name, revision);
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
  store: Store,
  revision: number,
  wants: (key: Uint8Array) => boolean,
  budget: WorkBudget,
  take: (event: KvEvent) => void,
): Steps<void> {
  const { changed } = store;
  if (changed.hasMoreThan(SORTED_AT_ONCE_MAX.value, revision)) {
    return yield* visitManyEvents(store, revision, wants, budget, take);
  }
  const events: KvEvent[] = [];
  for (const write of changed.keysAt(revision)) {
    const { key } = write;
    budget.spend(2);
    if (wants(key)) events.push(...eventsOfWrite(store, revision, write, nameOf(key)));
  }
  for (const event of events.toSorted(compareEvents)) take(event);
  budget.spend(WORK_UNITS_PER_READ * (1 + events.length));
  if (budget.isDue) yield* budget.rest();
}

function* visitManyEvents(
  store: Store,
  revision: number,
  wants: (key: Uint8Array) => boolean,
  budget: WorkBudget,
  take: (event: KvEvent) => void,
): Steps<void> {
  // Encode (order, key) as a value, so that sorting by value gives the event order.
  const sortKeys = new KeyValueList();
  const writer = new ByteWriter();
  for (const write of store.changed.keysAt(revision)) {
    const { key } = write;
    budget.spend(1);
    if (wants(key)) {
      const events = eventsAt(store, nameOf(key), revision);
      for (const { order } of events.length === 0 ? [write] : events) {
        const value = writer.u32(swapBytes(order)).raw(key).take();
        sortKeys.add({ key, value, createRevision: 0, modRevision: 0, version: 0 }, false);
        budget.spend(WORK_UNITS_PER_READ);
      }
    }
    if (budget.isDue) yield* budget.rest();
  }
  for (const index of yield* sortKeys.sortedIndexes(Infinity, "value", 1, budget)) {
    const { value } = sortKeys.at(index);
    const [key, order] = [value.slice(ORDER_BYTES), swapBytes(new ByteReader(value).u32())];
    const events = eventsAt(store, nameOf(key), revision);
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
