/** Describes what the safety checks could not observe. */
import { formatNodes, formatSubject } from "@raftarium/narration";
import { unobservedNodeIds, type ClusterView } from "@raftarium/observer";

/** Returns the nodes whose events were lost before they reached the checks. */
function nodesWithLostEvents({ nodes }: ClusterView): readonly number[] {
  return nodes.filter(({ lostCount }) => lostCount > 0).map(({ nodeId }) => nodeId);
}

/** Returns the status indicator's label for a cluster without a violation. */
export function formatPass(view: ClusterView): string {
  const unobserved = unobservedNodeIds(view);
  if (unobserved.length > 0) {
    const { size } = new Set([...view.nodes.map(({ nodeId }) => nodeId), ...unobserved]);
    return `Safety checks: passing on ${size - unobserved.length} of ${size} nodes`;
  }
  return `Safety checks: passing${nodesWithLostEvents(view).length > 0 ? ", with gaps" : ""}`;
}

/** Returns sentences that name the unobserved nodes and the nodes whose events were lost. */
export function describeUnchecked(view: ClusterView): readonly string[] {
  const [unobserved, lost] = [unobservedNodeIds(view), nodesWithLostEvents(view)];
  const sentences: string[] = [];
  if (unobserved.length > 0) {
    sentences.push(`${formatSubject(unobserved)} cannot be observed.`);
    // The causes are long and usually alike, and the terminal lists all of them.
    const first = view.nodes.find(
      ({ nodeId, cause }) => unobserved.includes(nodeId) && cause !== "",
    );
    if (first !== undefined)
      sentences.push(`The error for node ${first.nodeId} is "${first.cause}".`);
  }
  if (lost.length > 0)
    sentences.push(`Some events of ${formatNodes(lost)} were lost, and were not checked.`);
  return sentences;
}
