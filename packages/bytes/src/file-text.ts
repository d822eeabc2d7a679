/** Decodes text files in UTF-8, or in the encoding that their byte order mark names. */
import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";

interface Decoder {
  decode(bytes: Uint8Array, options?: { stream: boolean }): string;
}

// Every runtime has this deterministic class, but the types of a pure package omit it.
declare const TextDecoder: new (label: string, options: { fatal: boolean }) => Decoder;

/**
 * The maximum size of a text file: enough for a history of a million operations, or hours of
 * recording.
 */
export const TEXT_BYTES_MAX = 128 * 1024 * 1024;

/**
 * The error message for a file whose text exceeds `TEXT_BYTES_MAX`, whether or not the file is
 * compressed.
 */
export const FILE_TOO_LARGE_MESSAGE = `expected at most ${TEXT_BYTES_MAX / 1024 / 1024} MiB of text, got more`;

/** Thrown when the bytes of a file cannot be decoded as text. */
export class EncodingError extends Error {
  override readonly name = "EncodingError";
  /** The 1-based number of the offending line. */
  readonly line: number;

  constructor(line: number, message: string) {
    super(message);
    this.line = line;
  }
}

/**
 * Returns a decoder for the text that begins with `head`. The decoder drops the byte order mark.
 * Unless it is `fatal`, it replaces invalid bytes with U+FFFD.
 */
export function createTextDecoder(head: Uint8Array, { fatal = false } = {}): Decoder {
  return new TextDecoder(getBOMEncoding(head) ?? "utf-8", { fatal });
}

/**
 * Decodes a text file, dropping the byte order mark and normalizing line endings to `\n`.
 *
 * @throws EncodingError if the file is too large or is not valid text. The message does not quote
 *   the file, which may contain a secret.
 */
export function textOfFile(bytes: Uint8Array): string {
  if (bytes.length > TEXT_BYTES_MAX) throw new EncodingError(1, FILE_TOO_LARGE_MESSAGE);
  let text: string;
  try {
    text = createTextDecoder(bytes, { fatal: true }).decode(bytes);
  } catch {
    const replaced = createTextDecoder(bytes).decode(bytes);
    throw createNotTextError(replaced, replaced.indexOf("\ufffd"));
  }
  // A zero byte is valid UTF-8, but no text has one.
  if (text.includes("\0")) throw createNotTextError(text, text.indexOf("\0"));
  return text.replaceAll(/\r\n?/g, "\n");
}

function createNotTextError(text: string, offset: number): EncodingError {
  let line = 1;
  for (let at = 0; at < offset; at += 1) if (text[at] === "\n") line += 1;
  return new EncodingError(line, "expected UTF-8 text, got other bytes; save the file as UTF-8");
}
