/** The error for invalid recording files, and the format version check. */

/**
 * Thrown if a recording cannot be opened. The message says what was expected, what was found and
 * what to do.
 */
export class RecordingError extends Error {
  override readonly name = "RecordingError";

  constructor(problem: string) {
    super(`Cannot open this recording: ${problem}`);
  }
}

export const RETRY_HINT = "copy or download it again";

export const MISSING_INDEX = `expected an index at its end, got none: it is cut off or damaged; ${RETRY_HINT}`;

/** The format version that this release writes. */
export const RECORDING_VERSION = 1;

/** Throws RecordingError if the format version is newer than this release supports. */
export function checkRecordingVersion(version: unknown): void {
  if (typeof version !== "number" || version <= RECORDING_VERSION) return;
  throw new RecordingError(
    `expected format ${RECORDING_VERSION}, got format ${version}, which a newer Raftarium wrote; ` +
      "open it with that one",
  );
}
