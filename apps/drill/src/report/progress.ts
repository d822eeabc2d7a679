/**
 * Shows a drill while it runs. A terminal gets the table row by row, with the running scenario in
 * its last line. A log gets a line for each step, and the table at the end.
 */
import type { UsageProfile, Scenario } from "../scenarios/index.ts";
import type { ScenarioRow } from "./report.ts";
import {
  ScenarioTable,
  escapeForDisplay,
  formatProfile,
  formatResult,
  type TextStyle,
} from "./text.ts";

export interface ProgressDisplay {
  /** Prints a permanent line, which later status updates do not overwrite. */
  note(text: string): void;
  /** Reports what the drill is doing now. */
  status(text: string): void;
  profile(profile: UsageProfile): void;
  scenarioStarted(scenario: Scenario, run: number): void;
  /** Reports a row, and again once the visits to further nodes have amended it. */
  scenarioEnded(row: ScenarioRow): void;
  /** Completes the table. */
  end(): void;
}

/** The part of a standard stream that the display uses. */
export interface TerminalStream {
  readonly isTTY?: boolean;
  readonly columns?: number;
  hasColors?(): boolean;
  write(text: string): unknown;
}

const COLUMNS_MAX = 120;
const REDRAW_MS = 500;
const CLEAR_LINE = "\r\u001b[2K";

export function textStyleOf(screen: TerminalStream): TextStyle {
  const hasColors = screen.isTTY === true && screen.hasColors?.() === true;
  // A terminal that was never given a size reports 0 columns.
  return { hasColors, columns: Math.min(screen.columns || COLUMNS_MAX, COLUMNS_MAX) };
}

export function createProgressDisplay(
  screen: TerminalStream,
  scenarios: readonly Scenario[],
  repeat: number,
): ProgressDisplay {
  const isLive = screen.isTTY === true && process.env["TERM"] !== "dumb";
  return (isLive ? createLiveProgress : createLogProgress)(screen, scenarios, repeat);
}

function createLiveProgress(
  screen: TerminalStream,
  scenarios: readonly Scenario[],
  repeat: number,
): ProgressDisplay {
  const style = textStyleOf(screen);
  const table = new ScenarioTable(
    scenarios.map(({ title }) => title),
    repeat,
    style,
  );
  let running: { readonly title: string; readonly run: number; readonly sinceMs: number } | null =
    null;
  let status = "";
  let hasHeader = false;
  let hasEnded = false;

  function draw(): void {
    if (hasEnded) return;
    const line =
      running === null
        ? `  ${escapeForDisplay(status)}`.slice(0, style.columns - 1)
        : table.running(running.title, running.run, performance.now() - running.sinceMs, status);
    screen.write(CLEAR_LINE + line);
  }
  function print(text: string): void {
    screen.write(`${CLEAR_LINE}${text}\n`);
    draw();
  }
  function printHeader(): void {
    if (!hasHeader) print(`\n${table.header()}`);
    hasHeader = true;
  }
  const timer = setInterval(draw, REDRAW_MS).unref();

  return {
    note: (text) => print(escapeForDisplay(text)),
    status(text) {
      status = text;
      draw();
    },
    profile: (profile) => print(`\n${formatProfile(profile, style)}`),
    scenarioStarted({ title }, run) {
      printHeader();
      running = { title, run, sinceMs: performance.now() };
      status = "";
      draw();
    },
    scenarioEnded(row) {
      printHeader();
      running = null;
      status = "";
      print(table.row(row));
    },
    end() {
      clearInterval(timer);
      hasEnded = true;
      screen.write(CLEAR_LINE);
    },
  };
}

function createLogProgress(
  screen: TerminalStream,
  scenarios: readonly Scenario[],
  repeat: number,
): ProgressDisplay {
  const style = textStyleOf(screen);
  const print = (text: string): void => void screen.write(`${text}\n`);
  const rows: ScenarioRow[] = [];
  const total = scenarios.length * repeat;
  const prefixOf = (name: string) => `[${Math.min(rows.length + 1, total)}/${total}] ${name}: `;
  let prefix = "";
  const loggedSteps = new Set<string>();

  return {
    note: (text) => print(escapeForDisplay(text)),
    status(text) {
      // Log each step of a scenario only once, without the elapsed seconds.
      const step = prefix + escapeForDisplay(text.replace(/ \(\d+ s\)$/, ""));
      if (!loggedSteps.has(step)) print(step);
      loggedSteps.add(step);
    },
    profile: (profile) => print(`\n${formatProfile(profile, style)}\n`),
    scenarioStarted({ name }) {
      prefix = prefixOf(name);
    },
    scenarioEnded(row) {
      prefix = prefixOf(row.name);
      print(prefix + formatResult(row, prefix.length, style));
      prefix = "";
      loggedSteps.clear();
      const at = rows.findIndex(({ name, run }) => name === row.name && run === row.run);
      rows[at < 0 ? rows.length : at] = row;
    },
    end() {
      if (rows.length === 0) return;
      const table = new ScenarioTable(
        rows.map(({ title }) => title),
        repeat,
        style,
      );
      print(["", table.header(), ...rows.map((row) => table.row(row))].join("\n"));
    },
  };
}
