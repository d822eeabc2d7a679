/** Runs the cases of one function. It needs its own process, because an edit can exhaust the heap. */
import { writeSync } from "node:fs";
import { format } from "node:util";
import { runInNewContext } from "node:vm";
import type { Case } from "../../packages/raft/test/figure-2/case.ts";

export interface Failure {
  readonly situation: string;
  readonly expected: string;
  readonly actual: string;
  /** The first lines that the code logged during the case. */
  readonly logged: readonly string[];
}

/** Null means that every case passed. */
export type Report = Failure | "no cases" | null;

/** The file descriptor for reports in JSON. Its last line is the verdict. */
export const REPORT_FD = 3;

const CASE_CPU_MS_MAX = 1000;
const LOGGED_LINES_MAX = 20;

function report(verdict: Report): void {
  writeSync(REPORT_FD, `\n${JSON.stringify(verdict)}`);
}

export function runCases(cases: readonly Case[] = []): void {
  if (cases.length === 0) return report("no cases");
  for (const { situation, expected, run } of cases) {
    const logged: string[] = [];
    const log = (...values: unknown[]): void => {
      if (logged.length < LOGGED_LINES_MAX) logged.push(format(...values));
    };
    Object.assign(console, { log, debug: log, info: log, warn: log, error: log });
    // This report is the verdict if the process dies.
    const crash = "The process ends, probably because an endless loop has used up its memory.";
    report({ situation, expected, actual: crash, logged });
    const actual = resultOf(run);
    if (actual !== expected) return report({ situation, expected, actual, logged });
  }
  report(null);
}

function resultOf(run: Case["run"]): string {
  const start = process.cpuUsage();
  // A busy computer can cause a timeout too, so only the CPU time shows an endless loop.
  while (process.cpuUsage(start).user < CASE_CPU_MS_MAX * 1000) {
    try {
      return runInNewContext("run()", { run }, { timeout: CASE_CPU_MS_MAX }) as string;
    } catch (error) {
      const { code } = Object(error) as NodeJS.ErrnoException;
      if (code !== "ERR_SCRIPT_EXECUTION_TIMEOUT") return `The code throws ${String(error)}`;
    }
  }
  return "The code does not return, so it probably has an endless loop.";
}
