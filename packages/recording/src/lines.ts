/**
 * Parses plain-text recordings: JSON lines with one observation each, as served by
 * `/recording.jsonl` or produced by decompressing a recording file.
 */
import { linesOf } from "@raftarium/bytes";
import type { Observation } from "@raftarium/observer";
import { EncodingError, FILE_TOO_LARGE_MESSAGE, textOfFile } from "@raftarium/bytes/file-text";
import { parseRecordedJson } from "./recorded-json.ts";
import {
  MISSING_INDEX,
  RETRY_HINT,
  RecordingError,
  checkRecordingVersion,
} from "./recording-error.ts";

const EXPECTED = "expected a recording of Raftarium (.jsonl.gz or .jsonl), got";

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function isObservation(value: Record<string, unknown>): boolean {
  const { body, nodeId, incarnation, sequence, timeUs } = value;
  const isStamped = [nodeId, incarnation, sequence, timeUs].every(Number.isSafeInteger);
  return isStamped && isObject(body) && typeof body["kind"] === "string";
}

/** Returns true for the header, keyframe and index lines of a recording file. */
function isMetadataLine(value: Record<string, unknown>): boolean {
  return "raftarium" in value || "view" in value || "chunks" in value;
}

function textOf(bytes: Uint8Array): string {
  try {
    return textOfFile(bytes);
  } catch (error) {
    if (error instanceof EncodingError) {
      if (error.message === FILE_TOO_LARGE_MESSAGE)
        throw new RecordingError(FILE_TOO_LARGE_MESSAGE);
      throw new RecordingError(
        `${EXPECTED} something that is no text in line ${error.line}; save the file as UTF-8`,
      );
    }
    throw error;
  }
}

function parseLine(line: string): Record<string, unknown> | null {
  try {
    const value = parseRecordedJson(line);
    return isObject(value) ? value : null;
  } catch {
    return null;
  }
}

/** Describes what a file that is not a recording appears to be, for the error message. */
function describeUnknownFile(text: string): string {
  if (/^\s*</.test(text)) return "HTML or XML: perhaps a failed download";
  const [line = ""] = text.trimStart().split("\n", 1);
  const first = parseLine(line);
  if (first !== null && ("op" in first || "note" in first || "fault" in first)) {
    return "a history of clients: raftarium check-history reads that";
  }
  return first === null ? "other text" : "other JSON";
}

/**
 * Parses the observations of a plain-text recording.
 * @throws RecordingError if the text is not a valid recording.
 */
export function parseObservationLines(bytes: Uint8Array): readonly Observation[] {
  const text = textOf(bytes);
  if (!/\S/.test(text)) throw new RecordingError(`${EXPECTED} an empty file`);
  const observations: Observation[] = [];
  let at = -1;
  let end = 0;
  let awaitsIndex = false;
  for (const line of linesOf(text)) {
    at += 1;
    end += line.length + 1;
    if (line.trim() === "") continue;
    const value = parseLine(line);
    if (value !== null && isObservation(value)) observations.push(value as unknown as Observation);
    else if (value !== null && isMetadataLine(value)) {
      checkRecordingVersion(value["version"]);
      if (!("view" in value)) awaitsIndex = "raftarium" in value;
    } else if (observations.length === 0 && !awaitsIndex)
      throw new RecordingError(`${EXPECTED} ${describeUnknownFile(text)}`);
    else if (end > text.length) {
      throw new RecordingError(`it ends in the middle of line ${at + 1}, cut off; ${RETRY_HINT}`);
    } else {
      throw new RecordingError(
        `expected an observation in line ${at + 1}, got something else; ${RETRY_HINT}`,
      );
    }
  }
  if (awaitsIndex) {
    const salvage = "or keep the observations that it has with jq -c 'select(.body)'";
    throw new RecordingError(`${MISSING_INDEX}, ${salvage}`);
  }
  if (observations.length === 0)
    throw new RecordingError(`${EXPECTED} ${describeUnknownFile(text)}`);
  return observations;
}
