/**
 * The WAL frame format. Each write appends one frame, and a segment holds frames followed by zeros.
 *
 *     offset  bytes
 *          0      4  magic
 *          4      4  length of the body, without padding
 *          8      4  CRC-32C of the body
 *         12      4  chain: the header checksum of the previous frame
 *         16      4  this frame's own offset in the segment
 *         20      4  watermark: all bytes before this offset have been fsynced
 *         24      4  number of records in the body
 *         28      4  header checksum: CRC-32C of the preceding 28 bytes
 *         32      …  the body, zero-padded to a multiple of 8
 *
 * The watermark distinguishes a torn tail from corruption. Bytes below the watermark of any later
 * frame were durable, so acknowledged entries are lost if they are unreadable. Invalid bytes that
 * no watermark covers are treated as an unacknowledged write. A frame without records is a
 * *marker*: it records the watermark while the WAL is idle, and the next frame overwrites it.
 */
import { crc32c, getU32, putU32 } from "@raftarium/bytes";

export const FRAME_HEADER_BYTES = 32;
/** The ASCII bytes "RfLg" as a little-endian integer. */
const MAGIC = 0x674c_6652;

export interface FrameHeader {
  readonly bodyLength: number;
  readonly bodyCrc: number;
  readonly chain: number;
  readonly offset: number;
  readonly watermark: number;
  readonly recordCount: number;
  /** The checksum of the frame header. The next frame stores it in its `chain` field. */
  readonly checksum: number;
}

/** Rounds `size` up to a multiple of 8. */
export function align8(size: number): number {
  return Math.ceil(size / 8) * 8;
}

/** Returns the size of a frame with a body of this length, including header and padding. */
export function frameSize(bodyLength: number): number {
  return FRAME_HEADER_BYTES + align8(bodyLength);
}

/** Writes a frame header at offset `at` and returns its checksum. */
export function putFrameHeader(
  target: Uint8Array,
  at: number,
  header: Omit<FrameHeader, "checksum">,
): number {
  putU32(target, at, MAGIC);
  putU32(target, at + 4, header.bodyLength);
  putU32(target, at + 8, header.bodyCrc);
  putU32(target, at + 12, header.chain);
  putU32(target, at + 16, header.offset);
  putU32(target, at + 20, header.watermark);
  putU32(target, at + 24, header.recordCount);
  const checksum = crc32c(target, at, at + 28);
  putU32(target, at + 28, checksum);
  return checksum;
}

/**
 * Reads the frame header at offset `at`. Returns null if the header is absent, corrupt, or records
 * a different offset.
 */
export function getFrameHeader(source: Uint8Array, at: number): FrameHeader | null {
  if (at + FRAME_HEADER_BYTES > source.length) return null;
  if (getU32(source, at) !== MAGIC) return null;
  const checksum = getU32(source, at + 28);
  if (crc32c(source, at, at + 28) !== checksum) return null;
  const offset = getU32(source, at + 16);
  if (offset !== at) return null;
  return {
    bodyLength: getU32(source, at + 4),
    bodyCrc: getU32(source, at + 8),
    chain: getU32(source, at + 12),
    offset,
    watermark: getU32(source, at + 20),
    recordCount: getU32(source, at + 24),
    checksum,
  };
}

/** A byte range of a file, from `start` (inclusive) to `end` (exclusive). */
export interface ByteRange {
  readonly start: number;
  readonly end: number;
}

/**
 * Returns the byte ranges of a WAL segment that a later frame's watermark proves durable. Recovery
 * must detect a flipped bit in any of them. Used by tests that corrupt disks.
 */
export function provenRanges(segment: Uint8Array): readonly ByteRange[] {
  const frames: ByteRange[] = [];
  let watermark = 0;
  for (let at = 0; ;) {
    const header = getFrameHeader(segment, at);
    if (header === null) break;
    watermark = Math.max(watermark, header.watermark);
    // Exclude the padding, which no checksum covers.
    frames.push({ start: at, end: at + FRAME_HEADER_BYTES + header.bodyLength });
    at += frameSize(header.bodyLength);
  }
  return frames.filter(({ end }) => end <= watermark);
}

/**
 * Returns true if the segment has a valid first frame header, and false if it was only
 * preallocated.
 */
export function isBegun(segment: Uint8Array): boolean {
  return getFrameHeader(segment, 0) !== null;
}
