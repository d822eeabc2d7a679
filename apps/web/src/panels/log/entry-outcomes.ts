/** Tells a custom state machine's commands from its bookkeeping, and describes what became of each. */
import {
  IGNORED_BATCH_REASON,
  formatBatchCommand,
  formatBatchCounts,
  formatChanges,
  formatCommandOutcome,
  sentences,
} from "@raftarium/narration";
import { commandLabelOf, isSkippedCommand, type EntryView } from "@raftarium/observer";

const PURPOSES: Readonly<Record<string, string>> = {
  checkpoint:
    "Bookkeeping: the nodes compare hashes of their states, so that a replica that differs is noticed. One entry starts a comparison, and a later one records its result.",
  switch:
    "Bookkeeping: all nodes begin this version of the state machine at this index. Each then saves a snapshot.",
  source: "Bookkeeping: an operator has chosen the node whose state all others copy.",
  "time-reset": "Bookkeeping: an operator has reset the time that commands see.",
  session: "Bookkeeping: a client's session lets the cluster recognize its retries.",
};

function purposeOf({ intent }: EntryView): string | undefined {
  // Versions up to 0.18.0 mark only checkpoints.
  return intent?.isCheckpoint === true ? "checkpoint" : intent?.bookkeeping;
}

/** Returns true if the entry holds no command of the application. */
export function isBookkeeping(entry: EntryView): boolean {
  return entry.kind !== "command" || purposeOf(entry) !== undefined;
}

/** Returns the entry's content without its outcome. */
export function formatContent(entry: EntryView): string {
  const { batch } = entry.intent ?? {};
  if (batch === undefined || batch.count === 0) return commandLabelOf(entry);
  return batch.count === 1 ? formatBatchCommand(batch.commands[0]!) : formatBatchCounts(batch);
}

/** Returns the reason why none of the entry's commands changes the state, or null. */
export function findVoidOutcome(entry: EntryView): "rejected" | "skipped" | "ignored" | null {
  const { batch } = entry.intent ?? {};
  if (entry.isSkipped === true) return batch === undefined ? "skipped" : "ignored";
  if (batch === undefined || batch.count === 0) return null;
  if (batch.rejectedCount === batch.count) return "rejected";
  return batch.skippedCount === batch.count ? "skipped" : null;
}

/** Returns the tooltip's lines about the entry's purpose, or about its commands' outcomes. */
export function explainEntry(entry: EntryView): readonly string[] {
  const purpose = purposeOf(entry);
  if (purpose !== undefined) return sentences(PURPOSES[purpose]);
  const { batch } = entry.intent ?? {};
  if (entry.isSkipped === true) {
    return batch === undefined
      ? ["Skipped, because it is a duplicate or its session has expired."]
      : [`Ignored, because ${IGNORED_BATCH_REASON}.`];
  }
  const { count = 0, commands = [] } = batch ?? {};
  if (count === 1) {
    const command = commands[0]!;
    const changes = !isSkippedCommand(command) && formatChanges(command);
    return sentences(`It ${formatCommandOutcome(command)}`, changes);
  }
  return sentences(
    ...commands.map((each) => `${formatBatchCommand(each)} ${formatCommandOutcome(each)}`),
    count > commands.length && `The entry has ${count - commands.length} more`,
  );
}
