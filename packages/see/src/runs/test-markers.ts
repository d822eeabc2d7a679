/**
 * Recognizes the lines with which test runners report the start and outcome of a test: go test,
 * pytest, cargo, JUnit, googletest and others.
 */
import type { JsonObject } from "../events.ts";
import { nodeNameOf } from "../fields.ts";
import type { Run } from "../run.ts";

type Outcome = Run["outcome"];

export type TestMarker =
  /** The line announces the start of a test. */
  | { readonly does: "begin"; readonly name: string }
  /** The following output belongs to this test, which is running or is listed in the summary. */
  | { readonly does: "in"; readonly name: string }
  /** Supplies the name of a test that started without one. */
  | { readonly does: "name"; readonly name: string }
  /** A test ends. A null name refers to the running test. */
  | { readonly does: "end"; readonly name: string | null; readonly outcome: Outcome }
  /** MIT's tester has passed a test. Its nodes keep running until Go ends that test. */
  | { readonly does: "passed" }
  /** Go reports that a package has failed, which also ends an announced test. */
  | { readonly does: "package failed" }
  /** A word such as `ok`, which is an outcome only if the start of a test was announced. */
  | { readonly does: "result"; readonly outcome: Outcome };

interface Rule {
  /** Group 1 captures the test name. In an `end` rule, the unnamed group captures the outcome. */
  readonly pattern: RegExp;
  readonly does: TestMarker["does"];
  /** Substring that is checked first, as a fast filter before the pattern. */
  readonly substring: string;
}

