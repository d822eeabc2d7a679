/** Decompresses requests. Their size is bounded first, because a few kilobytes can expand a thousandfold. */
import { gunzipSync, inflateSync } from "node:zlib";
import { Status } from "@raftarium/protocol/rpc";
import { undecodedRequestError } from "./limits.ts";

const DEFLATE_RATIO_MAX = 1032;
/** A deflated message states no size, so it is measured if it expands to at most this size. */
const MEASURED_BYTES_MAX = 16 * 1024;

/**
 * Returns an upper bound on the decompressed size.
 *
 * @param encoding the value of the grpc-encoding header
 * @throws RpcError if the encoding is not supported
 */
export function decompressedBytesMaxOf(encoding: string | undefined, bytes: Buffer): number {
  // The last four bytes state the size (RFC 1952). A false size makes the decompression fail.
  if (encoding === "gzip") return bytes.length < 4 ? 0 : bytes.readUInt32LE(bytes.length - 4);
  if (encoding !== "deflate") {
    const text = `expected gzip or deflate as the grpc-encoding of a compressed message, got ${encoding ?? "none"}`;
    const isMissing = (encoding ?? "identity") === "identity";
    throw undecodedRequestError(text, isMissing ? Status.INTERNAL : Status.UNIMPLEMENTED);
  }
  try {
    return inflateSync(bytes, { maxOutputLength: MEASURED_BYTES_MAX }).length;
  } catch {
    return bytes.length * DEFLATE_RATIO_MAX;
  }
}

/** @throws RpcError if the data is invalid or expands beyond `maxOutputLength` */
export function decompress(
  encoding: string | undefined,
  bytes: Buffer,
  maxOutputLength: number,
): Buffer {
  // The result is a view of zlib's chunk, so the default size would retain 16 KiB for a small request.
  const chunkSize = Math.min(Math.max(64, maxOutputLength), 64 * 1024);
  try {
    return (encoding === "gzip" ? gunzipSync : inflateSync)(bytes, { maxOutputLength, chunkSize });
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code !== "ERR_BUFFER_TOO_LARGE")
      throw undecodedRequestError(`cannot decompress the request: ${message}`, Status.INTERNAL);
    const text = `Received message that decompresses to a size larger than ${maxOutputLength}`;
    throw undecodedRequestError(text, Status.RESOURCE_EXHAUSTED);
  }
}
