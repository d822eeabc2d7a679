/** Reads the list or the table that a lecturer pastes: its header, its cells and its hand-in links. */
import { dsvFormat } from "d3";
import { unwrapLinks } from "./wrapped-links.ts";

export interface HandIn {
  /** The text of the columns that hold names, or empty. */
  readonly name: string;
  /** The text of a table's row without its link, which helps to recognize a row without a name. */
  readonly context: string;
  /** The link's query string, or empty if the row has no link to a set. */
  readonly query: string;
  /** The row as it was pasted, or no cells outside a table. */
  readonly cells: readonly string[];
}

export interface PastedRows {
  /** The titles of the columns, or none if there is no header. */
  readonly header: readonly string[];
  readonly handIns: readonly HandIn[];
  /** The line that was taken as the header, or empty. */
  readonly headerLine: string;
  /** The lines that can be the header, which are those before the first link. */
  readonly headerChoices: readonly string[];
  /** The columns that can hold the names: their titles, or else their first cells. */
  readonly columns: readonly string[];
  /** The positions of the columns that hold the names. */
  readonly nameColumns: readonly number[];
  /** The lines that are neither the header nor a student's row. */
  readonly ignored: readonly string[];
}

/** These choices of the lecturer replace the defaults. */
export interface TableChoices {
  /** The header line, or empty for none. A line that the text no longer has does not count. */
  readonly headerLine?: string;
  readonly nameColumns?: readonly number[];
}

