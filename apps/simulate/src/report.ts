/** Formats the text and JSON output of `raftarium simulate`. */
import { escapeControlCharacters } from "@raftarium/bytes";
import { COMMAND_COUNTER_NAMES } from "@raftarium/machine-testing";
import { PROBES, countsWithPrefix, listFaults } from "@raftarium/simulator";
import { shellQuote } from "@raftarium/system/command-line";
import type { OverBudgetSeed } from "./budget.ts";
import { labelOfCount } from "./count-labels.ts";
import { addCounts } from "./counts.ts";
import type { Inspection, ShrinkSummary } from "./inspect.ts";
import type { SimulateCommandOptions } from "./options.ts";
import type { SeedResult } from "./run-seed.ts";
import { formatInvariant, formatSequenceTotals, toJsonSequence } from "./sequence/report.ts";
import type { FailingSequence } from "./sequence/runner.ts";
import { addSequences, bySeed, emptySequenceTotals } from "./sequence/totals.ts";
import type { ShardSpec } from "./shard.ts";

const FAILURES_REPORTED_MAX = 5;
const ERRORS_REPORTED_MAX = 10;

/** The fields of a failing seed's result that are reported. */
export type SeedFailure = Pick<
  SeedResult,
  "seed" | "nodeCount" | "simulatedUs" | "traceHash" | "isInSequence"
> & {
  readonly violation: Pick<
    NonNullable<SeedResult["violation"]>,
    "invariant" | "explanation"
  > | null;
};

/** Totals across all seeds that have finished. */
export type CampaignSummary = ReturnType<typeof emptySummary>;

export function emptySummary() {
  return {
    seeds: 0,
    failed: 0,
    simulatedSeconds: 0,
    wallSeconds: 0,
    /** CPU time across all cores, including V8's compiler and garbage collector threads. */
    processorSeconds: 0,
    events: 0,
    messages: 0,
    operations: 0,
    acknowledged: 0,
    committed: 0,
    /** Number of histories for which the linearizability search exceeded its budget. */
    linearizabilityUnknown: 0,
    /** The seeds of those histories. */
    linearizabilityUnknownSeeds: [] as number[],
    faults: {} as Record<string, number>,
    /** The hit count of each coverage point. Points that were never reached are absent. */
    probes: {} as Record<string, number>,
    /** The seeds that exceeded a budget. They count in `seeds` and `failed`, and nowhere else. */
    overBudget: [] as OverBudgetSeed[],
    /** The sequences of a user's state machine. The other counters cover only the clusters' runs. */
    sequences: emptySequenceTotals(),
  };
}

export function addToSummary(summary: CampaignSummary, result: SeedResult | OverBudgetSeed): void {
  summary.seeds += 1;
  if ("budget" in result) {
    summary.failed += 1;
    summary.overBudget.push(result);
    return;
  }
  if (result.violation !== null) summary.failed += 1;
  summary.simulatedSeconds += result.simulatedUs / 1_000_000;
  summary.events += result.eventCount;
  summary.messages += result.messageCount;
  summary.operations += result.operationCount;
  summary.acknowledged += result.acknowledgedCount;
  summary.committed += result.committedCount;
  if (result.linearizability === "unknown") {
    summary.linearizabilityUnknown += 1;
    summary.linearizabilityUnknownSeeds.push(result.seed);
  }
  if (result.sequences !== undefined) addSequences(summary.sequences, result.sequences);
  addCounts(summary.faults, result.faults);
  addCounts(summary.probes, result.probes);
}

function probesNeverReached({ probes }: CampaignSummary): readonly string[] {
  return PROBES.filter((probe) => probes[probe] === undefined);
}

/**
 * Lists the coverage points with their hit counts. For a single seed, which misses most points, the
 * missed ones are not listed.
 */
function formatProbes(summary: CampaignSummary): readonly string[] {
  const { probes, seeds } = summary;
  const missed = probesNeverReached(summary);
  const reached = PROBES.filter((probe) => probes[probe] !== undefined);
  const width = Math.max(0, ...reached.map((probe) => probe.length));
  return [
    `  coverage points reached: ${reached.length} of ${PROBES.length}`,
    ...reached.map((probe) => `    ${probe.padEnd(width)} ${probes[probe]}`),
    ...(seeds === 1 || missed.length === 0
      ? []
      : ["  coverage points never reached", ...missed.map((probe) => `    ${probe}`)]),
  ];
}

