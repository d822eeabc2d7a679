/**
 * Decodes a history file (gzip, UTF-8 or UTF-16) and diagnoses truncated files and wrong formats.
 */
import { readFile, stat } from "node:fs/promises";
import { gunzipSync } from "node:zlib";
import { linesOf } from "@raftarium/bytes";
import {
  HistoryError,
  parseHistory,
  parseJepsen,
  type ParsedHistory,
} from "@raftarium/linearizability";
import {
  EncodingError,
  TEXT_BYTES_MAX,
  FILE_TOO_LARGE_MESSAGE,
  textOfFile,
} from "@raftarium/bytes/file-text";
import { isGzip } from "@raftarium/recording/gzip";

const EXPECTED = "expected at least one operation, got";

/** @throws HistoryError with the number of the first invalid line and the reason. */
export function readHistory(bytes: Uint8Array): ParsedHistory {
  const text = decode(decompress(bytes));
  if (!/\S/.test(text)) throw new HistoryError(1, `${EXPECTED} an empty file`);
  const parsed = parse(text);
  if (parsed.history.length > 0) return parsed;
  throw new HistoryError(1, `${EXPECTED} none in the whole file`);
}

/** Returns true if the file has a history, or its extension suggests a damaged one. */
export async function isHistoryFile(path: string): Promise<boolean> {
  try {
    // Reading a pipe or a terminal would block.
    if (!(await stat(path)).isFile()) return false;
    const bytes = await readFile(path);
    if (bytes.length === 0 || bytes.toString("latin1", 0, 1) === "<") return false;
    return /\.(?:jsonl?|edn|gz)$/i.test(path) || readHistory(bytes).history.length > 0;
  } catch {
    return false;
  }
}

function decompress(bytes: Uint8Array): Uint8Array {
  if (!isGzip(bytes)) return bytes;
  try {
    return gunzipSync(bytes, { maxOutputLength: TEXT_BYTES_MAX });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ERR_BUFFER_TOO_LARGE") {
      throw new HistoryError(1, FILE_TOO_LARGE_MESSAGE);
    }
    throw new HistoryError(1, `cannot decompress the gzip data: ${(error as Error).message}`);
  }
}

function decode(bytes: Uint8Array): string {
  try {
    return textOfFile(bytes);
  } catch (error) {
    if (error instanceof EncodingError) throw new HistoryError(error.line, error.message);
    throw error;
  }
}

function parse(text: string): ParsedHistory {
  const jepsen = parseJepsen(text);
  if (jepsen !== null) return jepsen;
  if (/^\s*</.test(text)) {
    throw new HistoryError(1, "expected operations, got HTML or XML: perhaps a failed download");
  }
  if (/^\s*\[/.test(text)) {
    throw new HistoryError(1, "expected one operation a line, got a list (jq -c '.[]' splits it)");
  }
  try {
    return parseHistory(text);
  } catch (error) {
    if (!(error instanceof HistoryError) || /[}\n]$/.test(text.slice(-1))) throw error;
    let count = 0;
    for (const _line of linesOf(text)) count += 1;
    if (error.line !== count) throw error;
    throw new HistoryError(
      error.line,
      `${error.reason}; the file ends within this line, so it may be truncated`,
    );
  }
}