const RULES: readonly Rule[] = [
  // Lines printed by `go test -v`.
  { substring: "=== RUN", does: "begin", pattern: /^=== RUN +(\S+)/ },
  { substring: "=== ", does: "in", pattern: /^=== (?:CONT|NAME) +(\S+)/ },
  { substring: "--- ", does: "end", pattern: /^\s*--- (PASS|FAIL|SKIP): (?<name>\S+)/ },
  { substring: "panic: test timed out", does: "end", pattern: /^(panic): test timed out/ },
  // After log.Fatal or a panic in another goroutine, only the package has a result.
  {
    substring: "FAIL\t",
    does: "package failed",
    pattern: /^FAIL\t\S+(?:\t[\d.]+s| \[\w+ failed\])$/,
  },
  // Lines printed by the test harness of the MIT 6.5840 course.
  { substring: "Test (", does: "name", pattern: /^Test (\([^)]*\): .*?) ?\.\.\.$/ },
  { substring: "... Passed", does: "passed", pattern: /^\s*\.\.\. (Passed)/ },
  // pytest -s prints the test name before the test's output, and the outcome after it
  { substring: "::", does: "begin", pattern: /^(\S+\.py::\S+) (?!PASSED|FAILED|ERROR|SKIPPED)/ },
  {
    substring: "::",
    does: "end",
    pattern: /^(?<name>\S+\.py::\S+) (PASSED|FAILED|ERROR|SKIPPED)/,
  },
  { substring: "ED", does: "end", pattern: /^(PASSED|FAILED)\s*(?:\[ *\d+%\])?$/ },
  { substring: "____", does: "in", pattern: /^_{3,} (?!ERROR)(\S+) _{3,}$/ },
  // Lines printed by `cargo test`, with or without `-- --nocapture`.
  {
    substring: "test ",
    does: "end",
    pattern: /^test (?<name>\S+)(?: - should panic)? \.\.\. (ok|FAILED|ignored)$/,
  },
  { substring: "test ", does: "begin", pattern: /^test (\S+)(?: - should panic)? \.\.\. / },
  { substring: "", does: "result", pattern: /^(ok|FAIL|ERROR)$/ },
  // Lines printed by Python's `unittest -v`.
  { substring: ") ... ", does: "begin", pattern: /^\w+ \((\S+)\) \.\.\. / },
  { substring: " stdout ----", does: "in", pattern: /^---- (\S+) stdout ----$/ },
  // JUnit results, as printed by the JUnit console launcher, Gradle and Maven.
  { substring: " STARTED", does: "begin", pattern: /^(\S.* > .+?)(?: ::)? STARTED$/ },
  { substring: " STANDARD_OUT", does: "in", pattern: /^(\S.* > .+) STANDARD_OUT$/ },
  {
    substring: " > ",
    does: "end",
    pattern: /^(?<name>\S.* > .+?)(?: ::)? (PASSED|SUCCESSFUL|FAILED|SKIPPED)$/,
  },
  // The name must be that of a test class, because programs print lines such as "Running election".
  {
    substring: "Running ",
    does: "begin",
    pattern:
      /^(?:\[INFO\] )?Running ((?:[a-z]\w*\.)+[A-Z][\w$]*|(?=.*(?:Test|Spec|Suite|[a-z]IT|IT[A-Z][a-z]))[A-Z][\w$]*)$/,
  },
  { substring: "Tests run: ", does: "end", pattern: /^(?:\[\w+\] )?(Tests run: .*) -+ in / },
  // Lines printed by GoogleTest.
  { substring: "[ RUN ", does: "begin", pattern: /^\[ RUN +\] (\S+)/ },
  { substring: "] ", does: "end", pattern: /^\[ +(OK|FAILED) +\] (?<name>\S+) \(\d+ ms\)/ },
  // Lines printed by the Node.js test runner and by Vitest.
  { substring: "# Subtest: ", does: "begin", pattern: /^\s*# Subtest: (.+)$/ },
  { substring: "ok ", does: "end", pattern: /^\s*(ok|not ok) \d+ - (?<name>[^#]+?)(?: #.*)?$/ },
  { substring: "stdout | ", does: "in", pattern: /^stdout \| (.+)$/ },
];

/** Only the start of a line is searched, because some patterns take quadratic time. */
const MARKER_LENGTH_MAX = 500;

/** Some runners, such as Debian's Maven, print colors even into a pipe. */
// oxlint-disable-next-line no-control-regex -- a color begins with the escape character
const COLOR = /\x1b\[[\d;]*m/g;

const FAILED = /^(FAIL|FAILED|ERROR|panic|not ok|Tests run: .*(Failures|Errors): [1-9])/;

/**
 * Returns the test marker in a line, or null. The test's own output may follow on the same line.
 */
export function parseTestMarker(text: string): TestMarker | null {
  const line = text.slice(0, MARKER_LENGTH_MAX).replaceAll(COLOR, "");
  const rule = RULES.find(
    ({ substring: has, pattern }) => line.includes(has) && pattern.test(line),
  );
  if (rule === undefined) return null;
  const { does, pattern } = rule;
  const found = pattern.exec(line);
  const { name } = found?.groups ?? {};
  if (does === "passed" || does === "package failed") return { does };
  if (does !== "end" && does !== "result") return { does, name: found?.[1] ?? "" };
  const captures = (found ?? []).slice(1).filter((group) => group !== undefined && group !== name);
  const outcome = FAILED.test(captures[0] ?? "") ? "failed" : "passed";
  return does === "end" ? { does, name: name ?? null, outcome } : { does, outcome };
}

/** Finds the markers in the successive lines of one output. */
export class TestMarkerParser {
  /** True once cargo or unittest has announced a test. Only they report a pass as "ok". */
  #expectsOk = false;

  parse(text: string): TestMarker | null {
    const marker = parseTestMarker(text);
    this.#expectsOk ||= marker?.does === "begin" && text.includes(" ... ");
    const isOk = marker?.does === "result" && marker.outcome === "passed";
    return isOk && !this.#expectsOk ? null : marker;
  }
}

/**
 * Returns the timeout that Go reports when it ends a test binary, or null for another line. A timeout
 * that is not given in whole minutes and seconds counts as 0.
 */
export function parseTimeoutUs(line: string): number | null {
  const found = /^panic: test timed out after (?:(?:(\d+)m)?(\d+)s)?/.exec(line);
  if (found === null) return null;
  return (Number(found[1] ?? 0) * 60 + Number(found[2] ?? 0)) * 1_000_000;
}

/** Returns true if a line is Maven's result for a class with several tests. */
export function endsSeveralTests(line: string): boolean {
  return Number(/Tests run: (\d+),/.exec(line.replaceAll(COLOR, ""))?.[1]) > 1;
}

/** Compares test names, which a runner may spell differently in its results and its output. */
export function isSameTest(one: string, other: string): boolean {
  return one === other || shortTestName(one) === shortTestName(other);
}

/** Converts `test_raft.py::TestVotes::test_split` to `TestVotes.test_split`. */
function shortTestName(name: string): string {
  return name.replace(/^\S+\.py::/, "").replaceAll("::", ".");
}

/**
 * Converts a `run` event to a marker. `{"raft":"run","name":"split votes"}` starts a run, and an
 * event with an outcome ends it.
 */
export function markerOfRunEvent({ name, outcome }: JsonObject): TestMarker {
  const runName = nodeNameOf(name) ?? "";
  if (outcome !== "passed" && outcome !== "failed") return { does: "begin", name: runName };
  return { does: "end", name: runName === "" ? null : runName, outcome };
}
