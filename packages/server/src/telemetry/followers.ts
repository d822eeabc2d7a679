/** Summarizes the leader's view of its followers, for the status and the metrics. */
import type { RaftStatus } from "@raftarium/node";
import type { Follower } from "../embedded/api.ts";

export function followersOf({ role, progress, commitIndex }: RaftStatus): Follower[] {
  if (role !== "leader") return [];
  return progress.map(({ nodeId, recentlyActive, matchIndex, lagging }) => ({
    id: nodeId,
    isReachable: recentlyActive,
    lag: Math.max(0, commitIndex - matchIndex),
    isLagging: lagging === true,
  }));
}
