/** Finds out whether a state machine executed the second copy of a retried write. */
import {
  dropOldest,
  entryAt,
  type BodyOf,
  type ClusterNode,
  type KeyWrite,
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

  proposed({ requestId, index, term }: BodyOf<"request-proposed">): void {
    this.#requestIds.set(`${index}.${term}`, requestId);
    dropOldest(this.#requestIds, PROPOSALS_MAX);
  }

  /**
   * Returns the retried write among the newly applied entries. Returns null if there is none, or if
   * the store's rows do not show whether it was executed.
   */
  applied({ appliedIndex, rows }: BodyOf<"applied">, before: ClusterNode): AppliedRetry | null {
    const requestAt = (index: number) =>
      this.#requestIds.get(`${index}.${entryAt(before, index)?.term}`);
    const applied = before.entries.filter(({ index }) => index <= appliedIndex);
    for (const { index, intent } of applied) {
      const [write] = intent?.writes ?? [];
      if (index <= before.appliedIndex || write === undefined) continue;
      const requestId = requestAt(index);
      if (requestId === undefined) continue;
      const ofKey = applied.filter((entry) => entry.intent?.writes[0]?.key === write.key);
      const first = ofKey.find((entry) => requestAt(entry.index) === requestId);
      if (first === undefined || first.index === index || ofKey.at(-1)?.index !== index) continue;
      // Earlier retries are skipped, because a correct state machine has not executed them either.
      const previous = ofKey.findLast(
        (entry, at) =>
          entry.index < index &&
          !ofKey
            .slice(0, at)
            .some(
              (other) =>
                requestAt(other.index) !== undefined &&
                requestAt(other.index) === requestAt(entry.index),
            ),
      )!;
      const earlier = previous.intent!.writes[0]!;
      // A fenced write may have failed its condition, which leaves the first copy's value in place.
      if (previous.intent!.conditional && first.index > before.appliedIndex) continue;
      const between = earlier.value === write.value ? null : earlier;
      if (between === null && previous.index > before.appliedIndex) continue;
      const isExecuted = rows.some(({ key, value }) => key === write.key && value === write.value);
      return { write, firstIndex: first.index, index, isExecuted, between };
    }
    return null;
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
