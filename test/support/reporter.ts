/** A vitest reporter that sends the result of each test file to the parent process, `run.ts`. */
import { existsSync, rmSync } from "node:fs";
import { relative } from "node:path";
import { stripVTControlCharacters } from "node:util";
import type { Reporter, TestModule, TestSpecification } from "vitest/node";
import { logDirectory } from "./reports.ts";

export interface TestFailure {
  readonly name: string;
  readonly message: string;
}

export interface FileResult {
  readonly file: string;
  readonly durationMs: number;
  readonly passed: number;
  readonly failures: readonly TestFailure[];
  /** The reason for each skipped test. */
  readonly skips: readonly string[];
  /** The tests' annotations, which are warnings that do not fail a test. */
  readonly notes: readonly string[];
}

export type ReporterMessage = { readonly files: number } | FileResult;

/** An error that vitest has passed from a worker to the reporter. */
interface SerializedError {
  readonly message?: string;
  readonly stack?: string;
  readonly diff?: string;
  readonly cause?: unknown;
}

export default class ParentReporter implements Reporter {
  onTestRunStart(specifications: readonly TestSpecification[]): void {
    process.send?.({ files: specifications.length } satisfies ReporterMessage);
  }

  onTestModuleEnd(module: TestModule): void {
    const result = resultOf(module);
    if (result.failures.length === 0) {
      rmSync(logDirectory(module.moduleId), { recursive: true, force: true });
    }
    process.send?.(result satisfies ReporterMessage);
  }
}

function resultOf(module: TestModule): FileResult {
  const file = relative("", module.moduleId);
  const logs = logDirectory(module.moduleId);
  const failures: TestFailure[] = [];
  const addFailure = (name: string, errors: readonly SerializedError[]): void => {
    const lines = errors.map((error) => describeError(error, module.moduleId));
    if (existsSync(logs)) lines.push(`The logs of its processes are in ${logs}.`);
    failures.push({ name, message: stripVTControlCharacters(lines.join("\n")) });
  };

  // Errors during loading and in hooks belong to the file or a suite, not to a test.
  if (module.errors().length > 0) addFailure(file, module.errors());
  for (const suite of module.children.allSuites()) {
    if (suite.errors().length > 0) addFailure(`${file}: ${suite.fullName}`, suite.errors());
  }
  const unexplainedSkip =
    failures.length > 0 ? "its setup failed" : `no reason is given in ${file}`;
  const skips: string[] = [];
  let passed = 0;
  for (const test of module.children.allTests()) {
    const result = test.result();
    if (result.state === "passed") passed += 1;
    else if (result.state === "failed") addFailure(`${file}: ${test.fullName}`, result.errors);
    else skips.push((result.state === "skipped" ? result.note : undefined) ?? unexplainedSkip);
  }
  const annotations = [...module.children.allTests()].flatMap((test) => test.annotations());
  const notes = annotations
    .filter(({ type }) => type === "notice")
    .map(({ message }) => `${file}: ${message}`);
  const { collectDuration, duration } = module.diagnostic();
  return { file, durationMs: collectDuration + duration, passed, failures, skips, notes };
}

/** Returns an error's whole message, its line in the test file, its diff and its causes. */
function describeError(error: SerializedError, testFile: string): string {
  const line = error.stack?.split(`${testFile}:`)[1]?.match(/^\d+/)?.[0];
  const parts = [`${line === undefined ? "" : `line ${line}: `}${error.message ?? ""}`];
  if (error.diff !== undefined) parts.push(error.diff);
  if (typeof error.cause === "object" && error.cause !== null) {
    parts.push(`caused by: ${describeError(error.cause, testFile)}`);
  }
  return parts.join("\n");
}
