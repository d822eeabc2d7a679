/** Predicts which site's loss stops writes, and how long a put takes at each site. */
import type { NodeId } from "@raftarium/raft";
import { canRoundTrip, isParticipating, isQuorum, mostUpToDateNode } from "../reachability.ts";
import { leaderOf, nodeById, type ClusterView } from "../view.ts";
import { siteOf, sitesOf, type Site } from "./sites.ts";

/** Returns those of `nodeIds` that are running and can replicate entries from `source`. */
function reachedFrom(view: ClusterView, source: NodeId, nodeIds: readonly NodeId[]): NodeId[] {
  return nodeIds.filter((nodeId) => canRoundTrip(view, source, nodeId, "append"));
}

/** Returns the sites whose loss would leave no running voter that reaches a quorum. */
export function criticalSitesOf(view: ClusterView): readonly Site[] {
  const configuration = mostUpToDateNode(view)?.configuration;
  if (configuration === undefined) return sitesOf(view);
  const running = [...configuration.voters, ...configuration.votersOutgoing].filter((nodeId) =>
    isParticipating(nodeById(view, nodeId)),
  );
  return sitesOf(view).filter((lost) => {
    const left = running.filter((nodeId) => !lost.nodeIds.includes(nodeId));
    return !left.some((nodeId) => isQuorum(reachedFrom(view, nodeId, left), configuration));
  });
}

/**
 * Returns true if the leader reaches a quorum within its own site, and false if it needs another
 * site. Returns null without sites, or if no leader reaches a quorum.
 */
export function commitsWithinSite(view: ClusterView): boolean | null {
  const leader = leaderOf(view);
  const site = leader && siteOf(view, leader.nodeId);
  if (leader === undefined || site === undefined) return null;
  const hasQuorumIn = (nodeIds: readonly NodeId[]): boolean =>
    isQuorum(reachedFrom(view, leader.nodeId, nodeIds), leader.configuration);
  return hasQuorumIn(view.nodes.map(({ nodeId }) => nodeId)) ? hasQuorumIn(site.nodeIds) : null;
}

/** Returns true if a fault of a link or a disk can make a put slower than its distance implies. */
function hasSlowingFault({ links, nodes }: ClusterView): boolean {
  return (
    [...links.values()].some(
      ({ delayMs, jitterMs, dropRate }) => delayMs + jitterMs + dropRate > 0,
    ) || nodes.some(({ disk }) => disk.delayMs > 0 || disk.full)
  );
}

/**
 * Returns the cluster time that a put at `site` spends between sites: one round trip to reach a
 * leader elsewhere, and one if the leader's site has no quorum. A result of 0 means a few
 * milliseconds. Returns null if the put cannot commit, or if a fault makes its duration uncertain.
 */
export function predictedPutMs(view: ClusterView, site: Site): number | null {
  const leaderId = leaderOf(view)?.nodeId;
  const isLocalCommit = commitsWithinSite(view);
  if (view.sites === undefined || leaderId === undefined || isLocalCommit === null) return null;
  if (hasSlowingFault(view) || reachedFrom(view, leaderId, site.nodeIds).length === 0) return null;
  const roundTrips = (site.nodeIds.includes(leaderId) ? 0 : 1) + (isLocalCommit ? 0 : 1);
  return roundTrips * view.sites.roundTripMs;
}
