/**
 * Files and streams that people name: a film or a device may be among them, so no more is read than could be
 * meant.
 */
import { closeSync, openSync, readSync } from "node:fs";
import { encodingOf } from "@raftarium/protocol/file-text";

const PIECE_BYTES = 64 * 1024;
/** A configuration with a hundred peers and a page of comments takes a tenth of it; keys and tokens less. */
const SMALL_BYTES_MAX = 256 * 1024;
/** A system's list of authorities takes 220 kB, and companies add to it. */
const CERTIFICATES_BYTES_MAX = 4 * 1024 * 1024;

export class TooLongError extends Error {
  override readonly name = "TooLongError";

  constructor(bytesMax: number) {
    const kib = bytesMax / 1024;
    super(`expected at most ${kib < 1024 ? `${kib} KiB` : `${kib / 1024} MiB`}, got more`);
  }
}

/** @throws Error of the file system; TooLongError */
export function readFileUpTo(file: string, bytesMax: number): Buffer {
  const descriptor = openSync(file, "r");
  try {
    const pieces: Buffer[] = [];
    for (let length = 0; length <= bytesMax;) {
      const piece = Buffer.allocUnsafe(PIECE_BYTES);
      const count = readSync(descriptor, piece);
      if (count === 0) return Buffer.concat(pieces);
      pieces.push(piece.subarray(0, count));
      length += count;
    }
    throw new TooLongError(bytesMax);
  } finally {
    closeSync(descriptor);
  }
}

/** @throws as `readFileUpTo` does */
export function readSmallFile(file: string): Buffer {
  return readFileUpTo(file, SMALL_BYTES_MAX);
}

/**
 * Reads certificates or a key in PEM form. UTF-16 and byte order marks become the plain UTF-8 that OpenSSL reads.
 *
 * @throws as `readFileUpTo` does
 */
export function readCertificates(file: string): Buffer {
  const bytes = readFileUpTo(file, CERTIFICATES_BYTES_MAX);
  return Buffer.from(new TextDecoder(encodingOf(bytes)).decode(bytes));
}

/** @throws TooLongError, once there was more */
export async function* upTo<Piece extends string | Uint8Array>(
  stream: AsyncIterable<Piece>,
  bytesMax: number,
): AsyncGenerator<Piece> {
  let length = 0;
  for await (const piece of stream) {
    length += piece.length;
    if (length > bytesMax) throw new TooLongError(bytesMax);
    yield piece;
  }
}
