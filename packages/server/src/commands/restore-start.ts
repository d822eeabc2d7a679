/** Derives the index, the term and the time at which a restored cluster begins. */
import type { BackupMetadata } from "../data-dir/backup-file.ts";

/** The gap covers the indexes, and thus the session ids, that clients received after the backup. */
const SKIPPED_INDEXES = 1e9;
/**
 * The gap exceeds the terms that nodes with empty directories reach, so the log of a node that was
 * accidentally not restored cannot be mistaken for a restored one.
 */
const SKIPPED_TERMS = 1000;
/** No release is older than this date. */
const EPOCH_MS = Date.UTC(2026, 0);
/** Keeps indexes within 53 bits, even if a backup is dated centuries ahead. */
const ASSUMED_INDEX_MAX = 2 ** 52;

export interface RestoreStart {
  readonly index: number;
  readonly term: number;
  readonly timeMs: number;
}

/** The result depends only on the backup, so that all nodes agree on it. */
export function restoreStartOf(metadata: BackupMetadata): RestoreStart {
  const { index = assumedIndexAt(metadata.takenAt), term = 0, timeMs = 0 } = metadata;
  return { index: index + SKIPPED_INDEXES, term: term + SKIPPED_TERMS, timeMs };
}

/**
 * Assumes one entry per microsecond for a backup without an index. A constant would fail at the
 * second restore, because an earlier release can run a restored cluster and save it again.
 */
function assumedIndexAt(takenAt: string): number {
  const elapsedUs = 1000 * (Date.parse(takenAt) - EPOCH_MS);
  return elapsedUs > 0 ? Math.min(elapsedUs, ASSUMED_INDEX_MAX) : 0;
}
