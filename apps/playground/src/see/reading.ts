/** Reads files and standard input, and gives their text to whoever wants it. */
import { createReadStream } from "node:fs";
import type { Readable } from "node:stream";
import type { Reader } from "@raftarium/any-raft";
import { encodingOf } from "@raftarium/protocol/file-text";

/** Why a file can't be read, in a sentence. */
export class UnreadableError extends Error {
  override readonly name = "UnreadableError";
}

/** Decodes text that comes in pieces, by what its first bytes say. */
export function createDecoder(): (chunk: Uint8Array, isLast?: boolean) => string {
  let decoder: InstanceType<typeof TextDecoder> | null = null;
  return (chunk, isLast = false) => {
    if (decoder === null && chunk.length > 0) decoder = new TextDecoder(encodingOf(chunk));
    return decoder?.decode(chunk, { stream: !isLast }) ?? "";
  };
}

/** Text hasn't a zero there. Further on, a log may have some where its machine lost power. */
const BEGINNING_LENGTH = 1000;

/** A piece of text after the other. @throws UnreadableError */
async function* textOf(file: string): AsyncGenerator<string> {
  const decode = createDecoder();
  let isBeginning = true;
  try {
    for await (const chunk of createReadStream(file)) {
      const text = decode(chunk as Buffer);
      const isText = !isBeginning || !text.slice(0, BEGINNING_LENGTH).includes("\0");
      if (!isText) throw new Error("other bytes");
      isBeginning = false;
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

/** Each as far as it is needed, so that none is in memory as a whole. @throws UnreadableError */
export async function readFilesInto(reader: Reader, files: readonly string[]): Promise<void> {
  const texts = files.map(textOf);
  for (let source = reader.wants(); source !== null; source = reader.wants()) {
    const piece = await texts[source]?.next();
    if (piece === undefined || piece.done === true) reader.end(source);
    else reader.read(piece.value, source);
  }
}

/** Until it is over, or `signal` ends it. */
export async function readInput(
  input: Readable,
  signal: AbortSignal,
  take: (chunk: Buffer) => Promise<void> | void,
): Promise<void> {
  const stop = () => input.destroy();
  signal.addEventListener("abort", stop);
  try {
    for await (const chunk of input) await take(chunk as Buffer);
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    signal.removeEventListener("abort", stop);
  }
}
