/** Decides from its ids whether a process may be the member that a node expects. */
import type { Sender } from "../addresses/types.ts";

/** This node's cluster id, and the peer's registered directory id. Each is 0 while it is unknown. */
export type ExpectedIds = Pick<Sender, "clusterId" | "targetDirectoryId">;
type ProcessIds = Pick<Sender, "clusterId" | "directoryId">;

/** Returns false if the process lacks the member's data directory, or belongs to another cluster. */
export function mayBeMember(
  process: ProcessIds | undefined,
  expected: ExpectedIds | undefined,
): boolean {
  if (expected === undefined) return true;
  const { clusterId, targetDirectoryId } = expected;
  if (targetDirectoryId !== 0 && process?.directoryId !== targetDirectoryId) return false;
  return clusterId === 0 || (process?.clusterId || clusterId) === clusterId;
}

/**
 * Returns the reason for trying the peer's next endpoint instead of the dialed one, or null. A peer
 * with one endpoint always stays connected, so that it learns that it has lost its directory.
 */
export function checkEndpoint(
  process: ProcessIds | undefined,
  expected: ExpectedIds | undefined,
  dialed: string,
  endpoints: readonly string[],
): string | null {
  if (endpoints.length === 1 || mayBeMember(process, expected)) return null;
  return `cannot talk to the process at ${dialed}: expected the member's data directory, got another one; stop that process, and replace the member if its directory is lost`;
}
