/** What revisions wrote, from the store's own history, in the order in which it was written. */
import { ByteReader, ByteWriter, compareBytes, nameOf } from "@raftarium/bytes";
import { endNameOf } from "../key-range.ts";
import { KeyValues } from "../mvcc/key-values.ts";
import { countOf } from "../mvcc/search.ts";
import { READ_WORK, type Pace, type Steps } from "../steps.ts";
import type { Store } from "../mvcc/store.ts";
import type { KeyRange, KeyValue } from "../types.ts";
import type { LiveVersion, Version } from "../mvcc/version.ts";

/** One key that a revision wrote. */
export interface KvEvent {
  readonly key: Uint8Array;
  readonly revision: number;
  /** null: it was deleted. */
  readonly kv: KeyValue | null;
  /** What was there before the revision. null: nothing, it was compacted, or the key was created anew. */
  readonly prevKv: KeyValue | null;
}

/** Whether a key is in a range, without a name for it. */
export function containsKey({ key, rangeEnd }: KeyRange): (candidate: Uint8Array) => boolean {
  if (rangeEnd === undefined || rangeEnd.length === 0) {
    return (candidate) => candidate.length === key.length && compareBytes(candidate, key) === 0;
  }
  const isEndless = endNameOf("", rangeEnd) === null;
  return (candidate) =>
    compareBytes(candidate, key) >= 0 && (isEndless || compareBytes(candidate, rangeEnd) < 0);
}

function eventOf(version: Version): KvEvent {
  const { key, modRevision: revision, createRevision } = version;
  let before: Version | null = version;
  while (before?.modRevision === revision) before = before.older;
  const prevKv = createRevision === revision ? null : liveOf(before);
  return { key, revision, kv: liveOf(version), prevKv };
}

function liveOf(version: Version | null): LiveVersion | null {
  return version === null || version.value === null ? null : (version as LiveVersion);
}

/** Of a deletion at the compacted revision nothing more may be left. */
function deletionOf(key: Uint8Array, revision: number): KvEvent {
  return { key, revision, kv: null, prevKv: null };
}

/** Of one key from a revision through another, oldest first. A revision may delete a key and put it anew. */
function versionsOf(store: Store, name: string, from: number, through: number): Version[] {
  const versions: Version[] = [];
  let version = store.find(name)?.newest ?? null;
  for (; version !== null && version.modRevision >= from; version = version.older) {
    if (version.modRevision <= through) versions.push(version);
  }
  return versions.toReversed();
}

/** A key with more later versions than this is not gone through again. */
const LATER_VERSIONS_MAX = 64;

/**
 * Finds what revisions wrote, for one that reads them in their order while the store is held. A key's
 * versions are linked from the newest on: to begin there for each of them would take time with the square
 * of their number.
 */
export class HistoryReader {
  readonly store: Store;
  /** Oldest first. */
  readonly #longHistories = new Map<string, readonly Version[]>();

  constructor(store: Store) {
    this.store = store;
  }

  /** Oldest first. */
  versionsAt(name: string, revision: number): Version[] {
    let versions = this.#longHistories.get(name);
    // Of its last revision there may be more by now.
    if (versions === undefined || versions.at(-1)!.modRevision <= revision) {
      versions = versionsOf(this.store, name, revision, Infinity);
      if (versions.length > LATER_VERSIONS_MAX) this.#longHistories.set(name, versions);
    }
    const start = countOf(versions, ({ modRevision }) => modRevision < revision);
    const end = countOf(versions, ({ modRevision }) => modRevision <= revision);
    return versions.slice(start, end);
  }
}

/** All of one key from a revision through another, which must be newer than the compacted one. */
export function* eventsOfKey(
  store: Store,
  name: string,
  from: number,
  through: number,
): Generator<KvEvent, undefined, undefined> {
  for (const version of versionsOf(store, name, from, through)) yield eventOf(version);
}

const NO_EVENTS: readonly KvEvent[] = [];

/** All of a revision that wrote few keys. */
export function eventsAt(store: Store, revision: number): readonly KvEvent[] {
  const keys = [...store.changed.keysAt(revision)];
  if (keys.length === 0) return NO_EVENTS;
  const written = keys.flatMap((key) => {
    const versions = versionsOf(store, nameOf(key), revision, revision);
    if (versions.length === 0) return [{ order: 0, event: deletionOf(key, revision) }];
    return versions.map((version) => ({ order: version.order, event: eventOf(version) }));
  });
  if (written.length > 1) {
    written.sort((a, b) => a.order - b.order || compareBytes(a.event.key, b.event.key));
  }
  return written.map(({ event }) => event);
}

const ORDER_BYTES = 4;

/**
 * Those of any revision, one by one, if `wants` their key. In steps, between which other revisions may come:
 * what this one wrote must be held.
 */
export function* visitEvents(
  history: HistoryReader,
  revision: number,
  wants: (key: Uint8Array) => boolean,
  pace: Pace,
  take: (event: KvEvent) => void,
): Steps<void> {
  // As values that sort as the events do.
  const places = new KeyValues();
  const writer = new ByteWriter();
  for (const key of history.store.changed.keysAt(revision)) {
    pace.spend(1);
    if (wants(key)) {
      const versions = history.versionsAt(nameOf(key), revision);
      for (const { order } of versions.length === 0 ? [{ order: 0 }] : versions) {
        const value = writer.u32(order).raw(key).take();
        places.add({ key, value, createRevision: 0, modRevision: 0, version: 0 });
        pace.spend(READ_WORK);
      }
    }
    if (pace.isDue) yield* pace.rest();
  }
  for (const index of yield* places.order(Infinity, "value", 1, pace)) {
    const { value } = places.at(index);
    const [key, order] = [value.slice(ORDER_BYTES), new ByteReader(value).u32()];
    const versions = history.versionsAt(nameOf(key), revision);
    const version = versions.find((each) => each.order === order);
    take(version === undefined ? deletionOf(key, revision) : eventOf(version));
    pace.spend(READ_WORK);
    if (pace.isDue) yield* pace.rest();
  }
}
