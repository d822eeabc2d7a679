import { readFileSync } from "node:fs";
import { relative } from "node:path";
import { stripVTControlCharacters } from "node:util";

/** Where tests leave what a person wants to look at afterwards; below the repository's root. */
export const REPORTS = ".test-reports";
/** What failed, and the counts: the last lines of `pnpm test`. */
export const SUMMARY = `${REPORTS}/summary.txt`;

const REASON_LENGTH_MAX = 300;

/** What vitest's JSON reporter writes. */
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

/** @param where follows the name of each failure */
export function readReport(
  file: string,
  where: string,
): { passed: number; failed: readonly string[]; skipped: number } {
  let parsed: Report;
  try {
    parsed = JSON.parse(readFileSync(file, "utf8")) as Report;
  } catch {
    return { passed: 0, failed: [], skipped: 0 };
  }
  const failures = parsed.testResults.flatMap(({ name, status, message, assertionResults }) => {
    const path = relative("", name);
    const bad = assertionResults.filter((result) => result.status === "failed");
    // A file that could not be loaded, or prepared, has no test that failed, and is one failure.
    if (status === "failed" && bad.length === 0) return [`${path}${where}${reason(message, name)}`];
    return bad.map(
      ({ fullName, failureMessages }) =>
        `${path}: ${fullName}${where}${reason(failureMessages?.[0] ?? "", name)}`,
    );
  });
  return {
    passed: parsed.numPassedTests,
    failed: failures,
    skipped: parsed.numPendingTests + parsed.numTodoTests,
  };
}

/**
 * An error's first line, and the line of the test file that it came from. Of a long run often only the
 * end of the output is kept, and a rare failure does not come again when asked.
 */
function reason(stack: string, testFile: string): string {
  const text = stripVTControlCharacters(stack).trim();
  if (text === "") return "";
  const [first = ""] = text.split("\n");
  const line = text.split(`${testFile}:`)[1]?.match(/^\d+/)?.[0];
  return `\n  ${line === undefined ? "" : `line ${line}: `}${first.slice(0, REASON_LENGTH_MAX)}`;
}