/** Formats a one-line progress report with an estimate of the remaining time. */
export function formatProgress(
  { seedCount, minutes, isOpenEnded }: SimulateCommandOptions,
  { seeds, failed, simulatedSeconds }: CampaignSummary,
  elapsedMs: number,
): string {
  const rate = (simulatedSeconds / elapsedMs) * 1000;
  const leftSeconds = Math.min(
    ((seedCount - seeds) / seeds) * (elapsedMs / 1000),
    Math.max(0, (minutes ?? Infinity) * 60 - elapsedMs / 1000),
  );
  return (
    `${seeds}${isOpenEnded ? "" : ` of ${seedCount}`} seeds, ${failed} failed, ` +
    `${rate.toFixed(0)} simulated seconds per second` +
    (Number.isFinite(leftSeconds) ? `, about ${leftSeconds.toFixed(0)} s remaining` : "")
  );
}

/** Formats a seed that exceeded a budget. Returns null beyond the limit on reported failures. */
export function formatOverBudget(
  options: SimulateCommandOptions,
  result: OverBudgetSeed,
  reportedCount: number,
): string | null {
  if (reportedCount > FAILURES_REPORTED_MAX) return null;
  return (
    `seed ${result.seed} exceeds its budget of ${result.budget}: ${result.explanation}\n` +
    `  replay: ${replayCommand(options, result)}`
  );
}

/**
 * Formats a failure. Returns null if the seed passed or the limit on reported failures is exceeded.
 */
export function formatFailure(
  options: SimulateCommandOptions,
  result: SeedFailure,
  reportedCount: number,
): string | null {
  const { violation, seed } = result;
  if (violation === null || reportedCount > FAILURES_REPORTED_MAX) return null;
  const url = failureUrl(options, result);
  return (
    `seed ${seed} ${formatViolation(result)}\n  replay: ${replayCommand(options, result)}` +
    (url === null ? "" : `\n  web UI: ${url}`)
  );
}

/** Says which invariant a failing run violates, as the predicate of a sentence. */
export function formatViolation({
  violation,
  simulatedUs,
  isInSequence,
}: Pick<SeedFailure, "violation" | "simulatedUs" | "isInSequence">): string {
  const { invariant, explanation } = violation!;
  const place =
    isInSequence === true ? "in its sequence" : `at ${(simulatedUs / 1_000_000).toFixed(6)} s`;
  return `violates ${formatInvariant(invariant)} ${place}: ${explanation}`;
}

/** Returns the command that reproduces the failure on any host. */
export function replayCommand(
  options: SimulateCommandOptions,
  { seed, nodeCount }: SeedFailure | OverBudgetSeed,
  outputFlags: string = "--explain",
): string {
  const watchdog = options.watchdog === null ? "" : ` --watchdog ${options.watchdog}`;
  return `${commandOf(options)} --seed ${seed} --nodes ${nodeCount} --seconds ${options.seconds}${watchdog} ${outputFlags}`;
}

function commandOf({
  commandName,
  stateMachine,
  upgradeFrom,
  run,
}: SimulateCommandOptions): string {
  if (stateMachine === null) return commandName;
  const upgrade = upgradeFrom === null ? "" : ` --upgrade-from ${shellQuote(upgradeFrom)}`;
  const commands = run.commands === undefined ? "" : ` --commands ${run.commands}`;
  return `${commandName} --state-machine ${shellQuote(stateMachine)}${upgrade}${commands}`;
}

/** Returns true if `--upgrade-from` was given, but every run ended before the version switch. */
export function isUpgradeUnchecked(
  { upgradeFrom }: SimulateCommandOptions,
  { faults }: CampaignSummary,
): boolean {
  return upgradeFrom !== null && faults[COMMAND_COUNTER_NAMES.upgraded] === undefined;
}

