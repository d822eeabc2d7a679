/** Describes the commands that a definition's entries hold, with the outcomes that they store. */
import { pluralize, sanitizeForDisplay } from "@raftarium/bytes";
import type { BatchCommandView, BatchView } from "@raftarium/observer";

export const IGNORED_BATCH_REASON =
  "it was computed from a state that the log before it does not produce";

/** Formats a command's outcome as the rest of a sentence, such as "returned 2". */
export function formatCommandOutcome({
  returned,
  error,
  isFailedAttempt,
}: Pick<BatchCommandView, "returned" | "error" | "isFailedAttempt">): string {
  if (isFailedAttempt === true) return `ended in the handler with ${sanitizeForDisplay(error!)}`;
  // The error may also be the library's, such as one for a command that it cannot decode.
  if (error !== undefined) return `was rejected with ${sanitizeForDisplay(error)}`;
  if (returned !== undefined) return `returned ${sanitizeForDisplay(returned) || "nothing"}`;
  return "was skipped, because it is a duplicate or its session has expired";
}

/** Formats what a command has changed as a sentence without a full stop. */
export function formatChanges({ changes, isFailedAttempt }: BatchCommandView): string {
  if (isFailedAttempt === true) return "No command ran, and the job stays pending";
  if (changes.length === 0) return "It changed nothing";
  if (changes[0] === "…") return "Its changes are too large to list";
  return `Its changes: ${sanitizeForDisplay(changes.join("; "))}`;
}

/** Formats a command, and names the timer that has fired it. */
export function formatBatchCommand({
  description,
  timerKey,
  isFailedAttempt,
}: BatchCommandView): string {
  if (isFailedAttempt === true) return `failed ${sanitizeForDisplay(description)}`;
  return sanitizeForDisplay(
    timerKey === undefined ? description : `timer ${timerKey}: ${description}`,
  );
}

/** Counts a batch's commands by outcome, as in "95 commands: 12 rejected, 1 from a timer". */
export function formatBatchCounts(batch: BatchView): string {
  const { rejectedCount, skippedCount, timerCount, failedAttemptCount = 0 } = batch;
  const count = batch.count - failedAttemptCount;
  const parts = [
    rejectedCount > 0 && `${rejectedCount} rejected`,
    skippedCount > 0 && `${skippedCount} skipped`,
    timerCount > 0 && `${timerCount} from ${timerCount === 1 ? "a timer" : "timers"}`,
  ].filter(Boolean);
  const commands = `${pluralize(count, "command")}${parts.length === 0 ? "" : `: ${parts.join(", ")}`}`;
  if (failedAttemptCount === 0) return commands;
  const attempts = pluralize(failedAttemptCount, "failed job attempt");
  return count === 0 ? attempts : `${commands}; ${attempts}`;
}
