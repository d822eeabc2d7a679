/**
 * Combines saved comparisons with etcd into ranges. The confidence interval of one run understates
 * the variation between runs, which have different processes and find the host in different states.
 */
import { readFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import type { ComparisonOptions, ComparisonRow } from "./compare.ts";
import { formatRate } from "./ratio.ts";

/** Published ranges need this many runs, with this much time between their starts. */
const RUNS_MIN = 3;
const GAP_MINUTES_MIN = 60;

export interface SavedRun {
  readonly startedAt: string;
  /** Runs can be combined only if they agree in all of these. */
  readonly setup: ComparisonOptions & {
    readonly host: string;
    readonly peer: string | null;
    readonly client: string;
  };
  readonly rows: readonly ComparisonRow[];
  /** The peak resident memory of each process, by cluster name. */
  readonly peakMb: Readonly<Record<string, readonly number[]>>;
}

export function readRun(path: string): SavedRun {
  try {
    const run = JSON.parse(readFileSync(path, "utf8")) as Partial<SavedRun> | null;
    if (typeof run?.setup?.peer !== "string") throw new Error("it names no etcd version");
    return run as SavedRun;
  } catch (error) {
    const text = `${path}: expected a file from --against etcd --save FILE: ${(error as Error).message}`;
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
  const peakOf = (name: string): string =>
    formatRange(
      runs.flatMap(({ peakMb }) => peakMb[name] ?? []),
      (mb) => mb.toFixed(0),
    );
  return [
    `Runs: ${runs.length}, against ${first.setup.peer} on ${first.setup.host}.`,
    "",
    "| Requests | Sent to | Clients | Raftarium | etcd | Throughput ratio | p99 ratio |",
    "| --- | --- | --: | --: | --: | --: | --: |",
    ...first.rows.map((_, at) => formatRow(runs.map(({ rows }) => rows[at]!))),
    "",
    `Peak memory: ${peakOf("raftarium")} MB for a node, and ${peakOf("etcd")} MB for etcd.`,
    ...warningsOf(runs),
  ];
}

function formatRow(rows: readonly ComparisonRow[]): string {
  const { operation, target, clients } = rows[0]!;
  const rates = ["raftarium", "etcd"].map((name) =>
    formatRange(
      rows.map(({ results }) => results[name]!.operationsPerSecond),
      formatRate,
    ),
  );
  const ratios = (["throughput", "p99"] as const).map((name) =>
    formatRange(
      rows.map((row) => row.ratios![name]),
      (ratio) => ratio.toFixed(2),
    ),
  );
  return `| ${[operation, target, clients, ...rates, ...ratios].join(" | ")} |`;
}

function formatRange(values: readonly number[], format: (value: number) => string): string {
  return [...new Set([format(Math.min(...values)), format(Math.max(...values))])].join(" to ");
}

function warningsOf(runs: readonly SavedRun[]): string[] {
  const starts = runs.map(({ startedAt }) => Date.parse(startedAt)).toSorted((a, b) => a - b);
  const gapMinutes = Math.min(...starts.slice(1).map((ms, at) => (ms - starts[at]!) / 60_000));
  const results = runs.flatMap(({ rows }) => rows.flatMap((row) => Object.values(row.results)));
  const errorCount = results.reduce((sum, { errors }) => sum + errors, 0);
  const warnings: string[] = [];
  if (runs.length < RUNS_MIN) warnings.push(`at least ${RUNS_MIN} runs, got ${runs.length}`);
  if (gapMinutes < GAP_MINUTES_MIN)
    warnings.push(`${GAP_MINUTES_MIN} minutes between runs, got ${Math.floor(gapMinutes)}`);
  if (errorCount > 0) warnings.push(`no failed requests, got ${errorCount}`);
  return warnings.map((warning) => `Warning: expected ${warning}.`);
}
