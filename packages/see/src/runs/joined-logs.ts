/** Detects a file that holds the logs of several nodes one after another, as `cat` joins them. */
import type { NodeId } from "@raftarium/raft";
import type { InputPosition } from "../skips.ts";
import type { NodeStep } from "../step.ts";

interface NodeLines {
  readonly first: InputPosition;
  lastOrder: number;
  /** The nodes whose messages this node has received or answered. */
  readonly senderIds: Set<NodeId>;
}

export class JoinedLogs {
  readonly #nodes = new Map<NodeId, NodeLines>();

  take(step: NodeStep, position: InputPosition): void {
    const { nodeId } = step.node;
    const lines = this.#nodes.get(nodeId) ?? {
      first: position,
      lastOrder: 0,
      senderIds: new Set(),
    };
    this.#nodes.set(nodeId, lines);
    lines.lastOrder = position.order;
    if (step.kind === "received" || (step.kind === "sent" && step.summary.reply))
      lines.senderIds.add(step.peer.nodeId);
  }

  /** Returns the first line of a node that follows all lines of a node with which it exchanged messages. */
  findSeam(): InputPosition | null {
    for (const [nodeId, { first, senderIds }] of this.#nodes) {
      for (const senderId of senderIds) {
        const other = this.#nodes.get(senderId);
        if (other?.first.source !== first.source || !other.senderIds.has(nodeId)) continue;
        if (other.lastOrder < first.order) return first;
      }
    }
    return null;
  }
}
