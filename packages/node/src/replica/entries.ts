/**
 * The log encoding of the entries that only a custom state machine's cluster has. The type codes
 * continue those of sessions/commands.ts:
 *
 *     0 5  time  entry               a command or a session entry, with the leader's clock
 *     0 6  version  seed             a switch to a version of the state machine
 *     0 7  first index  checksums    a checkpoint, with the agreed checksum of consecutive entries
 *
 * Numbers take eight bytes and checksums four (little-endian).
 */
import { EMPTY, ON_HEAP_BYTES_MAX, getU32, getU64, putU32, putU64 } from "@raftarium/bytes";

/** The checksums of consecutive log entries. */
export interface ChecksumRange {
  readonly firstIndex: number;
  readonly checksums: readonly number[];
}

export type ReplicaEntry =
  /** `timeMs` is 0 for an entry without a timestamp. */
  | { readonly kind: "command"; readonly timeMs: number; readonly bytes: Uint8Array }
  | { readonly kind: "switch"; readonly version: number; readonly seed: number }
  | ({ readonly kind: "checkpoint" } & ChecksumRange);

const [STAMPED, SWITCH, CHECKPOINT] = [5, 6, 7] as const;
/** The size of the type code and the first number. */
const HEAD_BYTES = 10;

/** Small entries share buffers, as Node.js's Buffers do, because allocating one costs a microsecond. */
const POOL_BYTES = 16 * 1024;
let pool = EMPTY;
let poolOffset = 0;

function allocate(length: number): Uint8Array {
  if (length <= ON_HEAP_BYTES_MAX || length > POOL_BYTES / 4) return new Uint8Array(length);
  if (poolOffset + length > pool.length) [pool, poolOffset] = [new Uint8Array(POOL_BYTES), 0];
  return pool.subarray(poolOffset, (poolOffset += length));
}

function entryOf(type: number, first: number, restBytes: number): Uint8Array {
  const bytes = allocate(HEAD_BYTES + restBytes);
  bytes[1] = type;
  putU64(bytes, 2, first);
  return bytes;
}

export function timestampedEntry(timeMs: number, entry: Uint8Array): Uint8Array {
  const bytes = entryOf(STAMPED, timeMs, entry.length);
  bytes.set(entry, HEAD_BYTES);
  return bytes;
}

export function versionSwitchEntry(version: number, seed: number): Uint8Array {
  const bytes = entryOf(SWITCH, version, 8);
  putU64(bytes, HEAD_BYTES, seed);
  return bytes;
}

export function checkpointEntry({ firstIndex, checksums }: ChecksumRange): Uint8Array {
  const bytes = entryOf(CHECKPOINT, firstIndex, 4 * checksums.length);
  bytes.set(encodeChecksums(checksums), HEAD_BYTES);
  return bytes;
}

export function encodeChecksums(checksums: readonly number[]): Uint8Array {
  const bytes = new Uint8Array(4 * checksums.length);
  for (let at = 0; at < checksums.length; at += 1) putU32(bytes, 4 * at, checksums[at]!);
  return bytes;
}

export function decodeChecksums(bytes: Uint8Array): number[] {
  const checksums: number[] = [];
  for (let at = 0; at < bytes.length; at += 4) checksums.push(getU32(bytes, at));
  return checksums;
}

export function isVersionSwitch(bytes: Uint8Array): boolean {
  return bytes[0] === 0 && bytes[1] === SWITCH;
}

/** Decodes a log entry. Clients cannot forge these types, because their commands are escaped. */
export function readReplicaEntry(bytes: Uint8Array): ReplicaEntry {
  switch (bytes[0] === 0 ? bytes[1] : null) {
    case STAMPED:
      return { kind: "command", timeMs: getU64(bytes, 2), bytes: bytes.subarray(HEAD_BYTES) };
    case SWITCH:
      return { kind: "switch", version: getU64(bytes, 2), seed: getU64(bytes, HEAD_BYTES) };
    case CHECKPOINT: {
      const checksums = decodeChecksums(bytes.subarray(HEAD_BYTES));
      return { kind: "checkpoint", firstIndex: getU64(bytes, 2), checksums };
    }
    case null:
    case undefined:
    default:
      return { kind: "command", timeMs: 0, bytes };
  }
}
