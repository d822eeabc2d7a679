/**
 * Encodes watch responses. Events are encoded in segments, and all watches that receive the same
 * events share the segments, so a response adds only its own id to them.
 */
import { knob } from "@raftarium/knobs";
import type { KvEvent } from "@raftarium/kv";
import { ChunkWriter, Chunks } from "../base/chunks.ts";
import { encodeHeader } from "./incremental-codec.ts";
import type { ResponderIdentity } from "./kv.ts";

/** The approximate encoded size of a key-value pair, excluding its key and value. */
const KEY_VALUE_BYTES = 32;
/** A segment ends at either limit, which bounds the work of encoding one. */
const SEGMENT_EVENTS_MAX = knob("watchEncoder.segmentEventsMax", 256, [1, 3]);
const SEGMENT_BYTES_MAX = knob("watchEncoder.segmentBytesMax", 256 * 1024, [50, 500]);
/** The cache of segments is emptied when it exceeds either limit. */
const CACHED_SEGMENTS_MAX = knob("watchEncoder.cachedSegmentsMax", 256, [2]);
const CACHED_BYTES_MAX = knob("watchEncoder.cachedBytesMax", 8 * 1024 * 1024, [300]);
/** A smaller segment is copied into one array, so that it does not retain a large write buffer. */
const JOINED_BYTES_MAX = knob("watchEncoder.joinedBytesMax", 16 * 1024, [50]);

/** Identifies a cached event without its values, which would retain blocks of the store. */
interface EventId extends Pick<KvEvent, "key" | "revision" | "order"> {
  readonly isPut: boolean;
  readonly hasPrevious: boolean;
}

interface Segment {
  readonly events: readonly EventId[];
  readonly withPrevious: boolean;
  readonly chunks: readonly Uint8Array[];
}

/** Encodes the watch responses of a node. */
export class WatchResponseEncoder {
  /** The recent segments, by the revision of their first event. */
  readonly #segments = new Map<number, Segment[]>();
  #segmentCount = 0;
  #cachedBytes = 0;
  #header: { revision: number; responder: ResponderIdentity; chunks: Chunks } | null = null;

  begin(withPrevious: boolean): WatchEventBatch {
    return new WatchEventBatch(this, withPrevious);
  }

  /**
   * Returns the encoded WatchResponse for one watch. `isFragment` is true if more events of the
   * same revision follow.
   */
  finish(
    batch: WatchEventBatch,
    watchId: bigint,
    responder: ResponderIdentity,
    isFragment: boolean,
  ): Chunks {
    const { revision } = batch;
    if (this.#header?.revision !== revision || this.#header.responder !== responder) {
      this.#header = { revision, responder, chunks: encodeHeader(revision, responder) };
    }
    const writer = new ChunkWriter();
    writer.message(1, this.#header.chunks);
    writer.id(2, watchId);
    writer.number(7, Number(isFragment));
    return new Chunks([...writer.finish().list, ...batch.encode()]);
  }

  /** Returns the encoding of consecutive events, from the cache if possible. */
  encodeSegment(events: readonly KvEvent[], withPrevious: boolean): readonly Uint8Array[] {
    const { revision } = events[0]!;
    const cached = this.#segments
      .get(revision)
      ?.findLast((each) => each.withPrevious === withPrevious && areSame(each.events, events));
    if (cached !== undefined) return cached.chunks;
    const writer = new ChunkWriter();
    for (const event of events) writer.event(11, event, withPrevious);
    const encoded = writer.finish();
    const isJoined = encoded.list.length > 1 && encoded.length < JOINED_BYTES_MAX.value;
    const chunks = isJoined ? [encoded.join()] : encoded.list;
    if (
      this.#segmentCount >= CACHED_SEGMENTS_MAX.value ||
      this.#cachedBytes >= CACHED_BYTES_MAX.value
    ) {
      this.#segments.clear();
      this.#segmentCount = 0;
      this.#cachedBytes = 0;
    }
    const segments = this.#segments.get(revision) ?? [];
    segments.push({ events: events.map(idOf), withPrevious, chunks });
    this.#segments.set(revision, segments);
    this.#segmentCount += 1;
    for (const event of events) this.#cachedBytes += sizeOf(event, withPrevious);
    return chunks;
  }
}

/** The events of one watch response. */
export class WatchEventBatch {
  /** The approximate encoded size of the events in bytes. */
  length = 0;
  /** The revision of the last event. */
  revision = 0;
  count = 0;
  readonly #encoder: WatchResponseEncoder;
  readonly #withPrevious: boolean;
  readonly #chunks: Uint8Array[] = [];
  #unencoded: KvEvent[] = [];
  #unencodedBytes = 0;

  constructor(encoder: WatchResponseEncoder, withPrevious: boolean) {
    this.#encoder = encoder;
    this.#withPrevious = withPrevious;
  }

  add(event: KvEvent): void {
    if (
      this.#unencoded.length >= SEGMENT_EVENTS_MAX.value ||
      this.#unencodedBytes >= SEGMENT_BYTES_MAX.value
    ) {
      this.encode();
    }
    const bytes = sizeOf(event, this.#withPrevious);
    this.#unencoded.push(event);
    this.#unencodedBytes += bytes;
    this.length += bytes;
    this.count += 1;
    this.revision = event.revision;
  }

  /** Returns the encoding of all events so far. */
  encode(): readonly Uint8Array[] {
    if (this.#unencoded.length === 0) return this.#chunks;
    this.#chunks.push(...this.#encoder.encodeSegment(this.#unencoded, this.#withPrevious));
    this.#unencoded = [];
    this.#unencodedBytes = 0;
    return this.#chunks;
  }
}

function sizeOf({ key, kv, prevKv }: KvEvent, withPrevious: boolean): number {
  const bytes = KEY_VALUE_BYTES + key.length + (kv?.value.length ?? 0);
  if (!withPrevious || prevKv === null) return bytes;
  return bytes + KEY_VALUE_BYTES + key.length + prevKv.value.length;
}

function idOf({ key, revision, order, kv, prevKv }: KvEvent): EventId {
  return { key, revision, order, isPut: kv !== null, hasPrevious: prevKv !== null };
}

function areSame(left: readonly EventId[], right: readonly KvEvent[]): boolean {
  return left.length === right.length && left.every((event, at) => isSame(event, right[at]!));
}

/**
 * Compares events by revision, order and key, because a watch that catches up has its own event
 * objects.
 */
function isSame(a: EventId, b: KvEvent): boolean {
  return (
    a.revision === b.revision &&
    a.order === b.order &&
    a.isPut === (b.kv !== null) &&
    a.hasPrevious === (b.prevKv !== null) &&
    a.key.length === b.key.length &&
    (a.key === b.key || a.key.every((byte, at) => byte === b.key[at]))
  );
}
