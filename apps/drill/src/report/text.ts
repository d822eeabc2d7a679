/** Formats a drill's report for people: the table, the findings in full, and the verdict. */
import { styleText } from "node:util";
import { pluralize } from "@raftarium/bytes";
import { sanitizeOutput } from "@raftarium/system";
import type { DrillProblem } from "../process/hooks.ts";
import type { UsageProfile, Scenario } from "../scenarios/index.ts";
import {
  BUSY_HOST_LOAD,
  findingsOf,
  verdictOf,
  type DrillReport,
  type ReportedFinding,
  type ScenarioRow,
} from "./report.ts";

export interface TextStyle {
  readonly hasColors: boolean;
  /** The width at which sentences are wrapped. */
  readonly columns: number;
}

export const PLAIN_TEXT_STYLE: TextStyle = { hasColors: false, columns: Infinity };

type Format = Parameters<typeof styleText>[0];

const OUTAGE_WIDTH = 8;
/** The title column's minimum width, which leaves room for the numbers that a scenario adds. */
const TITLE_WIDTH_MIN = 30;
const WRAPPED_WIDTH_MIN = 30;
const LISTED_MAX = 4;

function paint(style: TextStyle, format: Format, text: string): string {
  return style.hasColors ? styleText(format, text, { validateStream: false }) : text;
}

/** Neutralizes control characters, since keys and output come from the program. */
export function escapeForDisplay(text: string): string {
  return sanitizeOutput(text, { isTTY: true }).replaceAll("\n", " ");
}

export function formatSeconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}

/** Wraps a text that begins at column `indent`, and indents its further lines as far. */
function wrap(text: string, indent: number, { columns }: TextStyle): string {
  const width = Math.max(WRAPPED_WIDTH_MIN, columns - indent);
  const lines: string[] = [];
  for (const word of escapeForDisplay(text).split(" ")) {
    const last = lines.at(-1);
    if (last === undefined || last.length + word.length >= width) lines.push(word);
    else lines[lines.length - 1] = `${last} ${word}`;
  }
  return lines.join(`\n${" ".repeat(indent)}`);
}

export function formatScenarioList(scenarios: readonly Scenario[], style: TextStyle): string {
  const width = Math.max(...scenarios.map(({ name }) => name.length)) + 2;
  return scenarios
    .map(({ name, description }) => `${name.padEnd(width)}${wrap(description, width, style)}`)
    .join("\n");
}

function listed(items: readonly string[]): string {
  const more = items.length > LISTED_MAX ? ` and ${items.length - LISTED_MAX} more` : "";
  return items.length === 0 ? "none" : `${items.slice(0, LISTED_MAX).join(", ")}${more}`;
}

export function formatProfile(profile: UsageProfile, style: TextStyle): string {
  const leases = profile.leases.map(({ ttlMs, isRenewed, keys }) => {
    const owner = keys.length === 0 ? "no keys" : listed(keys);
    return `${owner} (TTL ${ttlMs / 1000} s${isRenewed ? "" : ", not renewed"})`;
  });
  const fields = {
    client: profile.agents.length === 0 ? "no user agent" : listed(profile.agents),
    watches: listed(profile.watches),
    leases: listed(leases),
    locks: listed(profile.locks),
  };
  return Object.entries(fields)
    .map(([name, value]) => `  ${name.padEnd(9)}${wrap(value, 11, style)}`)
    .join("\n");
}

/** Formats the table one row at a time, so that rows can be printed as the scenarios end. */
export class ScenarioTable {
  readonly #titleWidth: number;
  readonly #repeat: number;
  readonly #style: TextStyle;

  constructor(titles: readonly string[], repeat: number, style: TextStyle) {
    this.#repeat = repeat;
    this.#style = style;
    const longest = Math.max(TITLE_WIDTH_MIN, ...titles.map(({ length }) => length));
    this.#titleWidth = longest + this.#label("", repeat).length;
  }

