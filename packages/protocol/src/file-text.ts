/**
 * Decodes text files in UTF-8 or UTF-16, with or without a byte order mark, and with any line
 * endings.
 */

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
 * Decodes a text file, dropping the byte order mark and normalizing line endings to `\n`.
 *
 * @throws EncodingError if the file is too large or a line is not valid text. Other encodings are
 *   not guessed, because too many of them accept the same bytes.
 */
export function textOfFile(bytes: Uint8Array): string {
  if (bytes.length > TEXT_BYTES_MAX) throw new EncodingError(1, FILE_TOO_LARGE_MESSAGE);
  const encoding = encodingOf(bytes);
  try {
    // TextDecoder drops the byte order mark.
    return new TextDecoder(encoding, { fatal: true }).decode(bytes).replaceAll(/\r\n?/g, "\n");
  } catch {
    if (encoding !== "utf-8")
      throw new EncodingError(1, `expected ${encoding}, got invalid or truncated text`);
    const { line, content } = firstBadLine(bytes);
    const guess = new TextDecoder("windows-1252").decode(content).trim().slice(0, SHOWN_MAX);
    // Do not quote the line in the error message if it may contain a configuration file's secret
    // token.
    const hint = /\btoken\b/.test(guess) ? "" : ` (in Windows-1252 it says ${guess})`;
    throw new EncodingError(line, `expected UTF-8, got other bytes; save the file as UTF-8${hint}`);
  }
}

const SHOWN_MAX = 60;

/**
 * Detects a file's encoding from its first two bytes. UTF-16 without a byte order mark is
 * recognized by a zero byte, assuming that the file starts with an ASCII character.
 */
export function encodingOf([first, second]: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return "utf-16le";
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return "utf-16be";
  return "utf-8";
}

function firstBadLine(bytes: Uint8Array): { readonly line: number; readonly content: Uint8Array } {
  const decoder = new TextDecoder("utf-8", { fatal: true });
  for (let line = 1, start = 0; ; line += 1) {
    const end = bytes.indexOf(10, start);
    const content = bytes.subarray(start, end === -1 ? bytes.length : end);
    if (end === -1) return { line, content };
    try {
      decoder.decode(content);
    } catch {
      return { line, content };
    }
    start = end + 1;
  }
}
