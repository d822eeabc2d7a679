/** Finds out whether a state machine executed the second copy of a retried write. */
import {
  dropOldest,
  type BodyOf,
  type ClusterNode,
  type CommandIntent,
  type EntryView,
  type KeyWrite,
  type RowView,
} from "@raftarium/observer";
import { ruleVerdict, type RuleVerdict } from "./decision.ts";

export interface AppliedRetry {
  readonly write: KeyWrite;
  readonly firstIndex: number;
  readonly index: number;
  readonly isExecuted: boolean;
  /** The write of another value that lies between the two copies, if any. */
  readonly between: KeyWrite | null;
}

const PROPOSALS_MAX = 1000;

export class RetryDetector {
  /** The id of the request behind each proposed entry, keyed by `index.term`. */
  readonly #requestIds = new Map<string, string>();
  /** The indexes of the committed entries that the nodes have reported as skipped. */
  readonly #skipped = new Map<number, true>();

  proposed({ requestId, index, term }: BodyOf<"request-proposed">): void {
    this.#requestIds.set(`${index}.${term}`, requestId);
    dropOldest(this.#requestIds, PROPOSALS_MAX);
  }

  /** Returns the retried writes among the newly applied entries, if the node says which it skipped. */
  applied(
    body: BodyOf<"applied">,
    before: Pick<ClusterNode, "entries" | "appliedIndex" | "rows">,
  ): readonly AppliedRetry[] {
    const { appliedIndex, rows, skipped } = body;
    if (skipped === undefined) return [];
    for (const index of skipped.indexes) dropOldest(this.#skipped.set(index, true), PROPOSALS_MAX);
    const requestOf = ({ index, term }: EntryView) => this.#requestIds.get(`${index}.${term}`);
    return before.entries.flatMap((entry) => {
      const { index, intent } = entry;
      const [write] = intent?.writes ?? [];
      if (index <= before.appliedIndex || index > appliedIndex || write === undefined) return [];
      if (requestOf(entry) === undefined) return [];
      const executed = before.entries.filter(
        (other) =>
          other.index < index &&
          other.intent?.writes[0]?.key === write.key &&
          !this.#skipped.has(other.index),
      );
      const first = executed.find((other) => requestOf(other) === requestOf(entry));
      if (first === undefined) return [];
      const previous = executed.at(-1)!.intent!;
      const earlier = previous.writes[0]!;
      // Only the rows show whether a fenced write has met its condition.
      const isWritten = (each: CommandIntent, shown: readonly RowView[]): boolean =>
        !each.conditional ||
        shown.some(({ key, value }) => key === write.key && value === each.writes[0]!.value);
      const overwrites =
        earlier.value !== write.value &&
        isWritten(previous, before.rows) &&
        isWritten(intent!, rows);
      const isExecuted = !skipped.indexes.includes(index);
      return {
        write,
        firstIndex: first.index,
        index,
        isExecuted,
        between: overwrites ? earlier : null,
      };
    });
  }
}

/** Formats a write, such as "fruit = pear". */
export function formatWrite({ key, value }: KeyWrite): string {
  return value === null ? `delete ${key}` : `${key} = ${value}`;
}

export function explainRetry({ index, firstIndex, write, isExecuted }: AppliedRetry): RuleVerdict {
  const retry = `it is a retry of entry ${firstIndex}`;
  return ruleVerdict(isExecuted ? "violated" : "prevented", "deduplicate", {
    action: `${isExecuted ? "executes" : "does not execute"} entry ${index}`,
    detail: ` (${formatWrite(write)})${isExecuted ? ", although" : ": its session shows that"} ${retry}`,
  });
}