/** Returns a warning if a user's state machine passed without being exercised, and otherwise null. */
export function formatCoverageWarning(
  options: SimulateCommandOptions,
  summary: CampaignSummary,
): string | null {
  const { failed, faults, sequences } = summary;
  if (options.stateMachine === null || failed > 0) return null;
  if (isUpgradeUnchecked(options, summary)) {
    return "incomplete: no run completed the upgrade, so it was not checked in a cluster; raise --seconds or --seeds";
  }
  if (faults[COMMAND_COUNTER_NAMES.accepted] === undefined) {
    return "warning: the clusters accepted no command; check that generateCommand returns commands on which apply does not throw";
  }
  if (faults[COMMAND_COUNTER_NAMES.restored] !== undefined || sequences.snapshots > 0) return null;
  return "warning: no node restored a snapshot, so snapshots were not checked; run more seeds";
}

/**
 * Returns a link that opens the web UI at the time of the violation, or null for a user's state
 * machine, which the browser does not have.
 */
export function failureUrl(
  options: SimulateCommandOptions,
  { seed, nodeCount, traceHash }: SeedFailure,
): string | null {
  if (options.stateMachine !== null) return null;
  const address = new URL(options.webUrl);
  address.search = `life=${seed}&nodes=${nodeCount}&seconds=${options.seconds}&trace=${traceHash}`;
  return address.href;
}

export function formatSummary(
  options: SimulateCommandOptions,
  summary: CampaignSummary,
  failures: readonly SeedFailure[],
  traceHash: string,
): string {
  const { firstSeed, seedCount } = options;
  const rate = summary.simulatedSeconds / summary.wallSeconds;
  const ratePerCpu = summary.simulatedSeconds / summary.processorSeconds;
  const faults = Object.entries(summary.faults)
    .map(([key, count]) => [labelOfCount(key), count] as const)
    .toSorted(([left], [right]) => (left < right ? -1 : 1))
    .map(([kind, count]) => `    ${kind.padEnd(48)} ${count}`);
  const { overBudget } = summary;
  const failed = [...failures, ...overBudget];
  const undecided = summary.linearizabilityUnknown;
  const undecidedSeeds = listSeeds(summary.linearizabilityUnknownSeeds.map((seed) => ({ seed })));
  const trace = seedCount === 1 && traceHash !== "" ? [`  trace ${traceHash}`] : [];
  const inconclusive =
    undecided === 0
      ? []
      : [`  ${undecided} with an inconclusive linearizability check${undecidedSeeds}`];
  const clusterLines = [
    `  events ${summary.events}, messages ${summary.messages}, committed ${summary.committed}`,
    `  client operations ${summary.operations}, acknowledged ${summary.acknowledged}`,
    ...inconclusive,
    ...trace,
    "  faults and other events",
    ...faults,
    ...formatProbes(summary),
  ];
  const counters =
    options.stateMachine === null
      ? clusterLines
      : [...formatMachineCounts(summary), ...formatSequenceTotals(summary.sequences), ...trace];
  return [
    `seeds ${firstSeed} to ${firstSeed + seedCount - 1}: ${summary.seeds} run, ` +
      `${failed.length} failed${listSeeds(failed)}`,
    ...(overBudget.length === 0
      ? []
      : [`  ${overBudget.length} over budget${listSeeds(overBudget)}`]),
    `  simulated ${summary.simulatedSeconds.toFixed(0)} s in ${summary.wallSeconds.toFixed(1)} s ` +
      `(${rate.toFixed(0)} per second; ${ratePerCpu.toFixed(0)} per CPU second)`,
    ...(failed.length === 0 ? counters : [...inconclusive, ...trace]),
    "",
  ].join("\n");
}

/** Formats the counters of a user's state machine. Raft's counters appear only in `--json`. */
function formatMachineCounts({ faults }: CampaignSummary): readonly string[] {
  const { accepted, rejected, restored, upgraded, error } = COMMAND_COUNTER_NAMES;
  const errors = countsWithPrefix(Object.entries(faults), error);
  const moreCount = errors.length - ERRORS_REPORTED_MAX;
  return [
    `  commands accepted ${faults[accepted] ?? 0}, rejected ${faults[rejected] ?? 0}; ` +
      `snapshots restored ${faults[restored] ?? 0}` +
      (faults[upgraded] === undefined ? "" : `; upgrades completed ${faults[upgraded]}`),
    ...errors
      .slice(0, ERRORS_REPORTED_MAX)
      .map(([name, count]) => `    ${count} threw ${escapeControlCharacters(name)}`),
    ...(moreCount > 0 ? [`    and ${moreCount} more kinds of error, which --json lists`] : []),
  ];
}

