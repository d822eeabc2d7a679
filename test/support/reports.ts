/** Locates the test reports and extracts counts and failures from vitest's JSON report. */
import { readFileSync } from "node:fs";
import { relative } from "node:path";
import { stripVTControlCharacters } from "node:util";

/** The directory in which tests leave logs and artifacts, relative to the repository root. */
export const REPORTS = ".test-reports";
/**
 * The path of the summary file, which holds the failures and test counts that `pnpm test` prints
 * last.
 */
export const SUMMARY = `${REPORTS}/summary.txt`;

const REASON_LENGTH_MAX = 300;

/** The output of vitest's JSON reporter. */
export interface Report {
  readonly numTotalTests: number;
  readonly numPassedTests: number;
  readonly numPendingTests: number;
  readonly numTodoTests: number;
  readonly testResults: readonly {
    readonly name: string;
    readonly status: string;
    readonly message: string;
    readonly assertionResults: readonly {
      readonly status: string;
      readonly title: string;
      readonly fullName: string;
      readonly failureMessages: readonly string[] | null;
    }[];
  }[];
}

/**
 * Returns the counts and failures in a report, or zero counts if it cannot be read.
 * @param suffix appended to the name of each failure
 */
export function readReport(
  file: string,
  suffix: string,
): { passed: number; failed: readonly string[]; skipped: number } {
  let parsed: Report;
  try {
    parsed = JSON.parse(readFileSync(file, "utf8")) as Report;
  } catch {
    return { passed: 0, failed: [], skipped: 0 };
  }
  const failures = parsed.testResults.flatMap(({ name, status, message, assertionResults }) => {
    const path = relative("", name);
    const failedTests = assertionResults.filter((result) => result.status === "failed");
    // A test file that fails during loading or setup reports no failed tests, so count the file
    // itself as one failure.
    if (status === "failed" && failedTests.length === 0)
      return [`${path}${suffix}${formatReason(message, name)}`];
    return failedTests.map(
      ({ fullName, failureMessages }) =>
        `${path}: ${fullName}${suffix}${formatReason(failureMessages?.[0] ?? "", name)}`,
    );
  });
  return {
    passed: parsed.numPassedTests,
    failed: failures,
    skipped: parsed.numPendingTests + parsed.numTodoTests,
  };
}

/**
 * Formats an error's first line with its line number in the test file. The summary includes this
 * because often only the end of a long run's output is kept, and a rare failure is hard to
 * reproduce.
 */
function formatReason(stack: string, testFile: string): string {
  const text = stripVTControlCharacters(stack).trim();
  if (text === "") return "";
  const [first = ""] = text.split("\n");
  const line = text.split(`${testFile}:`)[1]?.match(/^\d+/)?.[0];
  return `\n  ${line === undefined ? "" : `line ${line}: `}${first.slice(0, REASON_LENGTH_MAX)}`;
}
