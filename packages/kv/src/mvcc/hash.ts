/** A checksum of the keys, by which nodes can be compared. */
import { ByteWriter, crc32c } from "@raftarium/bytes";
import { writeId } from "./entry-bytes.ts";
import { checkRevision, visitRange } from "./range.ts";
import { BYTES_PER_WORK, Pace, READ_WORK, type Steps } from "../steps.ts";
import type { Store } from "./store.ts";
import type { KeyValue, KvFailure } from "../types.ts";

const ALL = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) };
/** Keys are gathered up to so many bytes. */
const PIECE_BYTES = 64 * 1024;

export interface KvHash {
  readonly ok: true;
  readonly hash: number;
  readonly revision: number;
  /** The newest, and the compacted one, when it began. */
  readonly currentRevision: number;
  readonly compactedRevision: number;
}

/** @param asked 0 or less: the newest revision */
export function* hashAt(store: Store, asked: number): Steps<KvHash | KvFailure> {
  const refused = checkRevision(store, asked);
  if (refused !== null) return refused;
  const { revision: currentRevision, compactedRevision } = store;
  const revision = asked > 0 ? asked : currentRevision;
  const release = store.hold();
  try {
    const hash = yield* hashKeys(store, revision);
    return { ok: true, hash, revision, currentRevision, compactedRevision };
  } finally {
    release();
  }
}

/** CRC-32C of all keys that lived at a revision, whatever was compacted since. */
function* hashKeys(store: Store, revision: number): Steps<number> {
  const pace = new Pace();
  const writer = new ByteWriter(PIECE_BYTES);
  let hash = 0;
  const take = (): void => {
    hash = crc32c(writer.view(), 0, writer.length, hash);
    writer.clear();
  };
  const visit = (kv: KeyValue): boolean => {
    pace.spend(READ_WORK + (kv.key.length + kv.value.length) / BYTES_PER_WORK);
    writer.bytes(kv.key).varint(kv.createRevision).varint(kv.modRevision).varint(kv.version);
    writer.bytes(kv.value);
    writeId(writer, kv.lease ?? 0n);
    if (writer.length >= PIECE_BYTES) take();
    return true;
  };
  yield* visitRange(store, ALL, revision, pace, visit);
  take();
  return hash;
}
