/** Marks a get from the page: the nodes that confirm it, and then the value that it read. */
import { pluralize } from "@raftarium/bytes";
import {
  isLeaseRead,
  nodeById,
  type ClusterNode,
  type ClusterView,
  type Observation,
  type RequestView,
} from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import { formatValueLabel } from "../format.ts";
import { tallyOf, type Mark } from "./mark.ts";

export interface FollowedRead {
  readonly request: RequestView;
  /** The label of the returned value, null for a missing key, or undefined while the read waits. */
  readonly value?: string | null;
  /** The observations from before a waiting read up to the view, as far as they are at hand. */
  readonly observations?: readonly Observation[];
}

const CONFIRMED: Mark = { wordings: ["confirmed the read", "confirmed"], tone: "yes" };

/**
 * Returns the nodes that have confirmed a leader since the read reached it, or null without
 * evidence. As in the core, only a response to a later heartbeat round counts (thesis 6.4).
 */
function findConfirmers(
  view: ClusterView,
  leader: ClusterNode,
  { request, observations = [] }: FollowedRead,
): NodeId[] | null {
  /** The leader's last round before the read arrived, or null if it may not have been reported. */
  let round: number | null = null;
  let sequence = 0;
  let confirmers: Set<NodeId> | null = null;
  for (const { nodeId, body } of observations) {
    if (nodeId !== leader.nodeId && nodeId !== 0) continue;
    if (body.kind === "gap" || body.kind === "messages-omitted") round = null;
    if (body.kind === "request-started" && body.requestId === request.requestId)
      confirmers = request.nodeId === nodeId ? new Set([nodeId]) : null;
    if (body.kind === "message-sent") {
      if (body.id.sequence !== sequence + 1) round = null;
      sequence = body.id.sequence;
      const { kind, term, readRound } = body.message;
      const hasRound = (kind === "append" || kind === "heartbeat") && term === leader.term;
      if (hasRound && confirmers === null) round = readRound;
    }
    if (body.kind !== "message-received" || body.message.term !== leader.term) continue;
    const { id, message, sentAtUs } = body;
    if (message.readRound > (round ?? Infinity)) confirmers?.add(id.source);
    const isOurs = id.source === request.nodeId && sentAtUs >= request.startedAtUs;
    if (message.kind === "read-index" && isOurs && confirmers === null) {
      // The follower's request replaces the round if the two nodes are a majority.
      const { has, needed } = tallyOf(view, leader, [nodeId, id.source]);
      confirmers = new Set(has >= needed ? [nodeId, id.source] : [nodeId]);
    }
  }
  return round === null || confirmers === null ? null : [...confirmers];
}

function markWait(view: ClusterView, node: ClusterNode, read: FollowedRead): Mark | null {
  const { nodeId, serializable, confirmation } = read.request;
  const isServer = node.nodeId === nodeId;
  // A serializable read and a lease read wait for no majority.
  if (serializable === true || (confirmation !== undefined && confirmation.quorum === undefined))
    return isServer ? { wordings: ["read waits"] } : null;
  const leader = nodeById(view, nodeById(view, nodeId)?.leaderId ?? 0);
  const confirmers = leader?.role === "leader" ? findConfirmers(view, leader, read) : null;
  if (confirmers === null || node !== leader) {
    if (isServer) return { wordings: ["read waits for a majority", "read waits"] };
    return confirmers?.includes(node.nodeId) === true ? CONFIRMED : null;
  }
  const tally = tallyOf(view, node, confirmers);
  const { has, needed, half } = tally;
  const noun = half === "" ? "node" : `${half} voter`;
  const confirmed = `read confirmed by ${pluralize(has, noun)}`;
  if (has >= needed) return { wordings: [confirmed, "read confirmed", "confirmed"], tally };
  const needs = `needs ${needed}`;
  return {
    wordings: [
      `${confirmed}, ${needs}`,
      `read: ${has} confirmed, ${needs}`,
      `read ${needs}`,
      needs,
    ],
    tally,
  };
}

function markResult(view: ClusterView, { request, value }: FollowedRead): Mark {
  const { nodeId, serializable, confirmation } = request;
  const read = value === null ? "found no key" : `read ${formatValueLabel(value!)}`;
  if (serializable === true) return { wordings: [`${read}, asked nobody`, "asked nobody"] };
  const isLease =
    confirmation !== undefined &&
    confirmation.quorum === undefined &&
    isLeaseRead(confirmation, nodeById(view, confirmation.leaderId));
  if (!isLease) return { wordings: [read, "answered"], tone: "yes" };
  const lease = confirmation.leaderId === nodeId ? "its lease" : "the leader's lease";
  return { wordings: [`${read}, used ${lease}`, `${read}, by lease`, "by lease"], tone: "yes" };
}

/** Returns the node's part in a read, or null if it has none. */
export function readMarkOf(view: ClusterView, node: ClusterNode, read: FollowedRead): Mark | null {
  if (read.value === undefined) return markWait(view, node, read);
  const { nodeId, finishedAtUs, confirmation } = read.request;
  const decidedAtUs = finishedAtUs ?? 0;
  if (node.nodeId === nodeId) return { ...markResult(view, read), decidedAtUs };
  return confirmation?.quorum?.includes(node.nodeId) ? { ...CONFIRMED, decidedAtUs } : null;
}
