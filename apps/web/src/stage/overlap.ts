/** Shows the majority that committed a write and the one that elected the next leader. */
import { formatNodes, type NodeOutcome } from "@raftarium/narration";
import type { NodeGroup } from "@raftarium/scene";
import type { Overlap } from "../state/guide.ts";

export function listMajorities({ storedBy, electedBy, leaderId }: Overlap): readonly NodeGroup[] {
  return [
    // A narrow stage shows no details.
    { nodeIds: storedBy, text: "Stored", detail: `it first: ${formatNodes(storedBy)}` },
    {
      nodeIds: electedBy,
      text: "Voted",
      detail: `first for node ${leaderId}: ${formatNodes(electedBy)}`,
    },
  ];
}

/** Replaces each node's mark with its part in the two majorities. */
export function markOverlap(
  outcomes: readonly NodeOutcome[],
  { storedBy, electedBy, leaderId }: Overlap,
): readonly NodeOutcome[] {
  return outcomes.map((outcome): NodeOutcome => {
    const hasStored = storedBy.includes(outcome.nodeId);
    const hasVoted = electedBy.includes(outcome.nodeId);
    if (hasStored && hasVoted) {
      const wordings = ["in both majorities", "in both"] as const;
      return { ...outcome, mark: { wordings, tone: "yes" }, isMarkMuted: false };
    }
    const wording = hasStored ? "stored it first" : `voted for ${leaderId}`;
    const mark = hasStored || hasVoted ? { wordings: [wording] as const } : null;
    return { ...outcome, mark, isMarkMuted: true };
  });
}
