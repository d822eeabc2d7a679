/** The model checker's model of a node's disk and its pending writes. */
import type { Effect, Entry, RecoveredState } from "@raftarium/raft";

export interface Disk {
  readonly hardState: RecoveredState["hardState"];
  readonly entries: readonly Entry[];
}

export type PendingWrite = Extract<Effect, { kind: "persist" }>;

export const EMPTY_DISK: Disk = {
  hardState: { term: 0, votedFor: null, commitIndex: 0 },
  entries: [],
};

/**
 * Returns the disk after an atomic write. The new entries replace the log from their first index
 * onward.
 */
export function applyWrite(disk: Disk, { hardState, entries }: PendingWrite): Disk {
  const first = entries[0]?.index ?? Number.POSITIVE_INFINITY;
  return {
    hardState: hardState ?? disk.hardState,
    entries: [...disk.entries.filter(({ index }) => index < first), ...entries],
  };
}
