/** Detects a file that holds the logs of several nodes one after another, as `cat` joins them. */
import { dropOldest } from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import type { JsonObject } from "../events.ts";
import { nodeNameOf } from "../fields.ts";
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

const KEYS_MAX = 10_000;

/** Detects joined logs that have the markers of their runs, so that each run appears once for each node. */
export class JoinedRuns {
  /** By the name of a run, the first run in which each node has started, or has been heard. */
  readonly #runIds = new Map<string, number>();

  /** Returns true at a node's start in the repetition of a run in which others only heard from it. */
  isSeam(run: { readonly id: number; readonly name: string }, event: JsonObject): boolean {
    const { raft, node, from } = event;
    if (raft !== "start" && raft !== "got") return false;
    const keyOf = (kind: string, name: unknown): string =>
      `${kind} ${nodeNameOf(name)} ${run.name}`;
    const key = keyOf(raft, raft === "start" ? node : from);
    if (this.#runIds.has(key)) return false;
    this.#runIds.set(key, run.id);
    dropOldest(this.#runIds, KEYS_MAX);
    return raft === "start" && (this.#runIds.get(keyOf("got", node)) ?? run.id) !== run.id;
  }
}
