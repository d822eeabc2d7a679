/**
 * The header with which a snapshot begins once the cluster has switched to a version. Earlier
 * releases refuse such a snapshot, and so cannot misread the entries that follow it.
 */
import { getU64, putU64 } from "@raftarium/bytes";

/** The replicated state that the header holds. */
export interface ReplicaState {
  /** The state machine version that is in use, or 0 before the first version switch. */
  readonly version: number;
  readonly seed: number;
  /** The highest timestamp so far. */
  readonly timeMs: number;
  /** The index of the last command that reached the state machine. */
  readonly commandIndex: number;
}

const MAGIC = [0x52, 0x53, 0x56, 1] as const;
const FIELDS = ["version", "seed", "timeMs", "commandIndex"] as const;
const HEADER_BYTES = MAGIC.length + 8 * FIELDS.length;

export function encodeReplicaHeader(state: ReplicaState): Uint8Array {
  const bytes = new Uint8Array(HEADER_BYTES);
  bytes.set(MAGIC);
  for (const [at, field] of FIELDS.entries()) putU64(bytes, MAGIC.length + 8 * at, state[field]);
  return bytes;
}

/** Returns the size of the header with which a snapshot begins, or 0 if it has none. */
export function headerBytesIn(start: Uint8Array): number {
  return MAGIC.every((byte, at) => start[at] === byte) ? HEADER_BYTES : 0;
}

/** Returns the header's contents, null if there is no header, or undefined if `start` is too short. */
export function decodeReplicaHeader(start: Uint8Array): ReplicaState | null | undefined {
  if (start.length < MAGIC.length || start.length < headerBytesIn(start)) return undefined;
  if (headerBytesIn(start) === 0) return null;
  const field = (at: number): number => getU64(start, MAGIC.length + 8 * at);
  return { version: field(0), seed: field(1), timeMs: field(2), commandIndex: field(3) };
}