function listSeeds(failures: readonly { readonly seed: number }[]): string {
  if (failures.length === 0) return "";
  const seeds = failures
    .map(({ seed }) => seed)
    .toSorted((left, right) => left - right)
    .slice(0, 20);
  const more = failures.length - seeds.length;
  return `: ${seeds.join(", ")}${more === 0 ? "" : ` and ${more} more`}`;
}

/** Lists the missing or incomplete shards, with the command that reruns the first of them. */
export function formatMissingShards(
  options: SimulateCommandOptions,
  run: ShardSpec,
  missing: readonly number[],
  unfinished: readonly number[],
): string {
  const { firstSeed, seedCount, nodeCount, seconds, partCount } = run;
  const nodes = nodeCount === null ? "" : ` --nodes ${nodeCount}`;
  const line = (label: string, parts: readonly number[]): string =>
    parts.length === 0 ? "" : `${label} (of ${partCount}): ${parts.join(", ")}\n`;
  return (
    line("missing parts", missing) +
    line("parts that ended early, after --minutes, --bail or a signal", unfinished) +
    "  run each of them, for example: " +
    `${commandOf(options)} --seed ${firstSeed} --seeds ${seedCount}${nodes} --seconds ${seconds} ` +
    `--shard ${missing[0] ?? unfinished[0]}/${partCount} --json`
  );
}

/** Summarizes the shrinking result, and lists the remaining faults. */
export function formatShrinkResult(shrunk: ShrinkSummary): string {
  const { options, faultsBefore, needless, isSmallest, isOverBudget, runCount } = shrunk;
  const { seed, schedule } = options;
  if (schedule === undefined) {
    const reason = isOverBudget
      ? "its first run used up the budget for shrinking"
      : `replaying its ${faultsBefore} faults as a fixed schedule does not reproduce the failure`;
    return `seed ${seed} was not shrunk: ${reason}\n`;
  }
  const left = schedule.length;
  const needed =
    left === 0
      ? `none of its ${faultsBefore} faults is needed`
      : `the failure needs ${left} of its ${faultsBefore} faults` +
        (isSmallest ? ", and none of them can be removed" : " or fewer");
  return [
    `seed ${seed} shrunk in ${runCount} runs: ${needed}`,
    ...(isOverBudget ? ["  shrinking stopped because it had used up its budget"] : []),
    ...(needless.length === 0 ? [] : [`  it also fails without: ${needless.join(", ")}`]),
    ...(left === 0 ? [] : ["", listFaults(schedule)]),
    "",
  ].join("\n");
}

export function toJsonReport(
  options: SimulateCommandOptions,
  summary: CampaignSummary,
  failures: readonly SeedFailure[],
  { shrunk, story }: Inspection,
  sequence: FailingSequence | null = null,
): unknown {
  const { unfinished, warnings, differences } = summary.sequences;
  const smallestRun = shrunk && {
    seed: shrunk.options.seed,
    runs: shrunk.runCount,
    isSmallest: shrunk.isSmallest,
    isOverBudget: shrunk.isOverBudget,
    needless: shrunk.needless,
    faults: shrunk.options.schedule,
    invariant: shrunk.result.violation?.invariant,
    explanation: shrunk.result.violation?.explanation,
  };
  return {
    run: options.run,
    ...summary,
    overBudget: summary.overBudget.toSorted(bySeed),
    sequences: {
      ...summary.sequences,
      unfinished: unfinished.toSorted(bySeed),
      warnings: warnings.toSorted(bySeed),
      differences: differences.toSorted(bySeed),
    },
    linearizabilityUnknownSeeds: summary.linearizabilityUnknownSeeds.toSorted((a, b) => a - b),
    probesNeverReached: probesNeverReached(summary),
    failures: failures.map((failure) => ({
      seed: failure.seed,
      nodeCount: failure.nodeCount,
      invariant: failure.violation?.invariant,
      explanation: failure.violation?.explanation,
      simulatedUs: failure.simulatedUs,
      traceHash: failure.traceHash,
      ...(failure.isInSequence === true && { isInSequence: true }),
      replay: replayCommand(options, failure),
      page: failureUrl(options, failure),
    })),
    smallest: sequence !== null && options.shrinks ? toJsonSequence(sequence) : smallestRun,
    ...(story === null ? {} : { story: story.split("\n") }),
  };
}
