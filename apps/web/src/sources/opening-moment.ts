/** Chooses where a recording starts to play, so that it does not open with nodes that seem down. */
import { createFold, reachesMajority, type Chunk, type ClusterNode } from "@raftarium/observer";

function hasReported({ known, health }: ClusterNode): boolean {
  return known && health === "running";
}

/** Returns the time at which the last node reported before the first election, or 0 if none did. */
export function findOpeningUs({ keyframe, observations }: Chunk): number {
  const fold = createFold(keyframe);
  const reportedIds = new Set(keyframe.nodes.filter(hasReported).map(({ nodeId }) => nodeId));
  let openingUs = 0;
  for (const observation of observations) {
    fold.apply(observation);
    const view = fold.glance();
    const node = view.nodes.find(({ nodeId }) => nodeId === observation.nodeId);
    if (node === undefined) continue;
    const { kind } = observation.body;
    // The first node to start may campaign in vain until the others run.
    const isElection =
      kind === "role-changed" && node.role !== "follower" && reachesMajority(view, node);
    // An attached cluster has its leader already, and a node that was down may report much later.
    if (isElection || kind === "request-started") break;
    if (!hasReported(node) || reportedIds.has(node.nodeId)) continue;
    reportedIds.add(node.nodeId);
    openingUs = view.timeUs;
    const { voters } = node.configuration;
    const hasAllVoters = voters.length > 0 && voters.every((id) => reportedIds.has(id));
    if (hasAllVoters && view.nodes.every(hasReported)) break;
  }
  return openingUs;
}
