/** Decompresses requests. Their size is bounded first, because a few kilobytes can expand a thousandfold. */
import { gunzipSync, inflateSync } from "node:zlib";

export interface Decompressor {
  /** Returns an upper bound on the decompressed size, without decompressing. */
  bytesMaxOf(compressed: Buffer): number;
  /** Throws if the data is invalid or expands beyond `maxOutputLength`. */
  decompress(compressed: Buffer, options: { maxOutputLength: number }): Buffer;
}

const DEFLATE_RATIO_MAX = 1032;

/** The decompressors by the value of the grpc-encoding header. */
export const DECOMPRESSORS: ReadonlyMap<unknown, Decompressor> = new Map([
  [
    "gzip",
    {
      // The last four bytes state the size (RFC 1952). A false size makes the decompression fail.
      bytesMaxOf: (bytes: Buffer) => (bytes.length < 4 ? 0 : bytes.readUInt32LE(bytes.length - 4)),
      decompress: gunzipSync,
    },
  ],
  [
    "deflate",
    { bytesMaxOf: (bytes: Buffer) => bytes.length * DEFLATE_RATIO_MAX, decompress: inflateSync },
  ],
]);
