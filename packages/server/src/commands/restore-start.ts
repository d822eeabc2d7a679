/** Derives the index, the revision, the term and the time at which a restored or recovered cluster begins. */
import type { BackupMetadata } from "../data-dir/backup-file.ts";

/** The gap covers the indexes and revisions that clients received after the backup, even if the clock is wrong. */
const SKIPPED_NUMBERS = 1e9;
/**
 * The gap exceeds the terms that nodes with empty directories reach, so the log of a node that was
 * accidentally not restored cannot be mistaken for a restored one.
 */
const SKIPPED_TERMS = 1000;
/** No release is older than this date. */
const EPOCH_MS = Date.UTC(2026, 0);
/** Half of the safe integer range, which leaves the other half for later writes. */
const NUMBER_MAX = 2 ** 52;
/** The nodes of one cluster can be restored with the same `--bump-revision` for this long. */
const BUMP_LIFETIME_MS = 24 * 3_600_000;

export interface RevisionOptions {
  /** The amount that is at least added to the backup's revision, or to its index if it has none. */
  readonly bump?: number | undefined;
  readonly keepsRevisions?: boolean | undefined;
}

export interface StartOptions extends RevisionOptions {
  /** True if other commands restore the remaining founders, and must arrive at the same start. */
  readonly isPartial?: boolean;
  /** The highest `usedNumber` of the earlier restores of these nodes. */
  readonly lastUsedNumber?: number;
  /** The index of an interrupted restore of these directories, with which none of them has started. */
  readonly unfinishedIndex?: number | null;
}

export interface RestoreStart {
  /** The first index, which is also the store's revision unless the backup's is kept. */
  readonly index: number;
  readonly term: number;
  readonly timeMs: number;
  /** Unless the clock has decided, the highest number that may have been chosen for this restore. */
  readonly usedNumber?: number;
}

/** Reports that the nodes of a cluster lack a common number, because each would read another from its clock. */
export class MissingBumpError extends Error {
  /** A value for `--bump-revision` that is high enough. */
  readonly bump: number;

  /** @param found the given number and why it cannot serve, or "none" */
  constructor(found: string, bump: number) {
    super(
      `cannot restore a part of a cluster: expected the same --bump-revision on each host, got ${found}`,
    );
    this.bump = bump;
  }
}

/**
 * Returns a number above all indexes and revisions of the old cluster and of its earlier restores.
 * It is at least the clock's microseconds, because no cluster writes that often.
 *
 * @param highest the highest index or revision that the old cluster had issued at `knownAtMs`
 */
function firstUnusedNumber(highest: number, nowMs: number, knownAtMs: number): number {
  // A cluster that is ahead of the clock must also get a higher number at each restore.
  const elapsedUs = nowMs > knownAtMs ? microsecondsAt(nowMs) - microsecondsAt(knownAtMs) : 0;
  return Math.max(microsecondsAt(nowMs), highest + SKIPPED_NUMBERS + elapsedUs);
}

/**
 * Is like `firstUnusedNumber` for a log, which does not say when `highest` was issued. Soon after a
 * restore, the result grows at half of the clock's rate, so that each recovery of a copy gets a
 * higher one and the clock still catches up.
 */
export function firstNumberAfterRecovery(highest: number, nowMs: number): number {
  const lead = Math.floor(Math.max(0, microsecondsAt(nowMs) - highest) / 2);
  return firstUnusedNumber(highest + lead, nowMs, nowMs);
}

/**
 * For a partial restore, the result does not depend on the clock, so that all hosts agree on it.
 *
 * @throws MissingBumpError if the restore is partial, and the bump is missing or too low
 */
export function restoreStartOf(
  metadata: BackupMetadata,
  options: StartOptions,
  nowMs: number = Date.now(),
): RestoreStart {
  const { bump, keepsRevisions = false, isPartial = false, lastUsedNumber = 0 } = options;
  const takenAtMs = Date.parse(metadata.takenAt);
  // A backup without an index may come from a cluster that was itself restored.
  const { index = microsecondsAt(takenAtMs), revision, term = 0, timeMs = 0 } = metadata;
  const highest = Math.max(index, revision ?? 0);
  const unusedAt = (atMs: number): number => firstUnusedNumber(highest, atMs, takenAtMs);
  const base = revision ?? index;
  if (bump !== undefined && base + bump > NUMBER_MAX)
    throw new Error(`expected --bump-revision to be at most ${NUMBER_MAX - base}, got ${bump}`);
  const bumped = base + (bump ?? 0);
  const startAt = (first: number) => ({ index: first, term: term + SKIPPED_TERMS, timeMs });
  const unused = unusedAt(nowMs);
  // The record has the first number of a cluster, which has issued further ones since.
  const aboveUsed = (first: number): number => Math.max(first, lastUsedNumber + SKIPPED_NUMBERS);
  if (!isPartial) {
    const first = aboveUsed(Math.max(bumped, unused));
    return { ...startAt(first), ...(isAheadOfClock(first, nowMs) && { usedNumber: first }) };
  }
  if (keepsRevisions) return startAt(highest + SKIPPED_NUMBERS);
  const isUnused = bumped > lastUsedNumber || bumped === options.unfinishedIndex;
  if (isUnused && bumped >= unusedAt(nowMs - BUMP_LIFETIME_MS))
    return { ...startAt(bumped), usedNumber: Math.max(bumped, unused, lastUsedNumber) };
  const reason = isUnused
    ? "which is too low or more than a day old"
    : "which is not above an earlier restore of this node. If the other nodes already serve this " +
      "backup, replace this member instead (docs/guides/membership.md)";
  const found = bump === undefined ? "none" : `${bump}, ${reason}`;
  throw new MissingBumpError(found, aboveUsed(unused) - base);
}

/** Returns true if the number must be recorded, because the clock could give a later restore a lower one. */
export function isAheadOfClock(number: number, nowMs: number): boolean {
  return number > microsecondsAt(nowMs);
}

/** Returns 0 for an invalid date, and stays within 53 bits for a date that is centuries ahead. */
function microsecondsAt(timeMs: number): number {
  return timeMs > EPOCH_MS ? Math.min(1000 * (timeMs - EPOCH_MS), NUMBER_MAX) : 0;
}
