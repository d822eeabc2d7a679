/** Summarizes a Stryker report as scores and surviving mutants. */

interface Position {
  readonly line: number;
  readonly column: number;
}

interface ReportedMutant {
  readonly mutatorName: string;
  readonly replacement?: string;
  readonly status: string;
  readonly location: { readonly start: Position; readonly end: Position };
}

interface Report {
  readonly files: Record<
    string,
    { readonly source: string; readonly mutants: readonly ReportedMutant[] }
  >;
}

export interface Summary {
  /** A Markdown table with one row per file and a row of totals. */
  readonly table: string;
  /**
   * One line per surviving mutant: the file, the original line and the mutated line. Line numbers
   * are omitted because they change.
   */
  readonly survivors: readonly string[];
  /** The percentage of killed mutants among those that were not ignored. */
  readonly score: number;
}

interface Counts {
  killed: number;
  timeout: number;
  survived: number;
  ignored: number;
}

/**
 * Builds the summary of a mutation testing run.
 *
 * @param report Stryker's incremental report, as JSON.
 */
export function summarize(report: string): Summary {
  const { files } = JSON.parse(report) as Report;
  const rows: string[] = [];
  const survivors: string[] = [];
  const all: Counts = { killed: 0, timeout: 0, survived: 0, ignored: 0 };
  for (const [file, { source, mutants }] of Object.entries(files).toSorted(byName)) {
    const counts: Counts = { killed: 0, timeout: 0, survived: 0, ignored: 0 };
    for (const mutant of mutants) {
      const kind = kindOf(mutant.status);
      counts[kind] += 1;
      all[kind] += 1;
      if (kind === "survived") {
        survivors.push(`${file.replace("src/", "")} ${text(mutant, source)}`);
      }
    }
    rows.push(row(file.replace("src/", ""), counts));
  }
  const head =
    "| File | Killed | Timed out | Survived | Ignored | Score |\n" +
    "| --- | --- | --- | --- | --- | --- |";
  return {
    table: [head, ...rows, row("all", all)].join("\n"),
    survivors,
    score: scoreOf(all),
  };
}

function byName([one]: readonly [string, unknown], [other]: readonly [string, unknown]): number {
  return one < other ? -1 : 1;
}

function kindOf(status: string): keyof Counts {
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

function scoreOf({ killed, timeout, survived }: Counts): number {
  const count = killed + timeout + survived;
  return count === 0 ? 100 : (100 * (killed + timeout)) / count;
}

function row(name: string, counts: Counts): string {
  const { killed, timeout, survived, ignored } = counts;
  const score = `${scoreOf(counts).toFixed(1)} %`;
  return `| ${name} | ${killed} | ${timeout} | ${survived} | ${ignored} | ${score} |`;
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
