/** Diagnoses why a client request has not received a response yet. */
import { passes } from "./reach.ts";
import {
  entryAt,
  hasProcess,
  leaderOf,
  nodeById,
  type ClusterView,
  type RequestView,
} from "./view.ts";
import { weightOf, type Why } from "./why.ts";
import { whyOfEntry, whyOfNode } from "./why-node.ts";

/**
 * Returns the reason why a request is still waiting, or null if it has finished or was abandoned.
 */
export function whyOfRequest(view: ClusterView, request: RequestView): Why | null {
  if (request.outcome !== null || request.abandoned === true) return null;
  const found = whyNot(view, request);
  const isRead = found.kind === "few-reached" && found.purpose === "write" && !request.write;
  const why: Why = isRead ? { ...found, purpose: "read" } : found;
  return view.frozen && weightOf(why) === "usual" ? { kind: "frozen" } : why;
}

function whyNot(view: ClusterView, request: RequestView): Why {
  const { nodeId, forwardedTo, index, term } = request;
  const asked = nodeById(view, nodeId);
  if (asked === undefined || asked.health !== "running") return blocked(view, nodeId);
  if (index !== null && term !== null) return whyOfProposed(view, request, index, term);
  const leaderId = forwardedTo ?? asked.leaderId ?? nodeId;
  const leader = nodeById(view, leaderId);
  // If the known leader is dead and the request was not forwarded, the request waits for this node
  // to find a new leader.
  const isMissed = forwardedTo === null && leader !== undefined && !hasProcess(leader);
  if (leaderId === nodeId || isMissed) return blocked(view, nodeId);
  const kind = request.write ? "append" : "read-index";
  if (!passes(view, nodeId, leaderId, kind)) {
    return { kind: "unheard", nodeId: leaderId, sourceId: nodeId };
  }
  return blocked(view, leaderId);
}

function whyOfProposed(
  view: ClusterView,
  { nodeId }: RequestView,
  index: number,
  term: number,
): Why {
  const knows = view.nodes.find(
    (node) => node.commitIndex >= index && entryAt(node, index)?.term === term,
  );
  if (knows !== undefined) return whyNotApplied(view, nodeId, index);
  const leader = leaderOf(view);
  if (leader === undefined) return blocked(view, nodeId);
  if (entryAt(leader, index)?.term !== term) {
    return { kind: "overruled", index, leaderId: leader.nodeId };
  }
  const why = whyOfNode(view, leader.nodeId);
  if (why !== null && weightOf(why) === "trouble") return why;
  return whyOfEntry(view, leader, index);
}

/**
 * Diagnoses a request whose entry is committed but not yet applied on the node that received the
 * request.
 */
function whyNotApplied(view: ClusterView, nodeId: number, index: number): Why {
  const why = whyOfNode(view, nodeId);
  if (why !== null && weightOf(why) === "trouble") return why;
  return { kind: "not-applied", index, nodeId };
}

/** Diagnoses the node at which a request is currently waiting. */
function blocked(view: ClusterView, nodeId: number): Why {
  return whyOfNode(view, nodeId) ?? { kind: "at-node", nodeId };
}
