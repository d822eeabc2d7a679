/** Describes what the safety checks could not observe. */
import { formatNodes } from "@raftarium/narration";
import { nodeById, unobservedNodeIds, type ClusterView } from "@raftarium/observer";

/** Returns the nodes whose events were lost before they reached the checks. */
function nodesWithLostEvents({ nodes }: ClusterView): readonly number[] {
  return nodes.filter(({ lostCount }) => lostCount > 0).map(({ nodeId }) => nodeId);
}

/** Returns the status indicator's label for a cluster without a violation. */
export function formatPass(view: ClusterView): string {
  const unobserved = unobservedNodeIds(view);
  if (unobserved.length > 0) return `Safety checks: passing without ${formatNodes(unobserved)}`;
  return `Safety checks: passing${nodesWithLostEvents(view).length > 0 ? ", with gaps" : ""}`;
}

/** Returns a sentence for each unobserved node, and one for lost events. */
export function describeUnchecked(view: ClusterView): readonly string[] {
  const sentences = unobservedNodeIds(view).map((nodeId) => {
    const cause = nodeById(view, nodeId)?.cause ?? "its address is not known yet";
    return `Node ${nodeId} is not observed${cause === "" ? "" : ` (${cause})`}.`;
  });
  const lost = nodesWithLostEvents(view);
  if (lost.length === 0) return sentences;
  return [...sentences, `Some events of ${formatNodes(lost)} were lost, and were not checked.`];
}
