/**
 * Compresses text into gzip members that store their own length in an extra field (RFC 1952,
 * section 2.3.1.1). A reader can find each member without decompressing the earlier ones, while
 * other programs see the concatenated members as one ordinary gzip file.
 */
import { concatenateBytes } from "@raftarium/bytes";
import { TEXT_BYTES_MAX, FILE_TOO_LARGE_MESSAGE } from "@raftarium/bytes/file-text";

const HEADER_BYTES = 10;
const FLAGS_AT = 3;
const HAS_EXTRA = 4;
/**
 * The two-byte id of our subfield in the gzip header's extra field. The id is followed by the
 * subfield's length and the length of the whole gzip member.
 */
const SUBFIELD_ID = [0x52, 0x66] as const;
const FIELD_BYTES = 8;
const EXTRA_BYTES = 2 + FIELD_BYTES;
const LENGTH_AT = HEADER_BYTES + 6;
const BODY_AT = HEADER_BYTES + EXTRA_BYTES;

/** A transform stream holds the whole output of one chunk, so a chunk must be small. */
const CHUNK_BYTES = 65_536;

/** Streams bytes without a `Blob`, which costs a browser a round trip to another process. */
function streamOf(bytes: Uint8Array<ArrayBuffer>): ReadableStream<Uint8Array<ArrayBuffer>> {
  return new ReadableStream({
    start(controller) {
      for (let at = 0; at < bytes.length; at += CHUNK_BYTES)
        controller.enqueue(bytes.subarray(at, at + CHUNK_BYTES));
      controller.close();
    },
  });
}

/**
 * Pipes bytes through a transform stream and collects the output.
 * @throws RangeError as soon as the output exceeds `bytesMax`.
 */
export async function transformBytes(
  bytes: Uint8Array<ArrayBuffer>,
  through: ReadableWritablePair<Uint8Array<ArrayBuffer>, Uint8Array<ArrayBuffer>>,
  bytesMax = Infinity,
): Promise<Uint8Array<ArrayBuffer>> {
  const reader = streamOf(bytes).pipeThrough(through).getReader();
  const parts: Uint8Array<ArrayBuffer>[] = [];
  let count = 0;
  for (;;) {
    const { done, value } = await reader.read();
    if (done) break;
    parts.push(value);
    count += value.length;
    if (count <= bytesMax) continue;
    await reader.cancel();
    throw new RangeError(
      bytesMax === TEXT_BYTES_MAX ? FILE_TOO_LARGE_MESSAGE : `got more than ${bytesMax} bytes`,
    );
  }
  return concatenateBytes(parts);
}

export async function compressText(text: string): Promise<Uint8Array<ArrayBuffer>> {
  return withMemberLength(
    await transformBytes(new TextEncoder().encode(text), new CompressionStream("gzip")),
  );
}

/**
 * Adds the length field to a gzip member.
 * @param plain gzip output whose header has no optional fields.
 */
export function withMemberLength(plain: Uint8Array): Uint8Array<ArrayBuffer> {
  const member = new Uint8Array(plain.length + EXTRA_BYTES);
  const view = new DataView(member.buffer);
  member.set(plain.subarray(0, HEADER_BYTES));
  member.set(plain.subarray(HEADER_BYTES), BODY_AT);
  view.setUint8(FLAGS_AT, HAS_EXTRA);
  view.setUint16(HEADER_BYTES, FIELD_BYTES, true);
  member.set(SUBFIELD_ID, HEADER_BYTES + 2);
  view.setUint16(HEADER_BYTES + 4, 4, true);
  view.setUint32(LENGTH_AT, member.length, true);
  return member;
}

/**
 * Decompresses one member or any ordinary gzip file. Rejects if the data is corrupt or too large.
 */
export async function decompressText(compressed: Uint8Array<ArrayBuffer>): Promise<string> {
  return new TextDecoder().decode(await decompressBytes(compressed));
}

export function decompressBytes(
  compressed: Uint8Array<ArrayBuffer>,
): Promise<Uint8Array<ArrayBuffer>> {
  return transformBytes(compressed, new DecompressionStream("gzip"), TEXT_BYTES_MAX);
}

export function isGzip([first, second]: Uint8Array): boolean {
  return first === 0x1f && second === 0x8b;
}

/** Returns a file's contents as a stream, decompressing them if the file is gzipped. */
export async function decompressedStream(
  file: Blob,
): Promise<ReadableStream<Uint8Array<ArrayBuffer>>> {
  const isCompressed = isGzip(new Uint8Array(await file.slice(0, 2).arrayBuffer()));
  return isCompressed ? file.stream().pipeThrough(new DecompressionStream("gzip")) : file.stream();
}

/**
 * Returns the stored length of the gzip member at offset `at`, or null if no member with a length
 * field starts there.
 */
function lengthAt(bytes: Uint8Array, at: number): number | null {
  const header = bytes.subarray(at, at + BODY_AT);
  const hasLengthField =
    header.length === BODY_AT &&
    isGzip(header) &&
    header[FLAGS_AT] === HAS_EXTRA &&
    SUBFIELD_ID.every((letter, index) => header[HEADER_BYTES + 2 + index] === letter);
  if (!hasLengthField) return null;
  const length = new DataView(bytes.buffer, bytes.byteOffset + at + LENGTH_AT).getUint32(0, true);
  return length > BODY_AT ? length : null;
}

export interface GzipMembers {
  readonly members: readonly Uint8Array<ArrayBuffer>[];
  /** The bytes after the last complete gzip member. */
  readonly rest: Uint8Array;
}

/**
 * Splits a gzip file into its members. Returns null if the file does not start with a member that
 * has a length field.
 */
export function splitGzipMembers(bytes: Uint8Array<ArrayBuffer>): GzipMembers | null {
  const members: Uint8Array<ArrayBuffer>[] = [];
  let at = 0;
  for (;;) {
    const length = lengthAt(bytes, at);
    if (length === null || at + length > bytes.length) break;
    members.push(bytes.subarray(at, at + length));
    at += length;
  }
  if (members.length === 0 && lengthAt(bytes, 0) === null) return null;
  return { members, rest: bytes.subarray(at) };
}
