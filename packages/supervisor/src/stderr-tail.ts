/** Extracts the reason for a process's exit from the tail of its stderr log. */
import { closeSync, fstatSync, openSync, readSync } from "node:fs";

const TAIL_BYTES_MAX = 16_384;

/**
 * Matches the message of a crash that Node.js printed: an uncaught error, which follows the `^`
 * marker under the source line, or a fatal V8 error.
 */
const FATAL = /^(?:[ \t]*\^+[ \t]*\n\s*|(?=FATAL ERROR: ))(\S.*)$/gm;

/**
 * Returns a readable form of the last line written to a log file at or after `fromByte`. If Node.js
 * printed a crash, returns its error message instead. Returns the empty string if there is no line
 * or the file is unreadable.
 */
export function readStderrTail(path: string, fromByte: number): string {
  const text = readTail(path, fromByte).trimEnd();
  const last = text.split("\n").at(-1)?.trim() ?? "";
  if (last.startsWith("{")) return formatLogLine(last);
  return [...text.matchAll(FATAL)].at(-1)?.[1] ?? last;
}

/** Returns the stack trace in the last JSON line of a log, or else the last one in plain text. */
export function readStack(path: string, fromByte: number): string | undefined {
  const text = readTail(path, fromByte).trimEnd();
  try {
    return (JSON.parse(text.split("\n").at(-1)!) as { err?: { stack?: string } }).err?.stack;
  } catch {
    return text.match(/^.*(?:\n {4}at .*)+/gm)?.at(-1);
  }
}

/**
 * Returns the message of a JSON log line, followed by the message of its error if it has one. Any
 * other line is returned unchanged.
 */
export function formatLogLine(line: string): string {
  try {
    const { msg = "", err } = JSON.parse(line) as { msg?: string; err?: { message?: string } };
    const detail = err?.message ?? "";
    if (detail === "" || detail === msg) return msg || line;
    return msg === "" ? detail : `${msg}: ${detail}`;
  } catch {
    return line;
  }
}

function readTail(path: string, fromByte: number): string {
  let file: number | undefined;
  try {
    file = openSync(path, "r");
    const { size } = fstatSync(file);
    const start = Math.max(fromByte, size - TAIL_BYTES_MAX);
    const buffer = Buffer.alloc(Math.max(0, size - start));
    return buffer.toString("utf8", 0, readSync(file, buffer, 0, buffer.length, start));
  } catch {
    return "";
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
