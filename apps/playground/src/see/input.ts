/** Reads and decodes the input of `raftarium see`, from files or standard input. */
import { createReadStream } from "node:fs";
import type { Readable } from "node:stream";
import type { Reader } from "@raftarium/any-raft";
import { encodingOf } from "@raftarium/protocol/file-text";

/** Thrown when an input file cannot be read as text. */
export class UnreadableError extends Error {
  override readonly name = "UnreadableError";
}

/** Returns a streaming text decoder that detects the encoding from the first bytes. */
export function createDecoder(): (chunk: Uint8Array, isLast?: boolean) => string {
  let decoder: InstanceType<typeof TextDecoder> | null = null;
  return (chunk, isLast = false) => {
    if (decoder === null && chunk.length > 0) decoder = new TextDecoder(encodingOf(chunk));
    return decoder?.decode(chunk, { stream: !isLast }) ?? "";
  };
}

/**
 * A NUL within this many leading characters marks a binary file. Later NULs are allowed, since a
 * power loss can leave them in a log.
 */
const BINARY_CHECK_LENGTH = 1000;

/** Yields a file's text in chunks. @throws UnreadableError */
async function* readText(file: string): AsyncGenerator<string> {
  const decode = createDecoder();
  let isFirstChunk = true;
  try {
    for await (const chunk of createReadStream(file)) {
      const text = decode(chunk as Buffer);
      const isText = !isFirstChunk || !text.slice(0, BINARY_CHECK_LENGTH).includes("\0");
      if (!isText) throw new Error("binary data");
      isFirstChunk = false;
      yield text;
    }
    yield decode(new Uint8Array(), true);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const got = code === "ENOENT" ? "no such file" : code === "EISDIR" ? "a directory" : message;
    throw new UnreadableError(`cannot read ${file}: expected a text file, got ${got}`, {
      cause: error,
    });
  }
}

/**
 * Feeds the files to `reader` chunk by chunk on demand, so that no file is held in memory. @throws
 * UnreadableError
 */
export async function readFilesInto(reader: Reader, files: readonly string[]): Promise<void> {
  const texts = files.map(readText);
  for (let source = reader.wants(); source !== null; source = reader.wants()) {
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
