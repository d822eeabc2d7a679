/**
 * Defines and validates link faults. A link fault affects one direction between two nodes, for some
 * or all message kinds.
 */
import {
  linkKey,
  type ClusterView,
  type LinkFault,
  type LinkView,
  type MessageKind,
} from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import { throwFaultError } from "./fault-error.ts";

export type { LinkFault, LinkView, MessageKind } from "@raftarium/observer";

export const MESSAGE_KINDS: readonly MessageKind[] = [
  "append",
  "heartbeat",
  "vote",
  "pre-vote",
  "snapshot",
  "transfer",
  "read-index",
];

export const NO_LINK_FAULT: LinkFault = {
  cut: false,
  delayMs: 0,
  jitterMs: 0,
  dropRate: 0,
  duplicateRate: 0,
  messageKinds: [],
};

/**
 * The delay that a new run adds to every link, so that a hop takes 0.7 s at the default speed. A
 * longer one would make split votes common.
 */
export const EXTRA_DELAY_MS = 20;

export const CUT: LinkFault = { ...NO_LINK_FAULT, cut: true };

/**
 * Cuts or reconnects a link, and keeps its delay, jitter, loss and duplicates. A link has only one
 * list of message kinds, so a cut replaces a fault that is limited to some kinds.
 */
export function withCut(fault: LinkFault, cut: boolean): LinkFault {
  return cut && fault.messageKinds.length > 0 ? CUT : { ...fault, cut };
}

/** Returns one direction of a link, with a cut added to its current fault. */
export function cutLink({ links }: ClusterView, source: NodeId, target: NodeId): LinkView {
  return { ...withCut(links.get(linkKey(source, target)) ?? NO_LINK_FAULT, true), source, target };
}

/** Returns both directions of a link, with a cut added to their current faults. */
export function cutBetween(view: ClusterView, a: NodeId, b: NodeId): readonly LinkView[] {
  return [cutLink(view, a, b), cutLink(view, b, a)];
}

/**
 * Returns true if the fault has any effect. `messageKinds` only restricts a fault and is not a
 * fault by itself.
 */
export function isFaulty(fault: LinkFault): boolean {
  const { cut, delayMs, jitterMs, dropRate, duplicateRate } = fault;
  return cut || [delayMs, jitterMs, dropRate, duplicateRate].some((amount) => amount > 0);
}

export function affects(fault: LinkFault, kind: MessageKind): boolean {
  return fault.messageKinds.length === 0 || fault.messageKinds.includes(kind);
}

/** Throws FaultError if the link's node ids or fault settings are invalid. */
export function validateLink(link: LinkView, nodeIds: Iterable<NodeId>): void {
  const operation = `set the link from ${link.source} to ${link.target}`;
  const ids = [...nodeIds];
  validateNodeId(operation, link.source, ids);
  validateNodeId(operation, link.target, ids);
  if (link.source === link.target)
    throwFaultError(operation, "two different nodes", `${link.source} twice`);
  validateNumberInRange(operation, "delay_ms", link.delayMs, Number.MAX_VALUE);
  validateNumberInRange(operation, "jitter_ms", link.jitterMs, Number.MAX_VALUE);
  validateNumberInRange(operation, "drop_rate", link.dropRate, 1);
  validateNumberInRange(operation, "duplicate_rate", link.duplicateRate, 1);
  for (const kind of link.messageKinds) {
    if (!MESSAGE_KINDS.includes(kind)) {
      throwFaultError(operation, `message_kinds out of ${MESSAGE_KINDS.join(", ")}`, kind);
    }
  }
}

/** Throws FaultError if the groups overlap or contain unknown nodes. A node may be in no group. */
export function validatePartition(
  groups: readonly (readonly NodeId[])[],
  nodeIds: Iterable<NodeId>,
): void {
  const operation = "partition";
  const ids = [...nodeIds];
  const seen = new Set<NodeId>();
  for (const nodeId of groups.flat()) {
    validateNodeId(operation, nodeId, ids);
    if (seen.has(nodeId))
      throwFaultError(operation, "each node in one group", `node ${nodeId} in two places`);
    seen.add(nodeId);
  }
}

export function validateNodeId(operation: string, nodeId: NodeId, nodeIds: Iterable<NodeId>): void {
  const ids = [...nodeIds];
  if (ids.includes(nodeId)) return;
  throwFaultError(operation, `a node out of ${ids.join(", ") || "(there is none)"}`, nodeId);
}

export function validateNumberInRange(
  operation: string,
  name: string,
  value: number,
  max: number,
): void {
  if (Number.isFinite(value) && value >= 0 && value <= max) return;
  const range = max === Number.MAX_VALUE ? "of 0 or more" : `from 0 to ${max}`;
  throwFaultError(operation, `${name} to be a number ${range}`, value);
}

/** The spacing of the sequence numbers of copies, far above the numbers that a sender reaches. */
const COPY_SEQUENCE_STRIDE = 2 ** 36;

/** Returns a message with an id of its own, so that it can be stepped apart from the original. */
export function copyOfMessage<Message extends { readonly sequence: number }>(
  message: Message,
  copyNumber: number,
): Message {
  return {
    ...message,
    sequence: (message.sequence % COPY_SEQUENCE_STRIDE) + copyNumber * COPY_SEQUENCE_STRIDE,
  };
}
