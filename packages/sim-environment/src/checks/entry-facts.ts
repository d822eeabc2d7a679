/** Converts log entries and recovered state to the facts that the invariant checker takes. */
import type { StartFact } from "@raftarium/checker";
import type { Entry, RecoveredState } from "@raftarium/raft";
import { fingerprintOf } from "../base/trace-hash.ts";

/**
 * Returns the fingerprint of a log entry. Entries that are not commands get negative values, so
 * that they never collide with commands.
 */
export function fingerprintOfEntry(entry: Entry): number {
  return entry.kind === "command" ? fingerprintOf(entry.data) : -1 - fingerprintOf(entry.data);
}

export function startFactOf({ hardState, snapshot, entries }: RecoveredState): StartFact {
  return {
    term: hardState.term,
    votedFor: hardState.votedFor,
    snapshotIndex: snapshot?.index ?? 0,
    snapshotTerm: snapshot?.term ?? 0,
    entries: entries.map((entry) => ({
      index: entry.index,
      term: entry.term,
      isCommand: entry.kind === "command",
      fingerprint: fingerprintOfEntry(entry),
    })),
  };
}
