/** Formats a drill's report as JUnit XML, with one test case for each run of a scenario. */
import { isFailing, verdictOf, type DrillReport, type ScenarioRow } from "./report.ts";
import { PLAIN_TEXT_STYLE, formatFinding, formatProblem } from "./text.ts";

/** Matches markup characters, and the characters that XML 1.0 forbids even as references. */
const UNSAFE = /[&<>"]|[^\t\n\u0020-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu;
const ENTITIES: Readonly<Record<string, string>> = {
  "&": "&amp;",
  "<": "&lt;",
  ">": "&gt;",
  '"': "&quot;",
};

const escapeXml = (text: string): string =>
  text.replace(UNSAFE, (each) => ENTITIES[each] ?? "\ufffd");

type Attributes = Readonly<Record<string, string | number>>;

/** @param content text that is already escaped. */
function element(name: string, attributes: Attributes, content = ""): string {
  const pairs = Object.entries(attributes).map(
    ([key, value]) => ` ${key}="${escapeXml(String(value))}"`,
  );
  return content === ""
    ? `<${name}${pairs.join("")}/>`
    : `<${name}${pairs.join("")}>${content}</${name}>`;
}

interface TestCase {
  readonly name: string;
  readonly durationMs: number;
  /** The name of the child element, or null if the test case passed without a warning. */
  readonly outcome: "failure" | "error" | "skipped" | "system-out" | null;
  readonly attributes: Attributes;
  readonly text: string;
}

function caseOf(row: ScenarioRow, { repeat, strict }: DrillReport): TestCase {
  const base = {
    name: repeat === 1 ? row.name : `${row.name} #${row.run}`,
    durationMs: row.durationMs,
    attributes: {},
    text: row.findings.map((finding) => formatFinding(finding, PLAIN_TEXT_STYLE)).join("\n\n"),
  };
  const failing = row.findings.find((finding) => isFailing(finding, strict));
  if (failing !== undefined) {
    return {
      ...base,
      outcome: "failure",
      attributes: { type: failing.kind, message: failing.summary },
    };
  }
  if (row.status === "inconclusive" || row.status === "not-exercised") {
    const outcome = row.status === "inconclusive" ? "error" : "skipped";
    return { ...base, outcome, attributes: { message: row.reason } };
  }
  return { ...base, outcome: base.text === "" ? null : "system-out" };
}

export function formatJunit(report: DrillReport): string {
  const cases = report.rows.map((row) => caseOf(row, report));
  const addError = (message: string, text: string) =>
    cases.push({ name: "drill", durationMs: 0, outcome: "error", attributes: { message }, text });
  for (const problem of report.problems)
    addError(problem.message, formatProblem(problem, PLAIN_TEXT_STYLE));
  const count = (outcome: TestCase["outcome"]) =>
    cases.filter((each) => each.outcome === outcome).length;
  // A CI system would show a report with nothing but skipped cases as a success.
  if (verdictOf(report) === "inconclusive" && count("error") === 0) {
    addError("No scenario was exercised.", "");
  }
  const lines = cases.map(({ name, durationMs, outcome, attributes, text }) => {
    const content = outcome === null ? "" : element(outcome, attributes, escapeXml(text));
    const time = (durationMs / 1000).toFixed(3);
    return `    ${element("testcase", { classname: "raftarium.drill", name, time }, content)}\n`;
  });
  if (report.notes.length > 0)
    lines.push(`    ${element("system-out", {}, escapeXml(report.notes.join("\n")))}\n`);
  const suite = {
    name: `raftarium drill -- ${report.command.join(" ")}`,
    tests: cases.length,
    failures: count("failure"),
    errors: count("error"),
    skipped: count("skipped"),
    time: (report.durationMs / 1000).toFixed(3),
    timestamp: report.startedAt.slice(0, 19),
  };
  const body = `\n  ${element("testsuite", suite, `\n${lines.join("")}  `)}\n`;
  return `<?xml version="1.0" encoding="UTF-8"?>\n${element("testsuites", {}, body)}\n`;
}
