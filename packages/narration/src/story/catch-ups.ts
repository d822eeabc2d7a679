/** Gives a line to each node that applies the committed entries which it missed during a fault. */
import { canDeliver, committedIndex, nodeById } from "@raftarium/observer";
import type { ClusterNode, ClusterView, Observation } from "@raftarium/observer";
import type { LogIndex, NodeId } from "@raftarium/raft";
import { entriesBehind, nodeWithHighest } from "../marks/outcomes.ts";
import { richText, strong } from "../spans.ts";
import { sentences, type StoryLine } from "./line.ts";

interface CatchUp {
  /** The cluster's commit index when the fault ended. */
  readonly targetIndex: LogIndex;
  readonly fromUs: number;
  truncatedIndex?: LogIndex;
  snapshotIndex?: LogIndex;
}

export class CatchUpLines {
  readonly #open = new Map<NodeId, CatchUp>();

  get isOpen(): boolean {
    return this.#open.size > 0;
  }

  /** Forgets the open catch-ups, whose ends will not be observed. */
  abandon(): void {
    this.#open.clear();
  }

  take({ nodeId, timeUs, body }: Observation, viewBefore: () => ClusterView): StoryLine | null {
    if (body.kind === "links-changed") {
      const view = viewBefore();
      for (const node of view.nodes) {
        const sourceId = nodeWithHighest(view, "commitIndex").nodeId;
        if (!canDeliver(view, sourceId, node.nodeId, "append"))
          this.#openIfBehind(node, view, timeUs);
      }
    } else if (body.kind === "health-changed") {
      const view = viewBefore();
      const node = nodeById(view, nodeId);
      const wasDown = node !== undefined && !["running", "starting"].includes(node.health);
      if (wasDown) this.#openIfBehind(node, view, timeUs);
    }
    const catchUp = this.#open.get(nodeId);
    if (catchUp === undefined) return null;
    if (body.kind === "log-truncated") catchUp.truncatedIndex = body.fromIndex;
    if (body.kind === "snapshot-transfer" && body.direction === "receiving" && body.done) {
      catchUp.snapshotIndex = body.snapshotIndex;
    }
    const appliedIndex = appliedIndexIn(body);
    if (appliedIndex < catchUp.targetIndex) return null;
    this.#open.delete(nodeId);
    const { targetIndex, fromUs, truncatedIndex, snapshotIndex } = catchUp;
    const means = snapshotIndex === undefined ? "" : " by snapshot";
    return {
      id: `catch-up ${nodeId} ${fromUs}`,
      topic: "catch-up",
      atUs: timeUs,
      title: richText`${strong(`Node ${nodeId} caught up`)} to entry ${appliedIndex}${means}`,
      steps: sentences(
        truncatedIndex !== undefined &&
          `It discarded its own entries from index ${truncatedIndex} on`,
        snapshotIndex !== undefined &&
          `It received a snapshot through index ${snapshotIndex} (InstallSnapshot)`,
        (snapshotIndex ?? 0) < targetIndex &&
          "It received and applied what was committed without it",
      ),
      replay: { kind: "catch-up", nodeId, index: appliedIndex, fromUs, toUs: timeUs },
    };
  }

  #openIfBehind(node: ClusterNode, view: ClusterView, fromUs: number): void {
    if (entriesBehind(view, node) > 0)
      this.#open.set(node.nodeId, { targetIndex: committedIndex(view), fromUs });
  }
}

/** Returns the applied index that an observation reports, or 0. */
function appliedIndexIn(body: Observation["body"]): LogIndex {
  if (body.kind === "applied") return body.appliedIndex;
  if (body.kind === "restored") return body.snapshotIndex;
  return body.kind === "node-view" ? body.view.appliedIndex : 0;
}
