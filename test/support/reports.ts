/** Locates the test reports, and describes the format of vitest's JSON report. */
import { join, relative } from "node:path";

/** The directory in which tests leave logs and artifacts, relative to the repository root. */
export const REPORTS_DIRECTORY = ".test-reports";

/** Returns the directory for the logs of the processes that a test file starts. */
export function logDirectory(testFile: string): string {
  return join(REPORTS_DIRECTORY, "logs", relative("", testFile));
}

/** The output of vitest's JSON reporter. */
export interface VitestReport {
  readonly numTotalTests: number;
  readonly testResults: readonly {
    readonly name: string;
    readonly status: string;
    readonly assertionResults: readonly { readonly status: string; readonly title: string }[];
  }[];
}
