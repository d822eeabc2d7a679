/** Classifies a process that uses a member's node id. */
import type { Sender } from "../addresses/types.ts";

/** This node's cluster id, and the peer's registered directory id. Each is 0 while it is unknown. */
export type ExpectedIds = Pick<Sender, "clusterId" | "targetDirectoryId">;

/**
 * - `member`: the process has the member's ids. So has a copy, which only its address reveals.
 * - `unregistered`: too few ids are known to tell.
 * - `recovered`: the member's directory has become a new cluster in a disaster recovery.
 * - `stranger`: the process has another directory, or belongs to another cluster.
 */
export type PeerClass = "member" | "unregistered" | "recovered" | "stranger";

export function classifyPeer(expected: ExpectedIds, found: Sender | undefined): PeerClass {
  const clusterId = found?.clusterId ?? 0;
  const areClustersKnown = expected.clusterId !== 0 && clusterId !== 0;
  const isOtherCluster = areClustersKnown && clusterId !== expected.clusterId;
  if (expected.targetDirectoryId !== 0) {
    if (found?.directoryId !== expected.targetDirectoryId) return "stranger";
    return isOtherCluster ? "recovered" : "member";
  }
  if (!areClustersKnown) return "unregistered";
  return isOtherCluster ? "stranger" : "member";
}

/** Returns true if a process of this class is certainly not the member. */
export function isForeign(peerClass: PeerClass): boolean {
  return peerClass === "stranger" || peerClass === "recovered";
}
