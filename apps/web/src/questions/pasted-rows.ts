/** Reads the list or the table that a lecturer pastes: its header, its cells and its hand-in links. */
import { dsvFormat } from "d3";
import { unwrapLinks } from "./wrapped-links.ts";

export interface HandIn {
  /** The text beside the link. */
  readonly name: string;
  /** The link's query string, or empty if the row has no link to a set. */
  readonly query: string;
  /** The row as it was pasted. */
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
  /** The lines above the header that were skipped as the title of the table. */
  readonly titles: readonly string[];
}

const LINK = /<?(?:https?(?::\/\/|%3A)|(?<![^\s"<>,;|])[\w./-]*\?set=)[^\s"<>,;|]*>?/g;
const ENCLOSED_LINK = new RegExp(`[(\\[（]?${LINK.source}\\.?`, "g");
const QUOTED_CELL = /(?<=^|[\t,;])"(?:[^"\t]|"")*"(?=[\t,;]|$)/gm;
const HTML_MARKUP = /<\/?(?:a|p|br|div|span)(?:\s[^<>]*|\/)?>|&(?:nbsp|lt|gt|quot);/gi;
const ESCAPED_AMPERSAND = /&(?:amp;|#0*38;|#x26;)+/gi;
/** A redirect percent-encodes its target, and may itself be the target of another. */
const ENCODED_PUNCTUATION = /%(?:25)*(26|2D|3B|3D|3F|5F)/gi;

const LIST_TITLE = /^(?=.*\b(?:name|student)\b).*\b(?:link|url)\b/i;
const LINK_TITLE = /^(?:hand-in )?(?:link|url)s?$/i;
const STUDENT_TITLE = /\b(?:(?:sur|user|first|last|full)?_?name|id|timestamp)\b|^e-?mail\b/i;
const NAME_TITLE = /(?<!(?:user|file).?)name\b|^student$/i;
const ADDRESS_OR_DATE = /^\S+@\S+$|^\d{1,4}[./-]\d{1,2}[./-]\d{1,4}\b/;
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
      .replace(/ ?:$| -$|^\[(.*)\]$/, "$1"),
  );
}

/** Joins the cells that the header calls names, or else those that are most like a name. */
function nameOf(cells: readonly string[], header: readonly string[]): string {
  const texts = textsOf(cells);
  const choices = [
    cells.length > header.length ? [] : texts.filter((_, at) => NAME_TITLE.test(header[at]!)),
    texts.filter((text) => !ADDRESS_OR_DATE.test(text)),
    texts.filter((text) => text.includes("@")),
  ];
  return choices.map((each) => each.filter(Boolean).join(", ")).find(Boolean) ?? "";
}

/** Gives each link that stands alone the name on the line before it, or on the line after it. */
function pairNamesWithLinks(handIns: readonly HandIn[]): readonly HandIn[] {
  const isName = (at: number): boolean => {
    const { query, name, cells = [] } = handIns[at] ?? {};
    // An empty last cell is the missing link of a row of a table.
    return query === "" && name !== "" && cells.at(-1) !== "";
  };
  const linkPositions = handIns.flatMap(({ name, query }, at) =>
    query !== "" && name === "" ? [at] : [],
  );
  const [before, after] = [-1, 1].map((offset) => {
    const named = linkPositions.filter((at) => isName(at + offset));
    return new Map(named.map((at) => [at + offset, at]));
  });
  const linkByName = after!.size > before!.size ? after! : before!;
  // In a list of bare links, a line of text is a title, or a student without a link.
  if (linkByName.size * 2 <= linkPositions.length) return handIns;
  const paired = new Set(linkByName.values());
  return handIns.flatMap((row, at) => {
    const link = handIns[linkByName.get(at) ?? -1];
    if (link === undefined) return paired.has(at) ? [] : [row];
    return [{ name: row.name, query: link.query, cells: [row.cells.join(", "), ...link.cells] }];
  });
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
  if (sample.length < 2) return LIST_TITLE.test(cells.join(" "));
  if (cells.filter(Boolean).length < 2) return false;
  const others = cells.with(Math.min(linkAt, cells.length - 1), "");
  if (/^students?$/i.test(cells[0]!) || others.some((cell) => STUDENT_TITLE.test(cell)))
    return true;
  // In any language, a header fills every column, and has a word where students have an identifier.
  const isFull = sample.every((cell, at) => cell === "" || Boolean(cells[at]));
  return isFull && sample.some((cell, at) => at !== linkAt && IDENTIFIER.test(cell));
}

/**
 * Reads each line on its own, so that a stray quote cannot swallow the rows after it.
 *
 * @param chosenHeader the line that the lecturer chose as the header, or empty for none. The header
 *   is guessed if this is omitted, or if the text no longer has that line.
 */
export function readPastedRows(text: string, chosenHeader?: string): PastedRows {
  const lines = unwrapLinks(text)
    .replaceAll(QUOTED_CELL, (cell) =>
      queriesOf(cell).length > 1 ? cell : cell.replaceAll(/[\r\n]+/g, " "),
    )
    .split(/[\r\n]+/)
    .filter((line) => cellsOf(line).some(Boolean));
  // A header may follow a title, but not a link.
  const sampleAt = lines.findIndex((line) => queriesOf(line).length > 0);
  const headerChoices = [...new Set(lines.slice(0, sampleAt === -1 ? undefined : sampleAt))];
  const guess = headerChoices.find((line) =>
    isHeader(cellsOf(line), cellsOf(lines[sampleAt] ?? "", delimiterOf(line))),
  );
  const headerLine = ["", ...headerChoices].find((line) => line === chosenHeader) ?? guess ?? "";
  const headerAt = lines.indexOf(headerLine);
  const header = cellsOf(headerLine);
  const delimiter = header.length > 1 ? delimiterOf(headerLine) : undefined;
  const titles: string[] = [];
  const handIns = lines.flatMap((line, at) => {
    const cells = cellsOf(line, delimiter);
    const filledCount = cells.filter(Boolean).length;
    const isTitle = at < headerAt && (filledCount < 2 || cells.length < header.length);
    if (isTitle) titles.push(line);
    if (filledCount === 0 || isTitle || line === headerLine) return [];
    const queries = queriesOf(line);
    return (queries.length > 0 ? queries : [""]).map((query) => ({
      name: nameOf(cells, header),
      query,
      cells,
    }));
  });
  const isTable = header.length > 1;
  return {
    header,
    handIns: isTable ? handIns : pairNamesWithLinks(handIns),
    headerLine,
    headerChoices,
    titles,
  };
}
