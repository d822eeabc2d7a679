/**
 * The checker's copy of one node's log: the term at each index from `firstIndex` onwards, and the
 * snapshot before it. It uses a plain array so that checks do not allocate.
 */

export interface LogMirror {
  /** The first index whose term is in `terms`. */
  firstIndex: number;
  readonly terms: number[];
  snapshotIndex: number;
  snapshotTerm: number;
}

/** Minimum number of compacted entries to drop at once, so that the array is rarely copied. */
const TRIM_ENTRIES = 4096;

export function createLogMirror(): LogMirror {
  return { firstIndex: 1, terms: [], snapshotIndex: 0, snapshotTerm: 0 };
}

export function lastIndexOf(log: LogMirror): number {
  return Math.max(log.snapshotIndex, log.firstIndex + log.terms.length - 1);
}

/** Returns the term at `index`, -1 if the log does not contain that index, or 0 for index 0. */
export function termAt(log: LogMirror, index: number): number {
  const offset = index - log.firstIndex;
  if (offset >= 0 && offset < log.terms.length) return log.terms[offset]!;
  if (index === log.snapshotIndex) return log.snapshotTerm;
  return index === 0 ? 0 : -1;
}

/** Returns true if the entry is in the node's log or snapshot, or if that cannot be determined. */
export function hasEntry(log: LogMirror, index: number, term: number): boolean {
  const found = termAt(log, index);
  if (found !== -1) return found === term;
  return index <= log.snapshotIndex || index < log.firstIndex;
}

export function truncateFrom(log: LogMirror, index: number): void {
  log.terms.length = Math.max(0, Math.min(log.terms.length, index - log.firstIndex));
  // The truncation may reach into entries that were never observed.
  if (index > log.snapshotIndex) log.firstIndex = Math.min(log.firstIndex, index);
}

/** Installs a snapshot. Later entries are kept only if the log has the snapshot's last entry. */
export function installSnapshot(log: LogMirror, index: number, term: number): void {
  if (termAt(log, index) !== term) {
    log.terms.length = 0;
    log.firstIndex = index + 1;
  }
  log.snapshotIndex = index;
  log.snapshotTerm = term;
}

/** Records that the entries up to and including `throughIndex` were compacted. */
export function compactThrough(log: LogMirror, throughIndex: number): void {
  const excess = throughIndex + 1 - log.firstIndex;
  if (excess < TRIM_ENTRIES || excess > log.terms.length) return;
  log.terms.splice(0, excess);
  log.firstIndex += excess;
}
