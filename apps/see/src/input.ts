/** Reads and decodes the input of `raftarium see`, from files or standard input. */
import { createReadStream } from "node:fs";
import { Readable, pipeline } from "node:stream";
import { createGunzip } from "node:zlib";
import type { RaftLogReader } from "@raftarium/see";
import { createTextDecoder } from "@raftarium/bytes/file-text";

/** Thrown when the input cannot be read as text. */
export class UnreadableInputError extends Error {
  override readonly name = "UnreadableInputError";
}

/** The number of leading characters of a chunk that decide whether it is text. */
const SAMPLE_LENGTH = 1000;
/**
 * Binary data after the start of the input is tolerated up to this many consecutive bytes, since a
 * power loss can leave NULs in a log, and a program may print a snapshot.
 */
const BINARY_BYTES_MAX = 16 * 1024 * 1024;
// oxlint-disable-next-line no-control-regex -- control characters are what distinguishes binary data
const CONTROL_CHARACTER = /[\0-\x06\x0e-\x1a\x1c-\x1f]/g;

/**
 * Detects binary data by its control characters, which make up a tenth of random bytes but are rare
 * in text of any encoding.
 */
function isBinary(text: string): boolean {
  const sample = text.slice(0, SAMPLE_LENGTH);
  const shareOf = (pattern: RegExp): number => (sample.match(pattern)?.length ?? 0) / sample.length;
  return shareOf(CONTROL_CHARACTER) > 0.05 || shareOf(/\ufffd/g) > 0.9;
}

/**
 * Returns a streaming text decoder, which tolerates invalid bytes inside text. The decoder
 * throws an UnreadableInputError for binary data.
 */
export function createDecoder(name: string): (chunk: Uint8Array, isLast?: boolean) => string {
  let decoder: ReturnType<typeof createTextDecoder> | null = null;
  let binaryBytes = 0;
  return (chunk, isLast = false) => {
    const isFirst = decoder === null;
    if (isFirst && chunk.length > 0) decoder = createTextDecoder(chunk);
    const text = decoder?.decode(chunk, { stream: !isLast }) ?? "";
    binaryBytes = isBinary(text) ? binaryBytes + chunk.length : 0;
    const beginsAsBinary =
      isFirst && (binaryBytes > 0 || text.slice(0, SAMPLE_LENGTH).includes("\0"));
    if (beginsAsBinary || binaryBytes > BINARY_BYTES_MAX) {
      throw new UnreadableInputError(
        `cannot read ${name}: expected a text file, got binary data; if it is text, save it as UTF-8`,
      );
    }
    return text;
  };
}

/** Yields a file's bytes in chunks, decompressed if it is a gzip file. */
export async function* readBytes(file: string): AsyncGenerator<Buffer> {
  const chunks: AsyncIterableIterator<Buffer> = createReadStream(file)[Symbol.asyncIterator]();
  const first = await chunks.next();
  if (first.done === true) return;
  async function* all(head: Buffer): AsyncGenerator<Buffer> {
    yield head;
    yield* chunks;
  }
  const isGzip = first.value[0] === 0x1f && first.value[1] === 0x8b;
  const bytes = all(first.value);
  try {
    // A failure destroys the last stream of the pipeline, whose iterator then throws.
    yield* isGzip ? pipeline(Readable.from(bytes), createGunzip(), () => {}) : bytes;
  } finally {
    await chunks.return?.();
  }
}

/** Yields a file's text in chunks. @throws UnreadableInputError */
async function* readText(file: string): AsyncGenerator<string> {
  const decode = createDecoder(file);
  try {
    for await (const chunk of readBytes(file)) yield decode(chunk);
    yield decode(new Uint8Array(), true);
  } catch (error) {
    if (error instanceof UnreadableInputError) throw error;
    const { code, message } = error as NodeJS.ErrnoException;
    const got = code === "ENOENT" ? "no such file" : code === "EISDIR" ? "a directory" : message;
    throw new UnreadableInputError(`cannot read ${file}: expected a text file, got ${got}`, {
      cause: error,
    });
  }
}

/**
 * Feeds the files to `reader` chunk by chunk on demand, so that no file is held in memory, until
 * they end or `signal` aborts.
 *
 * @throws UnreadableInputError
 */
export async function readFilesInto(
  reader: RaftLogReader,
  files: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const texts = files.map(readText);
  for (let source = reader.wants(); source !== null && !signal.aborted; source = reader.wants()) {
    const chunk = await texts[source]?.next();
    if (chunk === undefined || chunk.done === true) reader.end(source);
    else reader.read(chunk.value, source);
  }
}

/** Passes each chunk of `input` to `onChunk` until the input ends or `signal` aborts. */
export async function readInput(
  input: Readable,
  signal: AbortSignal,
  onChunk: (chunk: Buffer) => Promise<void> | void,
): Promise<void> {
  const stop = () => input.destroy();
  signal.addEventListener("abort", stop);
  try {
    for await (const chunk of input) await onChunk(chunk as Buffer);
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    signal.removeEventListener("abort", stop);
  }
}
