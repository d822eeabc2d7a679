/** Formats the end of the text output, which gives the answer without the need to scroll. */
import type { Inspection } from "./inspect.ts";
import type { SimulateCommandOptions } from "./options.ts";
import {
  failureUrl,
  formatShrinkResult,
  formatViolation,
  isUpgradeUnchecked,
  replayCommand,
} from "./report.ts";
import type { CampaignSummary, SeedFailure } from "./report.ts";
import { formatSequence, pluralize } from "./sequence/report.ts";
import type { FailingSequence } from "./sequence/runner.ts";
import { bySeed } from "./sequence/totals.ts";

/** Returns null if the output already ends with the answer, in an event trace or a warning. */
export function formatConclusion(
  options: SimulateCommandOptions,
  summary: CampaignSummary,
  failure: SeedFailure | undefined,
  { shrunk, story, recordingError }: Inspection,
  sequence: FailingSequence | null,
): string | null {
  if (story !== null && shrunk === null && sequence === null) return null;
  if (failure === undefined) return formatWithoutViolation(options, summary);
  const replay = `  replay: ${replayCommand(options, failure)}${options.shrinks ? "" : " --no-shrink"}`;
  if (sequence !== null) return `${formatSequence(sequence, options.explain)}\n${replay}`;
  if (shrunk?.options.schedule === undefined) {
    const url = failureUrl(options, failure);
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
  ].join("\n");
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
  const { length } = summary.sequences.unfinished;
  const caveat = length === 0 ? "" : `, but ${pluralize(length, "sequence")} did not finish`;
  return `No invariant was violated in ${pluralize(summary.seeds, "seed")}${caveat}.`;
}
