/** Keeps the files of `--json` and `--junit` up to date, so that a killed drill leaves a true report. */
import { existsSync, lstatSync, rmSync, statSync, writeFileSync } from "node:fs";
import { printLine } from "@raftarium/system";
import { STDOUT_FILE_NAME, type DrillOptions } from "../options.ts";
import { formatJunit } from "./junit.ts";
import { formatJson, type DrillReport } from "./report.ts";

const INCOMPLETE = {
  message: "The drill is incomplete: it is still running, or it was interrupted.",
  output: [],
};

interface Output {
  readonly path: string;
  readonly format: (report: DrillReport) => string;
}

export class ReportFiles {
  readonly #files: Output[] = [];
  /** The outputs that can take only one report, such as pipes. */
  readonly #streams: Output[] = [];
  /** The latest report, until the drill has ended. */
  #incomplete: DrillReport | null = null;

  constructor({ json, junit }: Pick<DrillOptions, "json" | "junit">) {
    if (json !== undefined) this.#add({ path: json, format: formatJson });
    if (junit !== undefined) this.#add({ path: junit, format: formatJunit });
    process.once("exit", () => {
      if (this.#incomplete !== null) writeAll(this.#streams, this.#incomplete);
    });
  }

  #add(output: Output): void {
    const { path } = output;
    const isStream = path === STDOUT_FILE_NAME || (existsSync(path) && !statSync(path).isFile());
    (isStream ? this.#streams : this.#files).push(output);
  }

  /** Replaces the files with the results so far. */
  update(report: DrillReport): void {
    this.#incomplete = { ...report, problems: [...report.problems, INCOMPLETE] };
    writeAll(this.#files, this.#incomplete);
  }

  /** Writes the final report. Returns false after printing an error if that fails. */
  finish(report: DrillReport): boolean {
    this.#incomplete = null;
    return writeAll([...this.#files, ...this.#streams], report);
  }

  /** Removes the incomplete reports. A symbolic link, such as /dev/stdout, stays. */
  discard(): void {
    this.#incomplete = null;
    for (const { path } of this.#files) {
      try {
        if (lstatSync(path).isFile()) rmSync(path);
      } catch {
        // A report that remains says that it is incomplete.
      }
    }
  }
}

function writeAll(outputs: readonly Output[], report: DrillReport): boolean {
  let areWritten = true;
  for (const { path, format } of outputs) {
    try {
      if (path === STDOUT_FILE_NAME) process.stdout.write(format(report));
      else writeFileSync(path, format(report));
    } catch (error) {
      printLine(process.stderr, `cannot write ${path}: ${(error as Error).message}`);
      areWritten = false;
    }
  }
  return areWritten;
}
