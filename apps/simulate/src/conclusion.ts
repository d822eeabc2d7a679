/** Formats the end of the text output, which gives the answer without the need to scroll. */
import { escapeControlCharacters, pluralize } from "@raftarium/bytes";
import { COMMAND_COUNTER_NAMES } from "@raftarium/machine-testing";
import { countsWithPrefix } from "@raftarium/simulator";
import { addCounts } from "./counts.ts";
import type { Inspection } from "./inspect.ts";
import { RETURNED_PROMISE } from "./invariant.ts";
import type { SimulateCommandOptions } from "./options.ts";
import {
  failureUrl,
  formatShrinkResult,
  formatViolation,
  isUpgradeUnchecked,
  replayCommand,
  type CampaignSummary,
  type SeedFailure,
} from "./report.ts";
import { formatSequence } from "./sequence/report.ts";
import type { FailingSequence } from "./sequence/runner.ts";
import { bySeed } from "./sequence/totals.ts";

const MESSAGES_MAX = 5;

/** Returns null if the output already ends with the answer, in an event trace or a warning. */
export function formatConclusion(
  options: SimulateCommandOptions,
  summary: CampaignSummary,
  failure: SeedFailure | undefined,
  { shrunk, story, recordingError }: Inspection,
  sequence: FailingSequence | null,
): string | null {
  // The trace's last line says nothing about the sequences of a user's state machine.
  if (options.stateMachine !== null && summary.failed === 0)
    return formatWithoutViolation(options, summary);
  if (story !== null && shrunk === null && sequence === null) return null;
  if (failure === undefined) return formatWithoutViolation(options, summary);
  const replay = `  replay: ${replayCommand(options, failure)}${options.shrinks ? "" : " --no-shrink"}`;
  if (sequence !== null) return `${formatSequence(sequence, options.explain)}\n${replay}`;
  const url = failureUrl(options, failure);
  if (shrunk?.options.schedule === undefined) {
    return [
      ...(shrunk === null ? [] : [formatShrinkResult(shrunk)]),
      `The first failing seed, ${failure.seed}, ${formatViolation(failure)}`,
      replay,
      ...(url === null ? [] : [`  web UI: ${url}`]),
    ].join("\n");
  }
  const saved = recordingError === undefined ? options.recording : null;
  const file = saved ?? `seed-${failure.seed}.jsonl.gz`;
  return [
    formatShrinkResult(shrunk),
    `The shrunk run ${formatViolation(shrunk.result)}`,
    replay,
    ...(saved === null
      ? [`  record: ${replayCommand(options, failure, `--recording ${file}`)}`]
      : []),
    `  To watch this run, open ${file} with Share in the web UI.`,
    // A link has no room for a fault schedule, so it opens the seed's own run.
    ...(url === null
      ? []
      : [
          "",
          `Before shrinking, seed ${failure.seed} ${formatViolation(failure)}`,
          `  web UI: ${url}`,
        ]),
  ].join("\n");
}

export const EXERCISES_ADVICE =
  "The Raft core is edited. Run pnpm exercises, which shows a small failing case if the mistake is in an exercise.";

/** Returns a note for a learner who has edited the core, or null if there is nothing to say. */
export function formatEditNote(
  { isCoreEdited, stateMachine, merge }: SimulateCommandOptions,
  { failed, faults }: CampaignSummary,
): string | null {
  if (failed > 0)
    return isCoreEdited && stateMachine === null && merge.length === 0 ? EXERCISES_ADVICE : null;
  const count = faults["needless resend"];
  if (count === undefined) return null;
  return (
    `Note: after ${pluralize(count, "rejection")}, the leader lowered nextIndex further than necessary. ` +
    "That is safe, but it resends entries that the follower may have."
  );
}

