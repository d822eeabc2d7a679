/**
 * Displays one status line for all running test groups. The line is redrawn in a terminal, and
 * printed periodically when the output goes to a log.
 */

export interface GroupProgress {
  readonly files: number;
  readonly filesDone: number;
  readonly filesFailed: number;
}

const TERMINAL_INTERVAL_MS = 1000;
const LOG_INTERVAL_MS = 60_000;

export class ProgressDisplay {
  readonly #groups = new Map<string, GroupProgress>();
  readonly #output = process.stdout;

  constructor() {
    const intervalMs = this.#output.isTTY ? TERMINAL_INTERVAL_MS : LOG_INTERVAL_MS;
    setInterval(() => this.#draw(), intervalMs).unref();
  }

  update(group: string, progress: GroupProgress): void {
    this.#groups.set(group, progress);
  }

  /** Removes a test group from the status line and prints the group's result on a separate line. */
  finish(group: string, result: string): void {
    this.#groups.delete(group);
    this.print(result);
  }

  /** Prints a line above the status line. */
  print(line: string): void {
    this.#clear();
    this.#output.write(`${line}\n`);
  }

  #draw(): void {
    if (this.#groups.size === 0) return;
    const groups = [...this.#groups].map(([name, { files, filesDone, filesFailed }]) => {
      const failures = filesFailed === 0 ? "" : ` (${filesFailed} failed)`;
      return `${name} ${filesDone}/${files} files${failures}`;
    });
    const line = `     ${formatDuration(performance.now())}  ${groups.join(", ")}`;
    this.#clear();
    this.#output.write(this.#output.isTTY ? line.slice(0, this.#output.columns) : `${line}\n`);
  }

  #clear(): void {
    if (!this.#output.isTTY) return;
    this.#output.cursorTo(0);
    this.#output.clearLine(0);
  }
}

/** Formats a duration as minutes and seconds, such as `12:05`. */
export function formatDuration(durationMs: number): string {
  const seconds = Math.round(durationMs / 1000);
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;
}
