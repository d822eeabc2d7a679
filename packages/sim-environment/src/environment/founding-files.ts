/** Performs the I/O around the production code that chooses a node's founders. */
import { foundersAtStart, isBlank, loggedState } from "@raftarium/node";
import type { FoundingFiles, MembershipSettings } from "@raftarium/node";
import type { Addresses, RecoveredState } from "@raftarium/raft";

export interface VirtualFoundingFiles extends FoundingFiles {
  /** True if the next start finds the directory as version 0.3.0 left it, without a record. */
  readonly isUpgraded?: boolean;
}

export const NO_FOUNDING_FILES: FoundingFiles = { record: null, lastPeers: {}, hasId: true };

/** Returns the files that `--bootstrap` leaves. */
export function bootstrappedFiles(founders: Addresses): FoundingFiles {
  return { ...NO_FOUNDING_FILES, record: { founders, predatesIds: false, isProvisional: false } };
}

/**
 * Returns the founders of a starting node, and the files that the start leaves.
 *
 * @throws Error if the node refuses to start, which no simulated operator gives it a reason for
 */
export function loadFounders(
  settings: MembershipSettings,
  { isUpgraded = false, ...stored }: VirtualFoundingFiles,
  recovered: RecoveredState,
): { founders: Addresses; files: FoundingFiles } {
  const lacksRecord = isUpgraded && mayUpgrade(settings, stored, recovered);
  const files = lacksRecord ? { ...stored, record: null } : stored;
  const chosen = foundersAtStart(settings, files, recovered);
  if (chosen === null) throw new Error("the node refuses to start without data");
  return {
    founders: chosen.founders,
    files: chosen.isUncertain ? files : { ...files, record: chosen, lastPeers: settings.peers },
  };
}

/** Returns false for the upgrades that the fault model in docs/internals/safety.md excludes. */
function mayUpgrade(
  { peers, join }: MembershipSettings,
  { record, lastPeers }: FoundingFiles,
  recovered: RecoveredState,
): boolean {
  if (record === null || isBlank(recovered)) return false;
  const entries = recovered.entries.filter(({ index }) => index <= recovered.hardState.commitIndex);
  if (loggedState({ ...recovered, entries }).configuration !== null) return true;
  const listed = { ...peers, ...lastPeers };
  return !join && JSON.stringify(listed) === JSON.stringify(record.founders);
}
