/**
 * Formats the runs as a terminal table, with each test's own result and the problems found in it.
 */
import { styleText } from "node:util";
import type { Finding, Run, SkippedLines } from "@raftarium/any-raft";
import { sanitizeOutput } from "@raftarium/system";
import { spansToText } from "@raftarium/narration";

export interface TableOptions {
  readonly isColoured: boolean;
  /** Returns the web UI's URL for a moment in a run. Null if the web UI is not served. */
  readonly addressOf: ((runId: number, atSeconds: number | null) => string) | null;
}

/** If there are more runs than this, those without problems are summarized in one line. */
const ROWS_MAX = 50;
const NAME_MAX = 60;

/** Escapes terminal control characters in untrusted text. */
function escapeControls(text: string): string {
  return sanitizeOutput(text, { isTTY: true });
}

function isClean({ outcome, findings }: Run): boolean {
  return outcome !== "failed" && findings.length === 0;
}

function nameOf(run: Run): string {
  const name = run.name === "" ? `run ${run.id}` : escapeControls(run.name);
  return name.length <= NAME_MAX ? name : `${name.slice(0, NAME_MAX - 1)}…`;
}

/** Returns the number of seconds from the start of the run to `atUs`. */
export function secondsInto({ firstUs }: Run, atUs: number): number {
  return Math.max(0, atUs - firstUs) / 1_000_000;
}

/** Keeps only the first finding of each name, since later ones are usually consequences of it. */
function firstOfEach(findings: readonly Finding[]): readonly Finding[] {
  const seen = new Set<string>();
  return findings.filter(({ name }) => !seen.has(name) && seen.add(name));
}

const LINE_MAX = 100;

function wrapped(text: string): readonly string[] {
  const lines: string[] = [];
  for (const word of text.split(" ")) {
    const last = lines.at(-1);
    if (last === undefined || last.length + word.length >= LINE_MAX) lines.push(word);
    else lines[lines.length - 1] = `${last} ${word}`;
  }
  return lines;
}

/** Sums the skipped lines of all runs by reason. */
function skippedIn(runs: readonly Run[]): readonly SkippedLines[] {
  const byReason = new Map<string, SkippedLines>();
  for (const skipped of runs.flatMap((run) => run.skipped)) {
    const { reason, firstLine, count } = byReason.get(skipped.reason) ?? { ...skipped, count: 0 };
    byReason.set(reason, { reason, firstLine, count: count + skipped.count });
  }
  return [...byReason.values()];
}

export function formatTable(runs: readonly Run[], options: TableOptions): string {
  const paint = (style: Parameters<typeof styleText>[0], text: string): string =>
    options.isColoured ? styleText(style, text, { validateStream: false }) : text;
  const dimmed = (line: string): string => paint("dim", `  ${line}`);
  const shown = runs.length <= ROWS_MAX ? runs : runs.filter((run) => !isClean(run));
  const width = Math.max(3, ...shown.map((run) => nameOf(run).length));
  /** The causes of findings that were already printed, so that each is printed only once. */
  const causes = new Set<string>();
  const lines = [paint("dim", `${"run".padEnd(width)}  result  findings`)];
  for (const run of shown) {
    const result = (run.outcome ?? "").padEnd(6);
    const coloured = run.outcome === "failed" ? paint("red", result) : result;
    const findings = firstOfEach(run.findings);
    const head = `${nameOf(run).padEnd(width)}  ${coloured}`;
    const known = run.known.logs ? "" : paint("dim", "  only elections were logged");
    if (findings.length === 0) lines.push(`${head}${known}`.trimEnd());
    for (const [at, finding] of findings.entries()) {
      const seconds = secondsInto(run, finding.atUs);
      const title = `${finding.name} at ${seconds.toFixed(3)} s`;
      const named = finding.kind === "promise" ? paint("red", title) : paint("yellow", title);
      lines.push(`${at === 0 ? head : " ".repeat(width + 8)}  ${named}`);
      lines.push(
        ...wrapped(escapeControls(spansToText(finding.sentence))).map((line) => `  ${line}`),
      );
      const { cause } = finding;
      if (cause !== "" && !causes.has(cause)) lines.push(...wrapped(cause).map(dimmed));
      causes.add(cause);
      if (options.addressOf !== null) lines.push(`  ${options.addressOf(run.id, seconds)}`);
    }
  }
  const cleanCount = runs.length - shown.length;
  if (cleanCount > 0) lines.push(`${cleanCount} more runs had no problems`);
  for (const { reason, count, firstLine } of skippedIn(runs)) {
    const times = count === 1 ? "" : `${count} times, first `;
    lines.push(paint("dim", `skipped: ${reason} (${times}in line ${firstLine})`));
  }
  return lines.join("\n");
}