const LINK = /<?(?:https?(?::\/\/|%3A)|(?<![^\s"<>,;|])[\w./-]*\?set=)[^\s"<>,;|]*>?/g;
const ENCLOSED_LINK = new RegExp(`[(\\[（]?${LINK.source}\\.?`, "g");
const QUOTED_CELL = /(?<=^|[\t,;])"(?:[^"\t]|"")*"(?=[\t,;]|$)/gm;
const HTML_MARKUP = /<\/?(?:a|p|br|div|span)(?:\s[^<>]*|\/)?>|&(?:nbsp|lt|gt|quot);/gi;
const ESCAPED_AMPERSAND = /&(?:amp;|#0*38;|#x26;)+/gi;
/** A redirect percent-encodes its target, and may itself be the target of another. */
const ENCODED_PUNCTUATION = /%(?:25)*(26|2D|3B|3D|3F|5F)/gi;
/** An empty cell, or one of the line below a Markdown table's header. */
const BLANK_CELL = /^(?::?-+:?)?$/;
/** A sentence has a space after a comma, and CSV has none. */
const SENTENCE_COMMA = /, +/g;

const LINK_TITLE = /^(?:hand-in )?(?:link|url)s?$/i;
const STUDENT_TITLE = /\b(?:(?:sur|user|first|last|full)?_?name|id|timestamp)\b|^e-?mail\b/i;
const NAME_TITLE =
  /^(?:(?:what is )?your |student(?:'s)? )?(?:(?:full|first|last|given|family|sur)[ _]?)?name\W*$|^student$/i;
/** Matches an e-mail address, a student number or a date. */
const IDENTIFIER = /\S@\S|^\S*\d{3}|^[\d\s./:-]+$/;

const withAmpersands = (text: string): string => text.replaceAll(ESCAPED_AMPERSAND, "&");

/** Returns the queries of the distinct links to sets. */
function queriesOf(text: string): string[] {
  const queries = (withAmpersands(text).match(LINK) ?? []).map((link) => {
    const target = withAmpersands(
      link.replaceAll(ENCODED_PUNCTUATION, (_, code: string) => decodeURIComponent(`%${code}`)),
    )
      // Proofpoint's mail filter encloses its target in underscores.
      .replace(/\/__(http.*)__$/, "/$1");
    const [set] = /(?<=[?&])set=[\w-]*/.exec(target) ?? [];
    const [answers] = /(?<=[?&])answers=[\w-]*/.exec(target) ?? [];
    return set === undefined || answers === undefined ? set : `${set}&${answers}`;
  });
  return [...new Set(queries)].filter((query) => query !== undefined);
}

function delimiterOf(line: string, preferred = "\t"): string {
  const bare = withAmpersands(line.replaceAll(QUOTED_CELL, "")).replaceAll(HTML_MARKUP, "");
  // Names contain commas more often than the other delimiters.
  return ["\t", preferred, ";", "|"].find((each) => bare.includes(each)) ?? ",";
}

function cellsOf(line: string, preferredDelimiter?: string): string[] {
  const delimiter = delimiterOf(line, preferredDelimiter);
  const row = delimiter === ";" ? withAmpersands(line) : line;
  // A CSV parser drops text around a quote that does not enclose a whole cell.
  const cells = row.replaceAll(QUOTED_CELL, "").includes('"')
    ? row.split(delimiter)
    : dsvFormat(delimiter).parseRows(row).flat();
  return cells.map((cell) => cell.trim());
}

/** Returns the text of each cell without its links. */
function textsOf(cells: readonly string[]): string[] {
  return cells.map((cell) =>
    withAmpersands(cell)
      .replaceAll(HTML_MARKUP, " ")
      .replaceAll(ENCLOSED_LINK, "")
      .replaceAll(/\s+/g, " ")
      .trim()
      .replace(/ ?[:,]$| -$|^\[(.*)\]$/, "$1"),
  );
}

/** Returns true if a line with a link has the form of a table's row, and not that of a sentence. */
function isTableRow(line: string, preferredDelimiter?: string): boolean {
  const cells = cellsOf(line, preferredDelimiter).filter(Boolean);
  const hasLinkCell = textsOf(cells).includes("");
  return cells.length > 1 && (hasLinkCell || line.includes("\t") || line.search(QUOTED_CELL) >= 0);
}

/**
 * Tells a header from a student who has handed in no link. A doubtful row counts as a student.
 *
 * @param sample the first row with a link
 */
function isHeader(cells: readonly string[], sample: readonly string[]): boolean {
  const words = cells.filter((cell) => !IDENTIFIER.test(cell));
  // A quiz's export may have the number of a question, or its points, as a title.
  if (words.length < cells.length)
    return words.filter((cell) => STUDENT_TITLE.test(cell)).length >= 2;
  const linkAt = sample.findIndex((cell) => queriesOf(cell).length > 0);
  if (LINK_TITLE.test(cells[linkAt] ?? "")) return true;
  if (cells.filter(Boolean).length < 2) return false;
  const others = cells.with(Math.min(linkAt, cells.length - 1), "");
  if (/^students?$/i.test(cells[0]!) || others.some((cell) => STUDENT_TITLE.test(cell)))
    return true;
  // In any language, a header fills every column, and has a word where students have an identifier.
  const isFull = sample.every((cell, at) => cell === "" || Boolean(cells[at]));
  return isFull && sample.some((cell, at) => at !== linkAt && IDENTIFIER.test(cell));
}

/** Reads each line on its own, so that a stray quote cannot swallow the rows after it. */
export function readPastedRows(text: string, choices: TableChoices = {}): PastedRows {
  const lines = unwrapLinks(text)
    .replaceAll(QUOTED_CELL, (cell) =>
      queriesOf(cell).length > 1 ? cell : cell.replaceAll(/[\r\n]+/g, " "),
    )
    .split(/[\r\n]+/)
    .filter((line) => !cellsOf(line).every((cell) => BLANK_CELL.test(cell)));
  // A header may follow a title, but not a link.
  const sampleAt = lines.findIndex((line) => queriesOf(line).length > 0);
  const headerChoices = [...new Set(lines.slice(0, sampleAt === -1 ? undefined : sampleAt))];
  const sample = lines[sampleAt] ?? "";
  const guess = headerChoices.find(
    (line) =>
      isTableRow(sample, delimiterOf(line)) &&
      isHeader(cellsOf(line), cellsOf(sample, delimiterOf(line))),
  );
  const headerLine =
    ["", ...headerChoices].find((line) => line === choices.headerLine) ?? guess ?? "";
  const headerAt = lines.indexOf(headerLine);
  const header = cellsOf(headerLine);
  const delimiter = header.length > 1 ? delimiterOf(headerLine) : undefined;
  const isTable = header.length > 1 || isTableRow(sample.replaceAll(SENTENCE_COMMA, " "));
  const nameColumns =
    choices.nameColumns ?? header.flatMap((title, at) => (NAME_TITLE.test(title) ? at : []));
  const ignored: string[] = [];
  const handIns = lines.flatMap((line, at): HandIn[] => {
    if (line === headerLine) return [];
    const cells = isTable ? cellsOf(line, delimiter) : [line];
    const queries = queriesOf(line);
    const isTitle =
      at < headerAt && (cells.filter(Boolean).length < 2 || cells.length < header.length);
    // Only a table shows that a line without a link is a student.
    if (isTitle || (queries.length === 0 && !isTable)) {
      ignored.push(line);
      return [];
    }
    const texts = textsOf(cells);
    const name = nameColumns
      .map((column) => texts[column])
      .filter(Boolean)
      .join(", ");
    if (!isTable) return queries.map((query) => ({ name, context: "", query, cells: [] }));
    const context = texts.filter(Boolean).join(", ");
    return (queries.length > 0 ? queries : [""]).map((query) => ({ name, context, query, cells }));
  });
  const titles = isTable
    ? textsOf(cellsOf(sample))
    : textsOf([sample]).map((beside) => beside && "text beside the link");
  const columns = header.length > 1 ? header : titles;
  return { header, handIns, headerLine, headerChoices, columns, nameColumns, ignored };
}
