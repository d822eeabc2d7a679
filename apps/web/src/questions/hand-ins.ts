/** Reads the hand-in links that a lecturer pastes, grades them, and formats the grades as CSV. */
import { fail } from "@raftarium/lessons/questions";
import { csvFormatRows, dsvFormat, range } from "d3";
import { messageOf } from "../commands/types.ts";
import type { Simulation } from "../state/simulation.ts";
import { codeOf, gradeAnswers, openSet } from "../challenges/problem-sets.ts";

export interface HandIn {
  /** The text beside the link. */
  readonly name: string;
  /** The link's query string, or empty if the row has no link to a set. */
  readonly query: string;
}

export interface GradedHandIn extends HandIn {
  /** The name that the student entered. It is also `name` if the row has none. */
  readonly linkName: string;
  readonly setCode: string;
  readonly grades: readonly (boolean | null)[];
  /** The reason why the row has no grades, or empty. */
  readonly error: string;
}

const LINK = /<?(?:https?:\/\/|(?<![^\s"<,;|])[\w./-]*\?set=)[^\s"<>,;|]*>?/g;
const QUOTED_CELL = /(?<=^|[\t,;])"(?:[^"\t]|"")*"(?=[\t,;]|$)/gm;
const HEADER = /^(?=.*\b(?:name|student)\b).*\b(?:link|url)\b|^(?:link|url)$/i;

/** Joins the cells of a row that are not links. */
function nameOf(line: string): string {
  // Names contain commas more often than the other delimiters.
  const unquoted = line.replaceAll(QUOTED_CELL, "");
  const delimiter = ["\t", ";", "|"].find((each) => unquoted.includes(each)) ?? ",";
  // A CSV parser drops text around a quote that does not enclose a whole cell.
  const cells = unquoted.includes('"')
    ? line.split(delimiter)
    : dsvFormat(delimiter).parseRows(line).flat();
  return cells
    .map((cell) =>
      cell
        .replaceAll(LINK, "")
        .replaceAll(/\s+/g, " ")
        .trim()
        .replace(/ ?:$| -$/, ""),
    )
    .filter((cell) => cell !== "")
    .join(", ");
}

/** Reads each line on its own, so that a stray quote cannot swallow the rows after it. */
export function readHandIns(text: string): readonly HandIn[] {
  const lines = text
    .replaceAll(QUOTED_CELL, (cell) =>
      (cell.match(LINK) ?? []).length > 1 ? cell : cell.replaceAll(/[\r\n]+/g, " "),
    )
    .split(/[\r\n]+/);
  const rows = lines.flatMap((line) => {
    const name = nameOf(line);
    const links = line.match(LINK) ?? [];
    const queries = links
      .filter((link) => /[?&]set=/.test(link))
      .map((link) => link.slice(link.indexOf("?") + 1).replace(/#.*|[.)>]+$/, ""));
    if (queries.length > 0) return queries.map((query) => ({ name, query }));
    return name === "" && links.length === 0 ? [] : [{ name, query: "" }];
  });
  // A header may follow a title, but not a link.
  const at = rows.findIndex(({ name, query }) => query !== "" || HEADER.test(name));
  return rows[at]?.query === "" ? rows.slice(at + 1) : rows;
}

export async function gradeHandIn(
  { name, query }: HandIn,
  simulation: Simulation,
): Promise<GradedHandIn> {
  try {
    const parameters = new URLSearchParams(query);
    if (query === "") fail("a hand-in link", "this row has none");
    // Without this check, `openSet` would return the answers saved in the lecturer's browser.
    if (!parameters.has("answers"))
      fail("a link with answers", "this one has none. Ask for the whole link under “Hand in”");
    const set = await openSet(parameters);
    const { name: linkName, answers } = set.submission;
    const grades = await gradeAnswers(set.items, answers, simulation);
    return { name: name || linkName, query, linkName, setCode: codeOf(set), grades, error: "" };
  } catch (error) {
    return { name, query, linkName: "", setCode: "", grades: [], error: messageOf(error) };
  }
}

/** Returns the positions of the problems in the largest set. */
export function problemPositionsOf(rows: readonly GradedHandIn[]): readonly number[] {
  return range(Math.max(0, ...rows.map(({ grades }) => grades.length)));
}

/**
 * Adds an apostrophe where a spreadsheet would read a formula, a number or a date. Some locales
 * also start a cell after a semicolon.
 */
function asText(text: string): string {
  return text.replaceAll(/\s+/g, " ").replaceAll(/(?<=^|;)(?=[ "]*[=+\-@\d])/g, "'");
}

export function formatGradesCsv(rows: readonly GradedHandIn[]): string {
  const positions = problemPositionsOf(rows);
  const problems = positions.map((at) => `Problem ${at + 1}`);
  const header = ["Name", "Correct", "Out of", ...problems, "Set code", "Name in link", "Error"];
  const body = rows.map(({ name, grades, setCode, linkName, error }) => [
    asText(name),
    ...(error === "" ? [grades.filter(Boolean).length, grades.length].map(String) : ["", ""]),
    ...positions.map((at) => (grades[at] == null ? "" : grades[at] ? "1" : "0")),
    setCode,
    asText(linkName),
    asText(error),
  ]);
  // Excel reads a file as UTF-8 only if it starts with a byte order mark.
  return `\uFEFF${csvFormatRows([header, ...body])}\n`;
}
