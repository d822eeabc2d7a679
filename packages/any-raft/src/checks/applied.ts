/** Checks that all nodes apply the same commands in order (State Machine Safety, section 5.4.3). */
import { dropOldest } from "@raftarium/observer";
import type { LogIndex, NodeId } from "@raftarium/raft";
import { richText } from "@raftarium/narration";
import type { ViolationExplanation } from "../explain/causes.ts";
import type { NodeFormatter } from "../explain/format.ts";

export interface AppliedCommand {
  readonly nodeId: NodeId;
  readonly incarnation: number;
  readonly index: LogIndex;
  /** Null if the command was not printed. */
  readonly command: string | null;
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
  readonly #last = new Map<NodeId, AppliedCommand>();

  /** Records that a node has loaded a snapshot, after which it may apply later entries again. */
  restore(nodeId: NodeId, index: LogIndex): void {
    const last = this.#last.get(nodeId);
    if (last !== undefined && index < last.index) this.#last.set(nodeId, { ...last, index });
  }

  /** Records an applied command. Returns the violation that it causes, or null. */
  take(applied: AppliedCommand, naming: NodeFormatter): ViolationExplanation | null {
    const { nodeId, incarnation, index, command } = applied;
    const last = this.#last.get(nodeId);
    // Compare only within one incarnation, because a restarted state machine may replay the log.
    if (last?.incarnation === incarnation && index <= last.index) {
      const sentence = richText`${naming.Node(nodeId)} applies index ${index} after index ${last.index}.`;
      return { sentence, steps: [], ...CAUSE };
    }
    this.#last.set(nodeId, applied);
    if (command === null) return null;
    const before = this.#byIndex.get(index);
    if (before === undefined) {
      this.#byIndex.set(index, applied);
      dropOldest(this.#byIndex, REMEMBERED_MAX);
      return null;
    }
    if (before.command === command) return null;
    const other = naming.node(before.nodeId);
    const sentence = richText`${naming.Node(nodeId)} applies ${command} at index ${index}, where ${other} has applied ${before.command ?? ""}.`;
    return { sentence, steps: [], ...CAUSE };
  }
}
