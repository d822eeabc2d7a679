/** Summarizes Stryker's reports as scores and surviving mutants. */
import { markdownRow } from "../../test/support/command.ts";
import type { Target } from "./targets.ts";

interface Position {
  readonly line: number;
  readonly column: number;
}

interface ReportedMutant {
  readonly replacement?: string;
  readonly status: string;
  readonly location: { readonly start: Position; readonly end: Position };
}

export interface Report {
  readonly files: Record<
    string,
    { readonly source: string; readonly mutants: readonly ReportedMutant[] }
  >;
}

export interface Summary {
  /** A Markdown table with one row per file, one per package and a row of totals. */
  readonly table: string;
  /** One line per surviving mutant: its location, the original line and the mutated line. */
  readonly survivors: readonly string[];
}

type Kind = "killed" | "timeout" | "survived" | "ignored";

/**
 * Builds the summary of a mutation testing run.
 *
 * @param reports maps a package's folder to its incremental report.
 * @param targets selects the mutants, because a report also keeps those of earlier runs.
 */
export function summarize(
  reports: ReadonlyMap<string, Report>,
  targets: readonly Target[],
): Summary {
  const rows = [
    markdownRow(["Source", "Killed", "Timed out", "Survived", "Ignored", "Score"]),
    markdownRow(Array.from({ length: 6 }, () => "---")),
  ];
  const survivors: string[] = [];
  const all: ReportedMutant[] = [];
  for (const [folder, { files }] of reports) {
    const first = all.length;
    for (const [name, { source, mutants }] of Object.entries(files).toSorted(byName)) {
      const file = `${folder}/${name}`;
      const selected = mutants
        .filter((mutant) => targets.some((target) => contains(target, file, mutant)))
        .toSorted((one, other) => one.location.start.line - other.location.start.line);
      if (selected.length === 0) continue;
      rows.push(row(file, selected));
      all.push(...selected);
      for (const mutant of selected.filter(({ status }) => kindOf(status) === "survived")) {
        survivors.push(`${file}:${mutant.location.start.line} ${text(mutant, source)}`);
      }
    }
    if (reports.size > 1 && all.length > first) rows.push(row(folder, all.slice(first)));
  }
  return { table: [...rows, row("all", all)].join("\n"), survivors };
}

function contains(target: Target, file: string, { location }: ReportedMutant): boolean {
  const [first, last] = target.lines ?? [1, Infinity];
  return target.file === file && first <= location.start.line && location.end.line <= last;
}

function byName([one]: readonly [string, unknown], [other]: readonly [string, unknown]): number {
  return one < other ? -1 : 1;
}

function kindOf(status: string): Kind {
  switch (status) {
    case "Killed":
      return "killed";
    case "Timeout":
      return "timeout";
    case "Ignored":
      return "ignored";
    // Uncovered mutants and those that broke the run count as survivors, because no test was shown
    // to kill them.
    default:
      return "survived";
  }
}

function count(mutants: readonly ReportedMutant[], kind: Kind): number {
  return mutants.filter(({ status }) => kindOf(status) === kind).length;
}

/** Returns the percentage of killed mutants among those that were not ignored. */
function scoreOf(mutants: readonly ReportedMutant[]): number {
  const tested = mutants.length - count(mutants, "ignored");
  return tested === 0 ? 100 : (100 * (tested - count(mutants, "survived"))) / tested;
}

function row(name: string, mutants: readonly ReportedMutant[]): string {
  const kinds = ["killed", "timeout", "survived", "ignored"] as const;
  const counts = kinds.map((kind) => String(count(mutants, kind)));
  return markdownRow([name, ...counts, `${scoreOf(mutants).toFixed(1)} %`]);
}

function text({ location, replacement = "", status }: ReportedMutant, source: string): string {
  const { start, end } = location;
  const lines = source.split("\n");
  const before = lines[start.line - 1]?.slice(0, start.column - 1) ?? "";
  const after = lines[end.line - 1]?.slice(end.column - 1) ?? "";
  const whole = lines.slice(start.line - 1, end.line).join("\n");
  const reached = status === "Survived" ? "" : ` (${status})`;
  return `${short(whole)} → ${short(before + replacement + after)}${reached}`;
}

function short(text: string): string {
  const line = text.replaceAll(/\s+/g, " ").trim();
  return `\`${line.length > 130 ? `${line.slice(0, 90)} … ${line.slice(-35)}` : line}\``;
}
