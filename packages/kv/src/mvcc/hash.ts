/** Computes a checksum of the store at a revision, for comparing replicas (etcd's HashKV). */
import { ByteWriter, crc32c } from "@raftarium/bytes";
import { writeId } from "./entry-bytes.ts";
import { checkRevision, visitRange } from "./range.ts";
import { BYTES_PER_WORK, Pace, READ_WORK, type Steps } from "../steps.ts";
import type { Store } from "./store.ts";
import type { KeyValue, KvFailure } from "../types.ts";

const ALL = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) };
/** Encoded keys are buffered up to this size before they are hashed. */
const PIECE_BYTES = 64 * 1024;

export interface KvHash {
  readonly ok: true;
  readonly hash: number;
  readonly revision: number;
  /** The store's revision when hashing started. `compactedRevision` is from the same moment. */
  readonly currentRevision: number;
  readonly compactedRevision: number;
}

/** Hashes the store at the requested revision. 0 or less means the latest revision. */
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

/**
 * Returns the CRC-32C of all keys that existed at `revision`. Compaction does not change the
 * result.
 */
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
