/** Diagnoses why a client request has not received a response yet. */
import { canDeliver } from "./reachability.ts";
import {
  entryAt,
  hasProcess,
  leaderOf,
  nodeById,
  type ClusterView,
  type RequestView,
} from "./view.ts";
import { severityOf, type Diagnosis } from "./diagnosis.ts";
import { diagnoseEntry, diagnoseNode } from "./diagnose-node.ts";

/**
 * Returns the reason why a request is still waiting, or null if it has finished or was abandoned.
 */
export function diagnoseRequest(view: ClusterView, request: RequestView): Diagnosis | null {
  if (request.outcome !== null || request.abandoned === true) return null;
  const found = diagnosePendingRequest(view, request);
  const isRead = found.kind === "few-reached" && found.purpose === "write" && !request.write;
  const diagnosis: Diagnosis = isRead ? { ...found, purpose: "read" } : found;
  return view.frozen && severityOf(diagnosis) === "normal" ? { kind: "frozen" } : diagnosis;
}

function diagnosePendingRequest(view: ClusterView, request: RequestView): Diagnosis {
  const { nodeId, forwardedTo, index, term } = request;
  const receiver = nodeById(view, nodeId);
  if (receiver === undefined || receiver.health !== "running") return diagnoseWaitAt(view, nodeId);
  if (index !== null && term !== null) return diagnoseProposedRequest(view, request, index, term);
  const leaderId = forwardedTo ?? receiver.leaderId ?? nodeId;
  const leader = nodeById(view, leaderId);
  // If the known leader is dead and the request was not forwarded, the request waits for this node
  // to find a new leader.
  const isLeaderDead = forwardedTo === null && leader !== undefined && !hasProcess(leader);
  if (leaderId === nodeId || isLeaderDead) return diagnoseWaitAt(view, nodeId);
  const kind = request.write ? "append" : "read-index";
  if (!canDeliver(view, nodeId, leaderId, kind)) {
    return { kind: "unheard", nodeId: leaderId, sourceId: nodeId };
  }
  return diagnoseWaitAt(view, leaderId);
}

function diagnoseProposedRequest(
  view: ClusterView,
  { nodeId }: RequestView,
  index: number,
  term: number,
): Diagnosis {
  const committedAt = view.nodes.find(
    (node) => node.commitIndex >= index && entryAt(node, index)?.term === term,
  );
  if (committedAt !== undefined) return diagnoseCommittedRequest(view, nodeId, index);
  const leader = leaderOf(view);
  if (leader === undefined) return diagnoseWaitAt(view, nodeId);
  // Under load, the view may lack an entry that the leader has.
  if (
    leader.term !== term &&
    (index > leader.lastIndex || (entryAt(leader, index)?.term ?? term) !== term)
  ) {
    return { kind: "overruled", index, leaderId: leader.nodeId };
  }
  const diagnosis = diagnoseNode(view, leader.nodeId);
  if (diagnosis !== null && severityOf(diagnosis) === "blocked") return diagnosis;
  return index > leader.commitIndex
    ? diagnoseEntry(view, leader, index)
    : diagnoseWaitAt(view, nodeId);
}

/**
 * Diagnoses a request whose entry is committed but not yet applied on the node that received the
 * request.
 */
function diagnoseCommittedRequest(view: ClusterView, nodeId: number, index: number): Diagnosis {
  const diagnosis = diagnoseNode(view, nodeId);
  if (diagnosis !== null && severityOf(diagnosis) === "blocked") return diagnosis;
  return { kind: "not-applied", index, nodeId };
}

/** Diagnoses the node at which a request is currently waiting. */
function diagnoseWaitAt(view: ClusterView, nodeId: number): Diagnosis {
  return diagnoseNode(view, nodeId) ?? { kind: "at-node", nodeId };
}
