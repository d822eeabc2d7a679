/**
 * Handling of full disks. A node with a full disk still stores votes and replicated entries in
 * reserved space, so it keeps voting and following. A leader with a full disk, however, would
 * reject all writes even if a majority has free space.
 */
import type { Core } from "./core.ts";
import type { ProposalRefusal } from "./types.ts";

/**
 * Returns the reason why the leader rejects proposals that need disk space, or null if it accepts
 * them or this node is not the leader. The reason is "disk-full" if no majority has free space,
 * because nothing could be committed. It is "transferring" if a majority has space but the leader's
 * own disk is full, because the leader is then about to transfer leadership (see
 * `transferToPreferred` in transfer.ts).
 */
export function rejectionReason(core: Core): ProposalRefusal | null {
  if (core.role !== "leader" || !isAnyFull(core)) return null;
  const quorumHasSpace = core.quorum(Number(!core.diskFull), (peer) =>
    Number(!peer.diskFull && peer.isActive(core.now)),
  );
  if (quorumHasSpace === 0) return "disk-full";
  return core.diskFull ? "transferring" : null;
}

function isAnyFull(core: Core): boolean {
  if (core.diskFull) return true;
  for (const peer of core.peers.values()) if (peer.diskFull) return true;
  return false;
}
