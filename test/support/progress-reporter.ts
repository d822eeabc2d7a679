/** A vitest reporter that sends its counts to the parent process, which displays them. */
import type { Reporter, TestModule, TestSpecification } from "vitest/node";

export interface Progress {
  readonly files: number;
  readonly filesDone: number;
  readonly filesFailed: number;
}

export default class ProgressReporter implements Reporter {
  #progress: Progress = { files: 0, filesDone: 0, filesFailed: 0 };

  onTestRunStart(specifications: readonly TestSpecification[]): void {
    this.#update({ files: specifications.length });
  }

  onTestModuleEnd(module: TestModule): void {
    const { filesDone, filesFailed } = this.#progress;
    this.#update({ filesDone: filesDone + 1, filesFailed: filesFailed + (module.ok() ? 0 : 1) });
  }

  #update(change: Partial<Progress>): void {
    this.#progress = { ...this.#progress, ...change };
    process.send?.(this.#progress);
  }
}