  header(): string {
    return paint(this.#style, "dim", `${this.#cells("scenario", "outage")}result`);
  }

  /** Formats the row of a running scenario, as one line that fits the terminal. */
  running(title: string, run: number, elapsedMs: number, progress: string): string {
    const status = `${Math.floor(elapsedMs / 1000)} s  ${escapeForDisplay(progress)}`;
    const line = `${this.#cells(this.#label(title, run), "")}${status}`;
    return paint(this.#style, "dim", line.slice(0, this.#style.columns - 1));
  }

  row(row: ScenarioRow): string {
    const outage = row.outageMs === null ? "-" : formatSeconds(row.outageMs);
    const cells = this.#cells(this.#label(escapeForDisplay(row.title), row.run), outage);
    return cells + formatResult(row, cells.length, this.#style);
  }

  #label(title: string, run: number): string {
    return this.#repeat === 1 ? title : `${title} #${run}`;
  }

  #cells(title: string, outage: string): string {
    return `  ${title.padEnd(this.#titleWidth)}${outage.padStart(OUTAGE_WIDTH)}   `;
  }
}

function severityLabel({ severity, allowed }: ReportedFinding, style: TextStyle): string {
  if (allowed) return paint(style, "dim", "PASS");
  return severity === "failure"
    ? paint(style, ["bold", "red"], "FAIL")
    : paint(style, ["bold", "yellow"], "WARN");
}

const allowedNote = ({ allowed }: ReportedFinding): string => (allowed ? "(allowed) " : "");

/** Formats the result of a scenario, which begins at column `indent`. */
export function formatResult(row: ScenarioRow, indent: number, style: TextStyle): string {
  if (row.findings.length > 0) {
    return row.findings
      .map(
        (each) =>
          `${severityLabel(each, style)}  ${wrap(allowedNote(each) + each.summary, indent + 6, style)}`,
      )
      .join(`\n${" ".repeat(indent)}`);
  }
  if (row.status === "ok") {
    const remark = row.reason === "" ? "" : `    ${wrap(row.reason, indent + 6, style)}`;
    return paint(style, "green", "ok") + remark;
  }
  const isSkipped = row.status === "not-exercised";
  const text = wrap(`${isSkipped ? "not exercised" : row.status}: ${row.reason}`, indent, style);
  return paint(style, isSkipped ? "dim" : "yellow", text);
}

/** Formats a finding with its evidence, fix, output and link. */
export function formatFinding(finding: ReportedFinding, style: TextStyle, seen = ""): string {
  const indent = 12;
  const field = (name: string, lines: readonly string[]): readonly string[] =>
    lines.map((line, at) => paint(style, "dim", `  ${at === 0 ? name : ""}`.padEnd(indent)) + line);
  const sentences = (...texts: readonly string[]) =>
    texts
      .flatMap((text) => text.split("\n"))
      .filter((text) => text !== "")
      .map((text) => wrap(text, indent, style));
  const output = finding.output.map(
    ({ atSeconds, text }) =>
      `${paint(style, "dim", `${atSeconds.toFixed(1)} s`)}  ${escapeForDisplay(text)}`,
  );
  const heading = wrap(`${allowedNote(finding)}${finding.kind}: ${finding.summary}`, 6, style);
  return [
    `${severityLabel(finding, style)}  ${paint(style, "bold", heading)}`,
    ...field("scenario", [`${finding.scenario}${seen}, at ${finding.atSeconds.toFixed(1)} s`]),
    ...field("evidence", sentences(...finding.evidence)),
    ...field("waited", finding.waitedMs > 0 ? [formatSeconds(finding.waitedMs)] : []),
    ...field("impact", sentences(finding.impact)),
    ...field("fix", sentences(finding.fix)),
    ...field("output", output),
    ...field("link", [finding.url]),
  ].join("\n");
}

/**
 * Formats all findings. If several runs of a scenario have the same kind of finding, only the first
 * of those runs is shown.
 */
function formatFindings(report: DrillReport, style: TextStyle): readonly string[] {
  const all = findingsOf(report);
  return all.flatMap((finding) => {
    const alike = all.filter(
      (each) => each.scenario === finding.scenario && each.kind === finding.kind,
    );
    if (alike[0]?.run !== finding.run) return [];
    const seenCount = new Set(alike.map(({ run }) => run)).size;
    const runCount = report.rows.filter(({ name }) => name === finding.scenario).length;
    const seen =
      runCount === 1 ? "" : ` (${seenCount} of ${runCount} runs; this is #${finding.run})`;
    return formatFinding(finding, style, seen);
  });
}

export function formatProblem({ message, output }: DrillProblem, style: TextStyle): string {
  if (output.length === 0) return wrap(message, 0, style);
  const lines = output.map((line) => `  ${escapeForDisplay(line)}`);
  return [wrap(`${message} Its last output was:`, 0, style), ...lines].join("\n");
}

function formatVerdict(report: DrillReport, style: TextStyle): string {
  const findings = findingsOf(report).filter(({ allowed }) => !allowed);
  const allowedCount = findingsOf(report).length - findings.length;
  const failureCount = findings.filter(({ severity }) => severity === "failure").length;
  const rowCount = (status: ScenarioRow["status"]) =>
    report.rows.filter((row) => row.status === status).length;
  const counts = [
    pluralize(failureCount, "failure"),
    pluralize(findings.length - failureCount, "warning"),
    ...(allowedCount > 0 ? [`${allowedCount} allowed`] : []),
    `${rowCount("ok")} ok`,
    ...(rowCount("not-exercised") > 0 ? [`${rowCount("not-exercised")} not exercised`] : []),
    ...(rowCount("inconclusive") > 0 ? [`${rowCount("inconclusive")} inconclusive`] : []),
  ];
  const isExercised = report.rows.length > rowCount("not-exercised");
  const [label, color] = (
    {
      passed: ["Passed", "green"],
      failed: ["Failed", "red"],
      inconclusive: ["Inconclusive", "yellow"],
    } as const
  )[verdictOf(report)];
  const summary = isExercised ? counts.join(", ") : "no scenario was exercised";
  return `${paint(style, ["bold", color], label)}: ${summary} (${Math.round(report.durationMs / 1000)} s).`;
}

/**
 * Formats everything that follows the table.
 *
 * @param openCommand the command that serves the recording, or null if there is none.
 */
export function formatConclusion(
  report: DrillReport,
  openCommand: string | null,
  style: TextStyle,
): string {
  const findings = findingsOf(report);
  const scenarios = [...new Set(findings.map(({ scenario }) => scenario))].join(",");
  const hints = [
    ...report.notes,
    ...(report.load > BUSY_HOST_LOAD && report.rows.length > 0
      ? [
          `The machine was busy (a load average of ${report.load} for each core), which can hide a busy loop.`,
        ]
      : []),
    ...(findings.length > 0 ? [`To repeat only these scenarios, add: --only ${scenarios}`] : []),
    ...(openCommand === null || report.rows.length === 0
      ? []
      : [`To open ${findings.length > 0 ? "the links" : "the recording"}, run: ${openCommand}`]),
  ];
  return [
    ...formatFindings(report, style),
    ...report.problems.map((problem) => formatProblem(problem, style)),
    [formatVerdict(report, style), ...hints.map(escapeForDisplay)].join("\n"),
  ].join("\n\n");
}
