/** Turns the reasons why nodes make no progress into notes, with a shared reason shown once. */
import { formatDiagnosis, formatDiagnosisNote } from "@raftarium/narration";
import { diagnoseNode, partitionGroups, severityOf, type ClusterView } from "@raftarium/observer";
import type { Note } from "@raftarium/scene";

export interface BlockedNodeReason {
  readonly nodeId: number;
  /** Identifies the node and the kind of problem, and stays the same while that problem persists. */
  readonly key: string;
  /** Reasons with the same `sharedBy` are shown as one note. */
  readonly sharedBy: string;
  /** The note's text if several nodes share it. */
  readonly sharedNote: string;
  readonly note: string;
  /** The complete sentence, for screen readers. */
  readonly text: string;
}

/** Returns the reasons of all blocked nodes. Leaders come first, because their notes matter most. */
export function blockedNodeReasons(view: ClusterView): readonly BlockedNodeReason[] {
  const blocked = view.nodes
    .toSorted((a, b) => Number(b.role === "leader") - Number(a.role === "leader"))
    .flatMap(({ nodeId }) => {
      const diagnosis = diagnoseNode(view, nodeId);
      return diagnosis !== null && severityOf(diagnosis) === "blocked" ? { nodeId, diagnosis } : [];
    });
  if (blocked.length === 0) return [];
  const sides = partitionGroups(
    view.nodes.map(({ nodeId }) => nodeId),
    view.links,
  );
  return blocked.map(({ nodeId, diagnosis }) => {
    const [fact, detail] = formatDiagnosisNote(diagnosis, view.timeUs);
    const side = sides.find((nodeIds) => nodeIds.includes(nodeId)) ?? [];
    const isOnSide = sides.length > 1 && side.length > 1;
    const isUnheard = diagnosis.kind === "unheard" && diagnosis.nodeId === nodeId;
    const predicate = isUnheard ? `does not hear node ${diagnosis.sourceId}` : fact;
    const isShareable = isUnheard || diagnosis.kind === "few-reached";
    return {
      nodeId,
      key: `${nodeId} ${diagnosis.kind}`,
      sharedBy: isShareable ? `${isOnSide ? side[0] : ""} ${predicate}` : `${nodeId}`,
      sharedNote: `${isOnSide ? "this side" : "each"} ${predicate}${detail}`,
      note: fact + detail,
      text: formatDiagnosis(diagnosis, view.timeUs),
    };
  });
}

export function groupReasonsIntoNotes(reasons: readonly BlockedNodeReason[]): readonly Note[] {
  return reasons.flatMap((reason) => {
    const sharing = reasons.filter(({ sharedBy }) => sharedBy === reason.sharedBy);
    if (sharing[0] !== reason || reason.note === "") return [];
    const text = sharing.length === 1 ? reason.note : reason.sharedNote;
    return { nodeIds: sharing.map(({ nodeId }) => nodeId).toSorted((a, b) => a - b), text };
  });
}
