/** The names of storage's files in the data directory. Storage ignores all other files. */

export const RESERVE_FILE = "reserve";
export const DURABLE_FILE = "durable";
export const DURABLE_TEMPORARY_FILE = "durable.tmp";
export const LOCAL_SNAPSHOT_TEMPORARY_FILE = "snapshot-local.tmp";
export const RECEIVED_SNAPSHOT_TEMPORARY_FILE = "snapshot-received.tmp";

/** Temporary files that an earlier process may have left behind. */
export const TEMPORARY_FILES: ReadonlySet<string> = new Set([
  LOCAL_SNAPSHOT_TEMPORARY_FILE,
  RECEIVED_SNAPSHOT_TEMPORARY_FILE,
  DURABLE_TEMPORARY_FILE,
]);

export function isStorageFile(name: string): boolean {
  if (name === RESERVE_FILE || name === DURABLE_FILE || TEMPORARY_FILES.has(name)) return true;
  return segmentSequence(name) !== null || snapshotIndex(name) !== null;
}

export function segmentName(sequence: number): string {
  return `log-${String(sequence).padStart(10, "0")}`;
}

/** Returns the sequence number in a segment's file name, or null if the name is not a segment's. */
export function segmentSequence(name: string): number | null {
  const match = /^log-(\d{10,16})$/.exec(name);
  return match === null ? null : Number(match[1]);
}

export function snapshotName(index: number): string {
  return `snapshot-${String(index).padStart(16, "0")}`;
}

/** Returns the log index in a snapshot's file name, or null if the name is not a snapshot's. */
export function snapshotIndex(name: string): number | null {
  const match = /^snapshot-(\d{16})$/.exec(name);
  return match === null ? null : Number(match[1]);
}
