/** Parses the frames of one WAL segment and distinguishes a torn tail from corruption. */
import { crc32c, getU32 } from "@raftarium/bytes";

import { FRAME_HEADER_BYTES, frameSize, getFrameHeader } from "./frame.ts";
import { decodeRecords, type LogChange, type LogRecord, type SegmentRecord } from "./records.ts";

/** The result of scanning one WAL segment. */
export interface SegmentScan {
  /**
   * The record that starts the segment, or null if the first frame is invalid because the segment
   * is unused or corrupt.
   */
  readonly segment: SegmentRecord | null;
  /**
   * The `chain` field of the first frame, which holds the last checksum of the previous segment.
   */
  readonly previousChain: number;
  /** The records of all valid frames, excluding the segment record. */
  readonly records: readonly LogChange[];
  /** The offset at which the valid frames end and the next frame would be written. */
  readonly end: number;
  /** The checksum of the last valid frame. */
  readonly chain: number;
  /** The checksum of the frame that ends at `expectedEnd`, or null if no frame ends there. */
  readonly chainAtExpectedEnd: number | null;
  /**
   * The bytes of valid frames that no later frame's watermark proves durable. Recovery must rewrite
   * them before relying on them.
   */
  readonly unproven: Uint8Array;
  /**
   * True if anything other than zeros or a marker frame follows `end`, which indicates a torn tail
   * or corruption.
   */
  readonly dirty: boolean;
  /** Explains why there is no valid frame at `end`. Meaningful only if `dirty` is true. */
  readonly reason: string;
  /**
   * A later frame whose durability watermark exceeds `end`, which proves that the invalid bytes at
   * `end` were once durable. Null if there is no such frame.
   */
  readonly evidence: { readonly offset: number; readonly watermark: number } | null;
}

/** Reads frames up to the first invalid one, and then classifies the rest of the segment. */
export function scanSegment(bytes: Uint8Array, expectedEnd: number | null = null): SegmentScan {
  let segment: SegmentRecord | null = null;
  let previousChain = 0;
  const records: LogChange[] = [];
  let end = 0;
  let chain = 0;
  let chainAtExpectedEnd: number | null = null;
  let watermark = 0;
  let tailFrom = 0;
  let reason: string;
  let evidence: { offset: number; watermark: number } | null = null;
  for (;;) {
    const frame = readFrame(bytes, end, end === 0 ? null : chain);
    tailFrom = end;
    if (typeof frame === "string") {
      reason = frame;
      break;
    }
    watermark = Math.max(watermark, frame.watermark);
    if (frame.records === null) {
      // A crash cannot produce a frame with valid checksums and undecodable records, so treat it as
      // corruption and never truncate it.
      reason = "the frame's records cannot be decoded";
      evidence = { offset: end, watermark: end + frame.size };
      break;
    }
    if (frame.records.length === 0) {
      reason = "expected only zeros after a marker frame, found other bytes";
      tailFrom = end + FRAME_HEADER_BYTES;
      break;
    }
    if (end === 0) {
      const first = frame.records[0]!;
      if (first.type !== "segment") {
        reason = "the first record is not a segment record";
        break;
      }
      segment = first;
      previousChain = frame.previousChain;
    }
    for (const record of frame.records) if (record.type !== "segment") records.push(record);
    chain = frame.chain;
    end += frame.size;
    if (end === expectedEnd) chainAtExpectedEnd = chain;
  }
  const dirty = !isZero(bytes, tailFrom);
  if (dirty) evidence ??= findWatermarkBeyond(bytes, end);
  const unproven = bytes.slice(watermark, end);
  return {
    segment,
    previousChain,
    records,
    end,
    chain,
    chainAtExpectedEnd,
    unproven,
    dirty,
    reason,
    evidence,
  };
}

interface Frame {
  /** The frame's records, or null if they cannot be decoded although the checksum is valid. */
  readonly records: readonly LogRecord[] | null;
  readonly previousChain: number;
  readonly chain: number;
  readonly watermark: number;
  readonly size: number;
}

/**
 * Returns the frame at offset `at`, or the reason why it is invalid. If `chain` is null, the
 * checksum chain is not checked.
 */
function readFrame(bytes: Uint8Array, at: number, chain: number | null): Frame | string {
  const header = getFrameHeader(bytes, at);
  if (header === null) return "no valid frame header";
  if (chain !== null && header.chain !== chain) {
    return `expected a frame that follows checksum ${chain}, got one that follows ${header.chain}`;
  }
  const bodyStart = at + FRAME_HEADER_BYTES;
  const bodyEnd = bodyStart + header.bodyLength;
  const size = frameSize(header.bodyLength);
  if (at + size > bytes.length) return `the frame's body ends beyond the file (${at + size} bytes)`;
  if (crc32c(bytes, bodyStart, bodyEnd) !== header.bodyCrc) {
    return "the checksum of the frame's body does not match";
  }
  const records = decodeRecords(bytes, bodyStart, bodyEnd, header.recordCount);
  const { watermark, checksum } = header;
  return { records, previousChain: header.chain, chain: checksum, watermark, size };
}

function isZero(bytes: Uint8Array, from: number): boolean {
  let at = from;
  // Compare eight bytes at a time, because this loop covers nearly all of a new segment.
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  for (; at + 8 <= bytes.length; at += 8) {
    if ((view.getInt32(at, true) | view.getInt32(at + 4, true)) !== 0) return false;
  }
  for (; at < bytes.length; at += 1) if (bytes[at] !== 0) return false;
  return true;
}

/**
 * Searches every aligned position for a frame whose watermark shows that the bytes at `offset` were
 * fsynced.
 */
function findWatermarkBeyond(
  bytes: Uint8Array,
  offset: number,
): { offset: number; watermark: number } | null {
  for (let at = offset; at + FRAME_HEADER_BYTES <= bytes.length; at += 8) {
    // Test the watermark before computing the checksum, because this cheap test or the magic number
    // rules out nearly all positions.
    if (getU32(bytes, at + 20) <= offset) continue;
    const header = getFrameHeader(bytes, at);
    if (header !== null && header.watermark > offset) {
      return { offset: at, watermark: header.watermark };
    }
  }
  return null;
}
