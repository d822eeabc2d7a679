import { FRAME_HEADER_BYTES, frameSize, getFrameHeader } from "./frame.ts";

/** A byte range of a file, from `start` (inclusive) to `end` (exclusive). */
export interface ByteRange {
  readonly start: number;
  readonly end: number;
}

/**
 * Returns the byte ranges of a WAL segment that a later watermark proves durable. Recovery must
 * detect a flipped bit in any of them. Used by tests that corrupt disks.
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
