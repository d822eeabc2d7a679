/**
 * Recognizes the lines with which test runners report the start and outcome of a test: go test,
 * pytest, cargo, JUnit, googletest and others.
 */
import type { Run } from "./run.ts";

type Outcome = Run["outcome"];

export type Mark =
  /** A test starts. */
  | { readonly does: "begin"; readonly name: string }
  /** The following output belongs to this test, which is running or is listed in the summary. */
  | { readonly does: "in"; readonly name: string }
  /** Supplies the name of a test that started without one. */
  | { readonly does: "name"; readonly name: string }
  /** A test ends. A null name refers to the running test. */
  | { readonly does: "end"; readonly name: string | null; readonly outcome: Outcome };

interface Rule {
  /** Group 1 captures the test name. In an `end` rule, the unnamed group captures the outcome. */
  readonly pattern: RegExp;
  readonly does: Mark["does"];
  /** Substring that is checked first, as a fast filter before the pattern. */
  readonly has: string;
}

const RULES: readonly Rule[] = [
  // go test -v
  { has: "=== RUN", does: "begin", pattern: /^=== RUN +(\S+)/ },
  { has: "=== ", does: "in", pattern: /^=== (?:CONT|NAME) +(\S+)/ },
  { has: "--- ", does: "end", pattern: /^\s*--- (PASS|FAIL|SKIP): (?<name>\S+)/ },
  { has: "panic: test timed out", does: "end", pattern: /^(panic): test timed out/ },
  // The test harness of MIT 6.5840
  { has: "Test (", does: "name", pattern: /^Test (\([^)]*\): .*?) ?\.\.\.$/ },
  { has: "... Passed", does: "end", pattern: /^\s*\.\.\. (Passed)/ },
  // pytest -s prints the test name before the test's output, and the outcome after it
  { has: "::", does: "begin", pattern: /^(\S+\.py::\S+) (?!PASSED|FAILED|ERROR|SKIPPED)/ },
  {
    has: "::",
    does: "end",
    pattern: /^(?<name>\S+\.py::\S+) (PASSED|FAILED|ERROR|SKIPPED)/,
  },
  { has: "ED", does: "end", pattern: /^(PASSED|FAILED)\s*(?:\[ *\d+%\])?$/ },
  { has: "____", does: "in", pattern: /^_{3,} (?!ERROR)(\S+) _{3,}$/ },
  // cargo test, with `-- --nocapture` or with the captured output at the end
  {
    has: "test ",
    does: "end",
    pattern: /^test (?<name>\S+)(?: - should panic)? \.\.\. (ok|FAILED|ignored)$/,
  },
  { has: "test ", does: "begin", pattern: /^test (\S+)(?: - should panic)? \.\.\. / },
  { has: "", does: "end", pattern: /^(ok|FAIL|ERROR)$/ },
  // unittest -v
  { has: ") ... ", does: "begin", pattern: /^\w+ \((\S+)\) \.\.\. / },
  { has: " stdout ----", does: "in", pattern: /^---- (\S+) stdout ----$/ },
  // JUnit, as printed by its console launcher, Gradle and Maven
  { has: " STARTED", does: "begin", pattern: /^(\S.* > .+?)(?: ::)? STARTED$/ },
  { has: " STANDARD_OUT", does: "in", pattern: /^(\S.* > .+) STANDARD_OUT$/ },
  {
    has: " > ",
    does: "end",
    pattern: /^(?<name>\S.* > .+?)(?: ::)? (PASSED|SUCCESSFUL|FAILED|SKIPPED)$/,
  },
  { has: "Running ", does: "begin", pattern: /^(?:\[INFO\] )?Running ([\w.$]+)$/ },
  { has: "Tests run: ", does: "end", pattern: /^(?:\[\w+\] )?(Tests run: .*) -+ in / },
  // googletest
  { has: "[ RUN ", does: "begin", pattern: /^\[ RUN +\] (\S+)/ },
  { has: "] ", does: "end", pattern: /^\[ +(OK|FAILED) +\] (?<name>\S+) \(\d+ ms\)/ },
  // Node.js and Vitest
  { has: "# Subtest: ", does: "begin", pattern: /^\s*# Subtest: (.+)$/ },
  { has: "ok ", does: "end", pattern: /^\s*(ok|not ok) \d+ - (?<name>[^#]+?)(?: #.*)?$/ },
  { has: "stdout | ", does: "in", pattern: /^stdout \| (.+)$/ },
];

const FAILED = /^(FAIL|FAILED|ERROR|panic|not ok|Tests run: .*(Failures|Errors): [1-9])/;

/**
 * Returns the test marker in a line, or null. The test's own output may follow on the same line.
 */
export function markOf(line: string): Mark | null {
  const rule = RULES.find(({ has, pattern }) => line.includes(has) && pattern.test(line));
  if (rule === undefined) return null;
  const { does, pattern } = rule;
  const found = pattern.exec(line);
  const { name } = found?.groups ?? {};
  if (does !== "end") return { does, name: found?.[1] ?? "" };
  const words = (found ?? []).slice(1).filter((group) => group !== undefined && group !== name);
  const outcome = FAILED.test(words[0] ?? "") ? "failed" : "passed";
  return { does, name: name ?? null, outcome };
}

/** Compares test names, which a runner may spell differently in its results and its output. */
export function isSameTest(one: string, other: string): boolean {
  return one === other || lastPart(one) === lastPart(other);
}

/** Converts `test_raft.py::TestVotes::test_split` to `TestVotes.test_split`. */
function lastPart(name: string): string {
  return name.replace(/^\S+\.py::/, "").replaceAll("::", ".");
}
