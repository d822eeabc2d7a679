/** Decides what became of a write, from the logs and from the responses to its attempts. */
import type { CommitQuorum } from "@raftarium/raft";
import { isSkippedCommand } from "../node-view.ts";
import type { RequestOutcome } from "../observation.ts";
import { entryAt, type ClusterNode, type ProposalView, type RequestView } from "../view.ts";

export type WriteOutcome = "committed" | "waiting" | "unknown" | "overwritten" | "failed";

/** Returns the entries that leaders appended for a request, oldest first. */
export function proposalsOf(request: RequestView): readonly ProposalView[] {
  const { proposals, index, term, forwardedTo, nodeId, settled } = request;
  if (proposals !== undefined || index === null || term === null) return proposals ?? [];
  // The keyframes of older recordings have only the last entry.
  const proposal = { leaderId: forwardedTo ?? nodeId, index, term };
  if (settled === undefined) return [proposal];
  return [{ ...proposal, fate: settled === "done" ? "committed" : "overwritten" }];
}

/**
 * Updates a proposal from a node's committed entries, or returns the same object if they reveal
 * nothing new. Truncation decides nothing, because another copy can still commit (Figure 8).
 *
 * @param quorum the quorum with which the node, as the leader, has just committed.
 */
export function settleProposal(
  proposal: ProposalView,
  node: ClusterNode,
  quorum?: CommitQuorum,
): ProposalView {
  const { index, term, fate, isSuperseded = false } = proposal;
  if (fate !== undefined) return proposal;
  const lastCommittedTerm = entryAt(node, node.commitIndex)?.term ?? 0;
  if (index > node.commitIndex) {
    const isNews = lastCommittedTerm > term && !isSuperseded;
    return isNews ? { ...proposal, isSuperseded: true } : proposal;
  }
  const entry = entryAt(node, index);
  const settledAtUs = node.commitAtUs;
  // Under load the view may lack the entry. A later entry of its term implies it (Log Matching).
  if ((entry?.term ?? lastCommittedTerm) === term) {
    const commit = quorum && { ...quorum, leaderId: node.nodeId, term: node.term };
    const isIndirect = commit?.term === lastCommittedTerm && lastCommittedTerm !== term;
    return {
      ...proposal,
      fate: "committed",
      settledAtUs,
      ...(commit && { commit }),
      ...(isIndirect && { committedWithIndex: node.commitIndex }),
      ...(proposal.command && isSkippedCommand(proposal.command) && { isSkipped: true }),
    };
  }
  if (entry === undefined && !isSuperseded) return proposal;
  return { ...proposal, fate: "overwritten", settledAtUs };
}

/** Updates a proposal whose entry a node has applied without any effect. */
export function skipProposal(proposal: ProposalView): ProposalView {
  if (proposal.fate !== "committed") return proposal;
  const { isSkipped: _, ...rest } = proposal;
  return proposal.command ? { ...rest, fate: "ignored" } : { ...rest, isSkipped: true };
}

/** Returns the entry through which a write took effect, or was rejected. A session skips any later one. */
export function committedProposalOf(request: RequestView): ProposalView | undefined {
  const committed = proposalsOf(request).filter(({ fate }) => fate === "committed");
  return committed.find(({ isSkipped }) => isSkipped !== true) ?? committed[0];
}

/** Returns true if a write's entry cannot commit, so that its node will send the write again. */
export function isDueForResend(request: RequestView | undefined): boolean {
  if (request?.outcome !== null || request.abandoned === true) return false;
  const last = proposalsOf(request).at(-1);
  // A different leader means that the node has already sent it again.
  if (last?.leaderId !== (request.forwardedTo ?? request.nodeId)) return false;
  return last.fate === "overwritten" || last.fate === "ignored" || last.isSuperseded === true;
}

/** Returns true if a conditional transaction has run, but no node has reported which branch it took. */
export function isBranchUnknown(request: RequestView | undefined): boolean {
  if (request?.intent?.conditional !== true || request.txnSucceeded !== undefined) return false;
  return request.outcome === "ok" || committedProposalOf(request) !== undefined;
}

/**
 * Returns what became of a write. A transaction is committed whichever of its branches ran.
 *
 * @param request the write as the nodes report it, or undefined if none has.
 * @param response the outcome that the client received, or null while it waits. Omit it for a
 *   client whose state is not known.
 */
export function writeOutcomeOf(
  request: RequestView | undefined,
  response?: RequestOutcome | null,
): WriteOutcome {
  const committed = request && committedProposalOf(request);
  if (committed?.command?.error !== undefined) return "failed";
  if (response === "ok") return "committed";
  if (request === undefined) return response ?? "waiting";
  const proposals = proposalsOf(request);
  const isOverwritten =
    proposals.length > 0 && proposals.every(({ fate }) => fate === "overwritten");
  const unrejected = [...(request.earlier ?? []), request].filter(
    ({ outcome }) => outcome !== "failed",
  );
  // The state machine can reject a command whose entry is committed, so a rejection comes first.
  if (response === "failed" || (response === undefined && unrejected.length === 0)) {
    return isOverwritten ? "overwritten" : "failed";
  }
  if (isBranchUnknown(request)) {
    const isOpen = request.outcome === null && request.abandoned !== true;
    return response === null || (response === undefined && isOpen) ? "waiting" : "unknown";
  }
  // A skipped entry proves nothing: an earlier attempt has decided, or the session has expired.
  const isCommitted = committed !== undefined && committed.isSkipped !== true;
  if (isCommitted || request.outcome === "ok") return "committed";
  if (response === null) return "waiting";
  // A node proposes an overwritten request again for as long as the request is open.
  if (request.outcome === null && request.abandoned !== true) return response ?? "waiting";
  // An attempt that was neither rejected nor seen in a log may still be on its way to a leader.
  const targets = unrejected.map(({ forwardedTo, nodeId }) => forwardedTo ?? nodeId);
  const areAllLogged = targets.every(
    (target) =>
      proposals.filter(({ leaderId }) => leaderId === target).length >=
      targets.filter((other) => other === target).length,
  );
  if (!areAllLogged || proposals.length === 0) return "unknown";
  if (isOverwritten) return "overwritten";
  const isVoid = proposals.every(({ fate }) => fate === "overwritten" || fate === "ignored");
  return isVoid ? "failed" : "unknown";
}
