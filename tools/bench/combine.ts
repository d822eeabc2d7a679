/**
 * Combines saved comparisons into ranges. The confidence interval of one run understates
 * the variation between runs, which have different processes and find the host in different states.
 */
import { readFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { RATIOS, type ComparisonOptions, type ComparisonRow } from "./compare.ts";
import type { Failover } from "./failover.ts";
import { formatRate } from "./ratio.ts";

/** Published ranges need this many runs. */
const RUNS_MIN = 3;
/** A lower median ratio to a baseline's throughput is a regression. */
const BASELINE_RATIO_MIN = 0.95;

export interface SavedRun {
  readonly startedAt: string;
  /** Runs can be combined only if they agree in all of these. */
  readonly setup: ComparisonOptions & {
    readonly host: string;
    readonly peer: string | null;
    /** The commit of each checkout, by cluster name. Runs that 0.4.0 saved have none. */
    readonly commits?: Readonly<Record<string, string>>;
    readonly client: string;
  };
  readonly rows: readonly ComparisonRow[];
  /** The peak resident memory of each process, by cluster name. */
  readonly peakMb: Readonly<Record<string, readonly number[]>>;
  readonly failover: Failover | null;
}

export function readRun(path: string): SavedRun {
  try {
    const run = JSON.parse(readFileSync(path, "utf8")) as Partial<SavedRun> | null;
    if (Object.keys(run?.peakMb ?? {}).length < 2) throw new Error("it has no comparison");
    return run as SavedRun;
  } catch (error) {
    const text = `${path}: expected a file from --save FILE with --against etcd or --baseline: ${(error as Error).message}`;
    throw new Error(text, { cause: error });
  }
}

/** Returns the lines of a Markdown report with the lowest and the highest value of each figure. */
export function combineRuns(runs: readonly SavedRun[]): string[] {
  const [first] = runs;
  if (first === undefined) throw new Error("--combine: expected the files of saved runs, got none");
  const other = runs.find(({ setup }) => !isDeepStrictEqual(setup, first.setup));
  if (other !== undefined) {
    const setups = [first, other].map(({ setup }) => JSON.stringify(setup)).join(" and ");
    throw new Error(`--combine: expected runs with the same setup, got ${setups}`);
  }
  const { peer, host, commits = {} } = first.setup;
  const versions = Object.entries(commits).map(([name, commit]) => `${name} at ${commit}`);
  const names = Object.keys(first.peakMb);
  const workloads = first.rows.map((_, at) => runs.map(({ rows }) => rows[at]!));
  const peaks = names.map((name) => {
    const peaksMb = runs.flatMap(({ peakMb }) => peakMb[name]!);
    return `${formatRange(peaksMb, formatInteger)} MB for ${name}`;
  });
  const gapsMs = runs.flatMap(({ failover }) => failover?.gapsMs ?? []);
  return [
    `Runs: ${runs.length}, of ${[...versions, ...(peer === null ? [] : [peer])].join(", ")} on ${host}.`,
    ...names.slice(1).flatMap((name) => tableOf(workloads, name)),
    "",
    `Peak memory of a process: ${peaks.join(", ")}.`,
    ...(gapsMs.length > 0 ? [`Failover in ms: ${formatMedian(gapsMs, formatInteger)}.`] : []),
    ...Object.keys(commits).flatMap((name) => regressionsOf(workloads, name)),
    ...warningsOf(runs),
  ];
}

/** The rows of one workload, from each run. */
type WorkloadRows = readonly ComparisonRow[];

function tableOf(workloads: readonly WorkloadRows[], other: string): string[] {
  return [
    "",
    `| Requests | Sent to | Clients | Raftarium | ${other} | Throughput ratio | p99 ratio | CPU µs | CPU µs of ${other} |`,
    "| --- | --- | --: | --: | --: | --: | --: | --: | --: |",
    ...workloads.map((rows) => formatRow(rows, other)),
  ];
}

function formatRow(rows: WorkloadRows, other: string): string {
  const { operation, target, clients } = rows[0]!;
  const rangesOf = (figure: keyof typeof RATIOS, format: (value: number) => string): string[] =>
    ["raftarium", other].map((name) =>
      formatRange(
        rows.map(({ results }) => RATIOS[figure](results[name]!)),
        format,
      ),
    );
  const figures = [
    ...rangesOf("throughput", formatRate),
    formatMedian(ratiosOf(rows, other, "throughput"), formatDecimal),
    formatRange(ratiosOf(rows, other, "p99"), formatDecimal),
    ...rangesOf("processor time", formatInteger),
  ];
  return `| ${[operation, target, clients, ...figures].join(" | ")} |`;
}

function ratiosOf(rows: WorkloadRows, other: string, figure: keyof typeof RATIOS): number[] {
  const of = RATIOS[figure];
  return rows.map(({ results }) => of(results["raftarium"]!) / of(results[other]!));
}

function regressionsOf(workloads: readonly WorkloadRows[], baseline: string): string[] {
  return workloads.flatMap((rows) => {
    const ratio = median(ratiosOf(rows, baseline, "throughput"));
    if (ratio >= BASELINE_RATIO_MIN) return [];
    const { operation, target, clients } = rows[0]!;
    return (
      `Regression (${operation}, ${target}, ${clients}): expected at least ${BASELINE_RATIO_MIN} ` +
      `of the throughput of ${baseline}, got ${ratio.toFixed(3)}.`
    );
  });
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = (sorted.length - 1) / 2;
  return (sorted[Math.floor(middle)]! + sorted[Math.ceil(middle)]!) / 2;
}

const formatInteger = (value: number): string => value.toFixed(0);
const formatDecimal = (value: number): string => value.toFixed(2);

/** Formats the median, followed by the range. */
function formatMedian(values: readonly number[], format: (value: number) => string): string {
  return `${format(median(values))} (${formatRange(values, format)})`;
}

function formatRange(values: readonly number[], format: (value: number) => string): string {
  return [...new Set([format(Math.min(...values)), format(Math.max(...values))])].join(" to ");
}

function warningsOf(runs: readonly SavedRun[]): string[] {
  const results = runs.flatMap(({ rows }) => rows.flatMap((row) => Object.values(row.results)));
  const errorCount = results.reduce((sum, { errors }) => sum + errors, 0);
  const warnings: string[] = [];
  if (runs.length < RUNS_MIN) warnings.push(`at least ${RUNS_MIN} runs, got ${runs.length}`);
  if (errorCount > 0) warnings.push(`no failed requests, got ${errorCount}`);
  return warnings.map((warning) => `Warning: expected ${warning}.`);
}