/** Returns a remark on a definition whose `apply` is not deterministic, or null for any other machine. */
export function formatReplayNote({ faults, sequences }: CampaignSummary): string | null {
  const reasons = mostFrequent(faults, COMMAND_COUNTER_NAMES.unrepeatable, sequences.unrepeatable);
  if (reasons.length === 0) return null;
  return (
    `note: a seed may not replay, because apply ${reasons.map(([text]) => text).join(", and ")}. ` +
    "That is safe in a cluster, where only the leader runs apply"
  );
}

function formatWithoutViolation(
  options: SimulateCommandOptions,
  summary: CampaignSummary,
): string | null {
  const [stopped] = summary.overBudget.toSorted(bySeed);
  if (stopped !== undefined) {
    return (
      `The first failing seed, ${stopped.seed}, exceeds its budget of ${stopped.budget}: ` +
      `${stopped.explanation}\n  replay: ${replayCommand(options, stopped)}`
    );
  }
  if (isUpgradeUnchecked(options, summary)) return null;
  const { differences } = summary.sequences;
  const gaps = findGaps(options, summary);
  const caveat = gaps.length === 0 ? "" : `, but ${gaps.join(", and ")}`;
  return [
    ...formatRejections(summary),
    ...formatUnchecked(summary),
    differences.length === 0
      ? `No invariant was violated in ${pluralize(summary.seeds, "seed")}${caveat}.`
      : `A result differs from plain JavaScript in ${pluralize(differences.length, "sequence")}.`,
  ].join("\n");
}

/** Returns the reasons why a campaign without a violation does not pass. */
export function findGaps(
  { stateMachine }: SimulateCommandOptions,
  { faults, sequences }: CampaignSummary,
): string[] {
  if (stateMachine === null) return [];
  const { commands, rejected, unfinished, skipped, unchecked } = sequences;
  const gaps: string[] = [];
  if (faults[COMMAND_COUNTER_NAMES.accepted] === undefined && commands === rejected)
    gaps.push("the state machine accepted no command");
  if (Object.keys({ ...faults, ...unchecked }).some((name) => name.endsWith(RETURNED_PROMISE)))
    gaps.push("the invariant gave no verdict");
  if (unfinished.length > 0)
    gaps.push(`${pluralize(unfinished.length, "sequence")} did not finish`);
  if (skipped > 0) gaps.push(`the timeouts caused ${skipped} more to be skipped`);
  return gaps;
}

/** Lists the most frequent errors of `apply`, because a failed assertion only rejects its command. */
function formatRejections({ faults, sequences }: CampaignSummary): string[] {
  const { accepted, rejected, error } = COMMAND_COUNTER_NAMES;
  const errors = mostFrequent(faults, error, sequences.errors);
  if (errors.length === 0) return [];
  const rejectedCount = (faults[rejected] ?? 0) + sequences.rejected;
  const commandCount = (faults[accepted] ?? 0) + (faults[rejected] ?? 0) + sequences.commands;
  return [
    `The state machine rejected ${rejectedCount} of ${pluralize(commandCount, "command")}, most often with:`,
    ...errors.map(
      ([text, count]) => `  ${String(count).padStart(String(rejectedCount).length)}  ${text}`,
    ),
  ];
}

/** Returns a line for each check of a user's state machine that was not possible. */
function formatUnchecked({ faults, sequences }: CampaignSummary): string[] {
  return mostFrequent(faults, COMMAND_COUNTER_NAMES.unchecked, sequences.unchecked).map(
    ([text]) => `Not checked: ${text}.`,
  );
}

/** Adds the clusters' counts with a prefix to those of the sequences, and returns the highest. */
function mostFrequent(
  faults: Record<string, number>,
  prefix: string,
  ofSequences: Record<string, number>,
): [text: string, count: number][] {
  const totals = { ...ofSequences };
  addCounts(totals, countsWithPrefix(Object.entries(faults), prefix));
  return Object.entries(totals)
    .toSorted(([, left], [, right]) => right - left)
    .slice(0, MESSAGES_MAX)
    .map(([text, count]) => [escapeControlCharacters(text), count]);
}
