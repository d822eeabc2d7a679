/** `pnpm bench --elections`: compares simulated elections with the published ones. */
import { createLanExperiment, createWanExperiment, runSitesExperiment } from "./experiments.ts";
import type { Experiment } from "./experiments.ts";
import { FAILOVER_MS_MAX, type ElectionRules } from "./trial.ts";

type Statistic = "median" | "mean" | "p99" | "p99.9" | "worst";

/** The durations are milliseconds. `splitShare` is the share of trials that needed several terms. */
export type ElectionSummary = Readonly<Record<Statistic | "splitShare" | "trialCount", number>>;

interface Case {
  readonly name: string;
  readonly experiment: Experiment;
  readonly statistics: readonly Statistic[];
  /** The published value of each statistic. */
  readonly publishedMs?: readonly number[];
  readonly trialCount?: number;
}

/** The medians of 146 and 171 ms are read from the thesis's plot. Its text has the other figures. */
const CASES: readonly Case[] = [
  {
    name: "LAN 150-150",
    experiment: createLanExperiment(150, 150),
    statistics: ["median"],
    publishedMs: [Infinity],
    // Most of these trials run until the time limit.
    trialCount: 20,
  },
  {
    name: "LAN 150-155",
    experiment: createLanExperiment(150, 155),
    statistics: ["median"],
    publishedMs: [287],
  },
  {
    name: "LAN 150-200",
    experiment: createLanExperiment(150, 200),
    statistics: ["median", "worst"],
    publishedMs: [146, 513],
  },
  {
    name: "LAN 150-300",
    experiment: createLanExperiment(150, 300),
    statistics: ["median"],
    publishedMs: [171],
  },
  {
    name: "LAN 12-24",
    experiment: createLanExperiment(12, 24),
    statistics: ["mean", "worst"],
    publishedMs: [35, 152],
  },
  {
    name: "WAN, one down",
    experiment: createWanExperiment(1),
    statistics: ["mean", "p99.9"],
    publishedMs: [475, 1500],
  },
  {
    name: "WAN, two down",
    experiment: createWanExperiment(2),
    statistics: ["mean", "p99.9"],
    publishedMs: [650, 3000],
  },
  { name: "Three sites", experiment: runSitesExperiment, statistics: ["median", "p99"] },
];

/** Runs an experiment with the seeds from 1 to `trialCount`. */
export function runTrials(
  experiment: Experiment,
  rules: ElectionRules,
  trialCount: number,
): ElectionSummary {
  const trials = Array.from({ length: trialCount }, (_, at) => experiment({ seed: at + 1, rules }));
  const durationsMs = Float64Array.from(trials, ({ durationMs }) => durationMs).toSorted();
  const quantile = (share: number): number => durationsMs[Math.ceil(share * trialCount) - 1]!;
  return {
    trialCount,
    median: quantile(0.5),
    mean: durationsMs.reduce((sum, ms) => sum + ms) / trialCount,
    p99: quantile(0.99),
    "p99.9": quantile(0.999),
    worst: quantile(1),
    splitShare: trials.filter(({ termCount }) => termCount > 1).length / trialCount,
  };
}

/** Runs the cases whose name contains `only`. In JSON, a duration beyond the time limit is null. */
export function benchElections(only: string, log: (line: string) => void): unknown {
  const cases = CASES.filter(({ name }) => name.includes(only));
  if (cases.length === 0) {
    const names = CASES.map(({ name }) => `"${name}"`).join(", ");
    throw new Error(`--only: expected a part of one of ${names}, got ${only}`);
  }
  return cases.map(({ name, experiment, statistics, publishedMs, trialCount = 1000 }) => {
    log(`${name}: ${statistics.join(" / ")} of ${trialCount} trials, in ms of cluster time`);
    if (publishedMs !== undefined) log(formatRow("published", publishedMs));
    const compared: readonly ElectionRules[] =
      publishedMs === undefined ? ["paper", "no tie-break", "default"] : ["paper", "default"];
    const results = compared.map((rules) => {
      const summary = runTrials(experiment, rules, trialCount);
      const row = formatRow(
        `rules: ${rules}`,
        statistics.map((statistic) => summary[statistic]),
      );
      log(`${row}  (${(100 * summary.splitShare).toFixed(1)} % needed several terms)`);
      return { rules, ...summary };
    });
    return { name, statistics, publishedMs, results };
  });
}

function formatRow(label: string, durationsMs: readonly number[]): string {
  const cells = durationsMs.map((ms) =>
    ms === Infinity ? `over ${FAILOVER_MS_MAX}` : ms.toFixed(0),
  );
  return `  ${label.padEnd(20)}${cells.join(" / ").padStart(12)}`;
}
