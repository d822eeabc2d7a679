/** Decides from its ids whether a process may be the member that a node expects. */
import type { Sender } from "../addresses/types.ts";

/** This node's cluster id, and the peer's registered directory id. Each is 0 while it is unknown. */
export type ExpectedIds = Pick<Sender, "clusterId" | "targetDirectoryId">;
type ProcessIds = Pick<Sender, "clusterId" | "directoryId">;

/**
 * Returns true if the ids show that the process is the member, false if they show that it is not,
 * and null if too few of them are known.
 */
export function isMemberProcess(
  process: ProcessIds | undefined,
  expected: ExpectedIds | undefined,
): boolean | null {
  const { clusterId = 0, targetDirectoryId = 0 } = expected ?? {};
  // A recovered node keeps its directory, and must be reached in order to fence the old members.
  if (targetDirectoryId !== 0) return process?.directoryId === targetDirectoryId;
  const found = process?.clusterId ?? 0;
  return clusterId === 0 || found === 0 ? null : found === clusterId;
}

export function mayBeMember(
  process: ProcessIds | undefined,
  expected: ExpectedIds | undefined,
): boolean {
  return isMemberProcess(process, expected) !== false;
}
