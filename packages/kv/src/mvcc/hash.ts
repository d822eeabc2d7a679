/** Computes a checksum of the store at a revision, for comparing replicas (etcd's HashKV). */
import { ByteWriter, crc32c } from "@raftarium/bytes";
import { knob } from "@raftarium/knobs";
import { writeLeaseId } from "./entry-codec.ts";
import { checkRevision, visitRange } from "./range.ts";
import { BYTES_PER_WORK_UNIT, WorkBudget, WORK_UNITS_PER_READ, type Steps } from "../steps.ts";
import type { Store } from "./store.ts";
import type { KeyValue, KvFailure } from "../types.ts";

const ALL = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) };
/** Encoded keys are buffered up to this size before they are hashed. */
const CHUNK_BYTES = knob("kvHash.chunkBytes", 64 * 1024, [16, 500]);

export interface KvHash {
  readonly ok: true;
  readonly hash: number;
  readonly revision: number;
  /** The store's revision when hashing started. `compactedRevision` is from the same moment. */
  readonly currentRevision: number;
  readonly compactedRevision: number;
}

/** Hashes the store at the requested revision. 0 or less means the latest revision. */
export function* hashAt(store: Store, requestedRevision: number): Steps<KvHash | KvFailure> {
  const error = checkRevision(store, requestedRevision);
  if (error !== null) return error;
  const { revision: currentRevision, compactedRevision } = store;
  const revision = requestedRevision > 0 ? requestedRevision : currentRevision;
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
  const budget = new WorkBudget();
  const writer = new ByteWriter(CHUNK_BYTES.value);
  let hash = 0;
  const flush = (): void => {
    hash = crc32c(writer.view(), 0, writer.length, hash);
    writer.clear();
  };
  const visit = (kv: KeyValue): boolean => {
    budget.spend(WORK_UNITS_PER_READ + (kv.key.length + kv.value.length) / BYTES_PER_WORK_UNIT);
    writer.bytes(kv.key).varint(kv.createRevision).varint(kv.modRevision).varint(kv.version);
    writer.bytes(kv.value);
    writeLeaseId(writer, kv.lease ?? 0n);
    if (writer.length >= CHUNK_BYTES.value) flush();
    return true;
  };
  yield* visitRange(store, ALL, revision, budget, visit);
  flush();
  return hash;
}
