/** Runs groups of tests and checks, collects their results and prints the summary. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { lowerPriority } from "./subprocess.ts";
import { runChecks } from "./check.ts";
import { ProgressDisplay, formatDuration } from "./progress-display.ts";
import type { TestFailure, FileResult, ReporterMessage } from "./reporter.ts";

export interface TestGroup {
  readonly name: string;
  /** The vitest arguments that select the group's files. */
  readonly selection: readonly string[];
  readonly workers: number;
  /** True if the tests do not depend on real time, and can therefore run at a low priority. */
  readonly isBackground: boolean;
  readonly env?: NodeJS.ProcessEnv;
}

/** Vitest's default reporter begins the details of a failure with a line of these characters. */
const FAILURE_RULE = "⎯⎯⎯";

export class TestRun {
  readonly #directory: string;
  readonly #display = new ProgressDisplay();
  readonly #files: FileResult[] = [];
  readonly #failures: TestFailure[] = [];
  readonly #skips: string[] = [];
  #passed = 0;

  /** @param directory receives the logs and the summary, after it has been emptied. */
  constructor(directory: string) {
    this.#directory = directory;
    rmSync(directory, { recursive: true, force: true });
    mkdirSync(directory, { recursive: true });
  }

  addFailure(failure: TestFailure): void {
    this.#failures.push(failure);
  }

  addSkip(reason: string): void {
    this.#skips.push(reason);
  }

  async runChecks(): Promise<void> {
    const results = await runChecks((line) => this.#display.print(line), { isBackground: true });
    for (const { name, failure } of results) {
      if (failure === null) this.#passed += 1;
      else this.addFailure({ name, message: failure });
    }
  }

  /** Runs vitest once, with its output in a log file. */
  async runGroup({ name, selection, workers, isBackground, env }: TestGroup): Promise<void> {
    const startedMs = performance.now();
    const logFile = join(this.#directory, `${name}.log`);
    const log = openSync(logFile, "w");
    const reporters = ["default", resolve(import.meta.dirname, "reporter.ts")];
    const args = [
      ...selection,
      `--maxWorkers=${workers}`,
      ...reporters.map((reporter) => `--reporter=${reporter}`),
    ];
    const vitest = spawn("node", ["node_modules/vitest/vitest.mjs", "run", ...args], {
      stdio: ["ignore", log, log, "ipc"],
      env: { ...process.env, ...env },
    });
    closeSync(log);
    if (isBackground) lowerPriority(vitest);

    const progress = { files: 0, filesDone: 0, filesFailed: 0 };
    let tests = 0;
    vitest.on("message", (message: ReporterMessage) => {
      if ("files" in message) progress.files = message.files;
      else {
        this.#addFile(name, message);
        tests += message.passed + message.failures.length;
        progress.filesDone += 1;
        if (message.failures.length > 0) progress.filesFailed += 1;
      }
      this.#display.update(name, progress);
    });
    const [status] = (await once(vitest, "close")) as [number | null];

    // An unhandled error or a crash makes vitest fail without a failed test.
    if (status !== 0 && progress.filesFailed === 0) {
      const output = readFileSync(logFile, "utf8");
      const message = output.slice(Math.max(0, output.indexOf(FAILURE_RULE)));
      this.addFailure({ name: `the test group '${name}'`, message });
    }
    const duration = formatDuration(performance.now() - startedMs);
    const verdict = status === 0 ? "ok  " : "FAIL";
    this.#display.finish(name, `${verdict} ${name}: ${tests} tests (${duration})`);
  }

  #addFile(group: string, result: FileResult): void {
    this.#files.push(result);
    this.#passed += result.passed;
    this.#skips.push(...result.skips);
    for (const { name, message } of result.failures) {
      this.#display.print(`FAIL ${name}`);
      this.addFailure({ name: `${name} (${group})`, message });
    }
  }

  /**
   * Prints the notes, skips, failures and counts, and returns the exit code. `leftOut` says which
   * tests this run did not include. The failures come last and in full, because often only the end
   * of a long output is kept.
   */
  finish(leftOut: string): number {
    const durations = this.#files
      .toSorted((a, b) => b.durationMs - a.durationMs)
      .map(({ file, durationMs }) => `${(durationMs / 1000).toFixed(1).padStart(6)} s  ${file}\n`);
    writeFileSync(join(this.#directory, "durations.txt"), durations.join(""));

    const skipped = this.#skips.length === 0 ? "" : `, ${this.#skips.length} skipped`;
    const summary = [
      ...this.#files.flatMap(({ notes }) => notes.map((text) => `note: ${text}`)),
      ...[...new Set(this.#skips)].map(
        (reason) => `skipped ${this.#skips.filter((each) => each === reason).length}: ${reason}`,
      ),
      ...this.#failures.map(
        ({ name, message }) => `failed: ${name}\n${message.trimEnd().replaceAll(/^/gm, "  ")}`,
      ),
      `The run took ${formatDuration(performance.now())}. Its complete output is in ${this.#directory}.`,
      leftOut,
      `${this.#passed} passed, ${this.#failures.length} failed${skipped}`,
    ].join("\n");
    writeFileSync(join(this.#directory, "summary.txt"), `${summary}\n`);
    this.#display.print(summary);
    return this.#failures.length === 0 && this.#passed > 0 ? 0 : 1;
  }
}
