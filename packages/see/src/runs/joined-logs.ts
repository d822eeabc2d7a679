/** Detects a file that holds the logs of several nodes one after another, as `cat` joins them. */
import { dropOldest } from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import type { JsonObject } from "../events.ts";
import { nodeNameOf } from "../fields.ts";
import { NODES_MAX } from "../node-names.ts";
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

const NAMES_MAX = 10_000;

interface NamedRuns {
  count: number;
  /** The nodes whose messages have arrived in a run of this name. */
  readonly heard: Set<string | null>;
  /** For each node, the number of those runs and their copies in which it has started, and the last. */
  readonly starts: Map<string | null, { readonly count: number; readonly run: object }>;
}

/** Detects joined logs that have the markers of their runs, so that each run appears once for each node. */
export class JoinedRuns {
  readonly #byName = new Map<string, NamedRuns>();
  /** The nodes whose logs follow those of others. */
  readonly #laterNodes = new Set<string | null>();

  /** Returns true if the run that begins with an event is only another node's copy of an earlier run. */
  begin(name: string, { raft, node: printed }: JsonObject): boolean {
    if (name === "") return false;
    const runs = this.#byName.get(name) ?? { count: 0, heard: new Set(), starts: new Map() };
    this.#byName.set(name, runs);
    dropOldest(this.#byName, NAMES_MAX);
    const node = nodeNameOf(printed);
    const startCount = runs.starts.get(node)?.count ?? 0;
    const isLater = this.#laterNodes.has(node) || (startCount === 0 && runs.heard.has(node));
    const isCopy = raft === "start" && isLater && startCount < runs.count;
    if (isCopy) this.#laterNodes.add(node);
    else runs.count += 1;
    return isCopy;
  }

  take(run: { readonly name: string }, { raft, node, from }: JsonObject): void {
    const runs = this.#byName.get(run.name);
    if (runs === undefined || runs.heard.size + runs.starts.size > 2 * NODES_MAX) return;
    if (raft === "got") runs.heard.add(nodeNameOf(from));
    if (raft !== "start") return;
    const last = runs.starts.get(nodeNameOf(node));
    if (last?.run !== run)
      runs.starts.set(nodeNameOf(node), { count: (last?.count ?? 0) + 1, run });
  }

  /** Returns true if an unparsed line may name a sender that `take` has not seen in a run of this name. */
  needs(name: string, line: string): boolean {
    const heard = this.#byName.get(name)?.heard;
    if (heard === undefined || !line.includes('"got"')) return false;
    return !heard.has(/"from": ?"?([^",}]*)/.exec(line)?.[1] ?? "");
  }
}
