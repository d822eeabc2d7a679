/**
 * Reads user-specified files and streams with a size limit, because a path may name a huge file or
 * an endless device by mistake.
 */
import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { TEXT_BYTES_MAX, textOfFile } from "@raftarium/bytes/file-text";

const CHUNK_BYTES = 64 * 1024;
/**
 * The size limit for configuration, key and token files. A configuration with 100 peers and a page
 * of comments uses a tenth of this limit.
 */
const SMALL_BYTES_MAX = 256 * 1024;
/**
 * The size limit for PEM files. A system CA bundle is about 220 kB, and companies add their own CAs
 * to it.
 */
const CERTIFICATES_BYTES_MAX = 4 * 1024 * 1024;

export class TooLongError extends Error {
  override readonly name = "TooLongError";

  constructor(bytesMax: number) {
    const kib = bytesMax / 1024;
    super(`expected at most ${kib < 1024 ? `${kib} KiB` : `${kib / 1024} MiB`}, got more`);
  }
}

/**
 * Reads a file of at most `bytesMax` bytes.
 *
 * @throws TooLongError if the file is larger, or a file system error if it is unreadable.
 */
export function readFileUpTo(file: string, bytesMax: number = TEXT_BYTES_MAX): Buffer {
  const descriptor = openSync(file, "r");
  try {
    if (fstatSync(descriptor).size > bytesMax) throw new TooLongError(bytesMax);
    const chunks: Buffer[] = [];
    const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
    for (let length = 0; length <= bytesMax;) {
      const count = readSync(descriptor, chunk);
      if (count === 0) return Buffer.concat(chunks);
      chunks.push(Buffer.copyBytesFrom(chunk, 0, count));
      length += count;
    }
    throw new TooLongError(bytesMax);
  } finally {
    closeSync(descriptor);
  }
}

/** Returns the first `length` bytes of a regular file, or all of a shorter one. */
export function readFileStart(file: string, length: number): Buffer {
  const descriptor = openSync(file, "r");
  try {
    const start = Buffer.alloc(length);
    return start.subarray(0, readSync(descriptor, start));
  } finally {
    closeSync(descriptor);
  }
}

/** Reads a configuration, key or token file. Throws the same errors as `readFileUpTo`. */
export function readSmallFile(file: string): Buffer {
  return readFileUpTo(file, SMALL_BYTES_MAX);
}

/** Reads a small file that Raftarium wrote, such as a record in a data directory. Errors name it. */
export function readSmallText(file: string, bytesMax: number = SMALL_BYTES_MAX): string {
  try {
    return readFileUpTo(file, bytesMax).toString();
  } catch (cause) {
    if (!(cause instanceof TooLongError)) throw cause;
    throw new Error(`cannot read ${file}: ${cause.message}; restore that file`, { cause });
  }
}

/**
 * Reads certificates or a key in PEM format. Returns the plain UTF-8 that OpenSSL requires.
 * Throws the same errors as `readFileUpTo` and `textOfFile`.
 */
export function readCertificates(file: string): Buffer {
  return Buffer.from(textOfFile(readFileUpTo(file, CERTIFICATES_BYTES_MAX)));
}

/**
 * Yields the chunks of a stream, and throws TooLongError as soon as their total length exceeds
 * `bytesMax`.
 */
export async function* limitStream<Chunk extends string | Uint8Array>(
  stream: AsyncIterable<Chunk>,
  bytesMax: number,
): AsyncGenerator<Chunk> {
  let length = 0;
  for await (const chunk of stream) {
    length += chunk.length;
    if (length > bytesMax) throw new TooLongError(bytesMax);
    yield chunk;
  }
}
