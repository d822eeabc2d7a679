/** Checks that all nodes apply the same commands in order (State Machine Safety, section 5.4.3). */
import { dropOldest } from "@raftarium/observer";
import type { LogIndex, NodeId } from "@raftarium/raft";
import { richText } from "@raftarium/narration";
import type { Explanation } from "../explain/causes.ts";
import type { NodeFormatter } from "../explain/format.ts";

interface AppliedCommand {
  readonly nodeId: NodeId;
  readonly command: string;
}

/**
 * Number of applied log indexes that are kept for comparison between nodes. The oldest are evicted.
 */
const REMEMBERED_MAX = 100_000;

const CAUSE = {
  section: "5.3",
  cause:
    "Does each node apply log[lastApplied + 1] up to commitIndex, each entry once, and nothing else?",
  lessonId: "a-write",
};

export class AppliedCommands {
  readonly #byIndex = new Map<LogIndex, AppliedCommand>();
  readonly #lastIndex = new Map<NodeId, LogIndex>();

  /** Resets a node's applied index, because a restarted state machine may replay the log. */
  restarted(nodeId: NodeId): void {
    this.#lastIndex.delete(nodeId);
  }

  /** Records an applied command. Returns the violation that it causes, or null. */
  take(
    nodeId: NodeId,
    index: LogIndex,
    command: string,
    naming: NodeFormatter,
  ): Explanation | null {
    const lastIndex = this.#lastIndex.get(nodeId) ?? 0;
    this.#lastIndex.set(nodeId, Math.max(lastIndex, index));
    if (index <= lastIndex) {
      const sentence = richText`${naming.Node(nodeId)} applies index ${index} after index ${lastIndex}.`;
      return { sentence, steps: [], ...CAUSE };
    }
    const before = this.#byIndex.get(index);
    if (before === undefined) {
      this.#byIndex.set(index, { nodeId, command });
      dropOldest(this.#byIndex, REMEMBERED_MAX);
      return null;
    }
    if (before.command === command) return null;
    const other = naming.node(before.nodeId);
    const sentence = richText`${naming.Node(nodeId)} applies ${command} at index ${index}, where ${other} has applied ${before.command}.`;
    return { sentence, steps: [], ...CAUSE };
  }
}
