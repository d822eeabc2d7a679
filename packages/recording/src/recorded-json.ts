/**
 * Parses JSON from a recording. Recordings are untrusted input, so strings are made safe to display
 * as they are read.
 */
import { sanitizeForDisplay } from "@raftarium/bytes";

const ALLOWED_CONTROL_CHARACTERS = "\n\t";

export function parseRecordedJson(text: string): unknown {
  // Fast path: without a \u escape or a raw unsafe character, no string needs sanitizing.
  const isSafe =
    !text.includes("\\u") && sanitizeForDisplay(text, ALLOWED_CONTROL_CHARACTERS) === text;
  if (isSafe) return JSON.parse(text);
  return JSON.parse(text, (_key, value: unknown) =>
    typeof value === "string" ? sanitizeForDisplay(value, ALLOWED_CONTROL_CHARACTERS) : value,
  );
}
