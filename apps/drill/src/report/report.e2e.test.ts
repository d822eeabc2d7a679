/** Tests the verdict of a drill, and its report as text, JSON and JUnit XML. */
import { expect, test } from "vitest";
import { formatJunit } from "./junit.ts";
import { createProgressDisplay } from "./progress.ts";
import {
  formatJson,
  verdictOf,
  type DrillReport,
  type ReportedFinding,
  type ScenarioRow,
} from "./report.ts";
import { PLAIN_TEXT_STYLE, formatConclusion } from "./text.ts";

const FINDING: ReportedFinding = {
  kind: "registration-lost",
  severity: "failure",
  client: "pid-1",
  summary: "a/1 expired",
  evidence: ["The lease expired.", "No key returned."],
  waitedMs: 35_000,
  impact: "Callers cannot find it.",
  fix: "Register again.",
  allowed: false,
  scenario: "cut-off",
  run: 1,
  atSeconds: 12.34,
  url: "http://localhost:7099/?recording=r&finding=1",
  output: [{ atSeconds: 12.5, stream: "stderr", text: "<b>\u001b[2J\0&" }],
};

function rowOf(status: ScenarioRow["status"], run = 1): ScenarioRow {
  const severity = status === "warn" ? "warning" : "failure";
  return {
    name: "cut-off",
    title: "cut off",
    run,
    status,
    reason: status === "not-exercised" ? "no lease" : "",
    outageMs: status === "ok" ? 600 : null,
    durationMs: 1_000,
    findings: status === "warn" || status === "fail" ? [{ ...FINDING, severity, run }] : [],
  };
}

function reportOf(
  statuses: readonly ScenarioRow["status"][],
  changes: Partial<DrillReport> = {},
): DrillReport {
  return {
    command: ["./orders"],
    strict: false,
    repeat: statuses.length,
    startedAt: "2026-01-02T03:04:05.000Z",
    durationMs: 9_000,
    load: 0,
    profile: null,
    problems: [],
    notes: [],
    rows: statuses.map((status, index) => rowOf(status, index + 1)),
    recording: null,
    ...changes,
  };
}

const problems = [{ message: "The drill was interrupted.", output: [] }];

test.each([
  [["ok", "not-exercised"], {}, "passed"],
  [["warn"], {}, "passed"],
  [["warn"], { strict: true }, "failed"],
  [["fail", "inconclusive"], { problems }, "failed"],
  [["ok", "inconclusive"], {}, "inconclusive"],
  [["ok"], { problems }, "inconclusive"],
  [
    ["fail"],
    { strict: true, rows: [{ ...rowOf("fail"), findings: [{ ...FINDING, allowed: true }] }] },
    "passed",
  ],
  [["not-exercised"], {}, "inconclusive"],
] as const)(
  "scenarios that end %j with %j have the verdict %s in every format",
  (statuses, changes, verdict) => {
    const report = reportOf(statuses, changes);
    expect(verdictOf(report)).toBe(verdict);
    expect(JSON.parse(formatJson(report))).toMatchObject({ verdict });
    expect(formatConclusion(report, null, PLAIN_TEXT_STYLE).toLowerCase()).toContain(
      `${verdict}: `,
    );
    expect(/<failure /.test(formatJunit(report))).toBe(verdict === "failed");
    expect(/<(failure|error) /.test(formatJunit(report))).toBe(verdict !== "passed");
  },
);

test("a note appears in every format, and the drill still passes", () => {
  const report = reportOf(["ok"], { notes: ["A note."] });
  expect(formatConclusion(report, null, PLAIN_TEXT_STYLE)).toMatch(/^Passed: .*\nA note\.$/);
  expect(JSON.parse(formatJson(report))).toMatchObject({ verdict: "passed", notes: ["A note."] });
  expect(formatJunit(report)).toContain("<system-out>A note.</system-out>");
});

test("a repeated finding is printed once with its frequency, and control characters in its output are escaped", () => {
  const text = formatConclusion(
    reportOf(["ok", "fail", "fail"]),
    "raftarium drill --open r",
    PLAIN_TEXT_STYLE,
  );
  expect(text).toMatchInlineSnapshot(`
    "FAIL  registration-lost: a/1 expired
      scenario  cut-off (2 of 3 runs; this is #2), at 12.3 s
      evidence  The lease expired.
                No key returned.
      waited    35.0 s
      impact    Callers cannot find it.
      fix       Register again.
      output    12.5 s  <b>\\u{1b}[2J\\u{0}&
      link      http://localhost:7099/?recording=r&finding=1

    Failed: 2 failures, 0 warnings, 1 ok (9 s).
    To repeat only these scenarios, add: --only cut-off
    To open the links, run: raftarium drill --open r"
  `);
});

test("JUnit XML escapes markup and omits the characters that XML forbids", () => {
  const xml = formatJunit(reportOf(["fail", "not-exercised"], { command: ['a"\u0001'] }));
  expect(xml).toMatchInlineSnapshot(`
    "<?xml version="1.0" encoding="UTF-8"?>
    <testsuites>
      <testsuite name="raftarium drill -- a&quot;�" tests="2" failures="1" errors="0" skipped="1" time="9.000" timestamp="2026-01-02T03:04:05">
        <testcase classname="raftarium.drill" name="cut-off #1" time="1.000"><failure type="registration-lost" message="a/1 expired">FAIL  registration-lost: a/1 expired
      scenario  cut-off, at 12.3 s
      evidence  The lease expired.
                No key returned.
      waited    35.0 s
      impact    Callers cannot find it.
      fix       Register again.
      output    12.5 s  &lt;b&gt;\\u{1b}[2J\\u{0}&amp;
      link      http://localhost:7099/?recording=r&amp;finding=1</failure></testcase>
        <testcase classname="raftarium.drill" name="cut-off #2" time="1.000"><skipped message="no lease"/></testcase>
      </testsuite>
    </testsuites>
    "
  `);
});

test.each([true, false])("the table is complete on a screen with isTTY %s", (isTTY) => {
  let written = "";
  const scenario = { name: "cut-off", title: "cut off", description: "" };
  const screen = { isTTY, columns: 80, write: (text: string) => (written += text) };
  const progress = createProgressDisplay(screen, [scenario], 3);
  for (const row of reportOf(["ok", "fail", "not-exercised"]).rows) {
    progress.scenarioStarted(scenario, row.run);
    progress.status("waiting for a/1");
    progress.scenarioEnded(row);
  }
  progress.end();
  expect(written).toContain("waiting for a/1");
  const visible = written.split("\n").map((line) => line.split("\r\u001b[2K").at(-1));
  expect(visible.slice(-5)).toEqual([
    "  scenario                           outage   result",
    "  cut off #1                          0.6 s   ok",
    "  cut off #2                              -   FAIL  a/1 expired",
    "  cut off #3                              -   not exercised: no lease",
    "",
  ]);
});
