/** Reads the membership from a recovered log, before a core has been created. */
import { decodeConfiguration } from "./configuration-codec.ts";
import type { Configuration, DirectoryId, NodeId, RecoveredState } from "./types.ts";

/**
 * Returns the last configuration in the recovered log or snapshot, or undefined if there is none.
 */
export function loggedConfiguration({
  snapshot,
  entries,
}: RecoveredState): Configuration | undefined {
  const last = entries.findLast(({ kind }) => kind === "configuration");
  if (last === undefined) return snapshot?.configuration;
  return decodeConfiguration(last.data) ?? undefined;
}

/**
 * Returns the directory id that the recovered log records for node `id`, or undefined if there is
 * none.
 */
export function loggedDirectory(recovered: RecoveredState, id: NodeId): DirectoryId | undefined {
  return loggedConfiguration(recovered)?.identities?.directories[id];
}
