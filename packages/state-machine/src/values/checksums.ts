/**
 * The checksum of a log entry, by which replicas compare their outcomes. A byte-level state machine may
 * supply checksums. Those of a definition only say whether it rejected the command.
 */
import { ByteWriter, crc32c } from "@raftarium/bytes";

/**
 * Matches every checksum. It is used for Raft's own entries, for checkpoints, and for entries that
 * this node did not apply.
 */
export const UNKNOWN_CHECKSUM = 0;
export const REJECTED_CHECKSUM = 1;
export const UNCHANGED_CHECKSUM = 2;
/** The command wrote to the state. It may have written an equal value. */
export const CHANGED_CHECKSUM = 0xffff_ffff;

/**
 * Converts a state machine's hash or checksum to a 32-bit number that is none of the reserved values.
 *
 * @throws TypeError for a value that would not tell states apart
 */
export function checksumOf(hash: unknown): number {
  let bytes: Uint8Array;
  if (ArrayBuffer.isView(hash))
    bytes = new Uint8Array(hash.buffer, hash.byteOffset, hash.byteLength);
  else if (typeof hash === "number" || typeof hash === "bigint" || typeof hash === "string") {
    bytes = new ByteWriter().text(String(hash)).view();
  } else {
    throw new TypeError(
      `expected a hash, such as the checksum of apply, to be a number, a string or a Uint8Array, got ${typeof hash}`,
    );
  }
  return Math.min(Math.max(crc32c(bytes) >>> 0, UNCHANGED_CHECKSUM + 1), CHANGED_CHECKSUM - 1);
}

/** The checksums that a checkpoint records for a definition inside a byte-level wrapper. */
export const WRAPPED_REJECTED_CHECKSUM = checksumOf(REJECTED_CHECKSUM);
export const WRAPPED_CHANGED_CHECKSUM = checksumOf(CHANGED_CHECKSUM);

/** Returns true if two checksums show that an entry had different effects. */
export function differ(left: number, right: number): boolean {
  if (left === right || left === UNKNOWN_CHECKSUM || right === UNKNOWN_CHECKSUM) return false;
  const higher = Math.max(left, right);
  if (higher === CHANGED_CHECKSUM) return Math.min(left, right) === REJECTED_CHECKSUM;
  // A command that was rejected and one that changed nothing leave the same state.
  return higher > UNCHANGED_CHECKSUM;
}
