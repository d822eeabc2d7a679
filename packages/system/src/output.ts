/** Writes terminal and log output safely. */
import { sanitizeForDisplay, escapeControlCharacters } from "@raftarium/bytes";

/**
 * Ignores write errors on stdout and stderr, so that a closed terminal or a full log disk does not
 * end the process.
 */
export function ignoreOutputErrors(): void {
  for (const stream of [process.stdout, process.stderr]) stream.on("error", () => {});
}

const ALLOWED_CONTROL_CHARACTERS = "\n\t";

/**
 * Writes a line of human-readable output. Control characters are neutralized, so that untrusted
 * text, such as a name from a file, cannot inject commands into a terminal or a log viewer.
 */
export function printLine(stream: NodeJS.WriteStream, text: string): void {
  stream.write(`${sanitizeOutput(text, stream)}\n`);
}

/** Returns the text sanitized for the stream, exactly as `printLine` would write it. */
export function sanitizeOutput(text: string, stream: { readonly isTTY?: boolean }): string {
  return stream.isTTY === true
    ? sanitizeForDisplay(text, ALLOWED_CONTROL_CHARACTERS)
    : escapeControlCharacters(text, ALLOWED_CONTROL_CHARACTERS);
}
