/** Finds the hand-in links in any text, or in the columns of a table that the lecturer has chosen. */
import { max, range } from "d3";
import Papa from "papaparse";
import { unwrapLinks } from "./wrapped-links.ts";

/** The place at which a link was found. */
export interface Place {
  readonly kind: "line" | "row";
  /** The number of the text's line or of the table's row, from 1. */
  readonly number: number;
  /** The text at that place, without its links. */
  readonly text: string;
}

export interface HandIn {
  /** The text of the columns that hold names, or empty. */
  readonly name: string;
  readonly place: Place;
  /** The link's query string, or empty for a table's row that has no link with answers. */
  readonly query: string;
  /** The row as it was pasted, or no cells outside a table. */
  readonly cells: readonly string[];
}

export interface PastedLinks {
  readonly handIns: readonly HandIn[];
  /** The places of the links that have no answers, such as the lecturer's own. */
  readonly ignored: readonly Place[];
  /** The titles of a table's columns, or none if it has no header. */
  readonly header: readonly string[];
}

/** The lecturer's description of a table. Positions start at 0, and -1 selects none. */
export interface TableChoices {
  /** Neither the header nor a row above it is graded. */
  readonly headerRow: number;
  /** Without this column, links are read from all columns. */
  readonly linkColumn: number;
  readonly nameColumns: readonly number[];
}

export interface PastedTable extends PastedLinks {
  /** The text of the rows that can be the header. No row with answers is among them. */
  readonly headerChoices: readonly string[];
  /** A label for each column: its title, or else its first cell. */
  readonly columns: readonly string[];
  /** The first row with a stray quote, or null. Nothing is graded then, because rows may have merged. */
  readonly malformedRow: number | null;
  /** The numbers of the rows in which two stray quotes may have made one cell of several rows. */
  readonly ambiguousRows: readonly number[];
}

const HEADER_CHOICES_MAX = 20;
const LINK =
  /<?(?:https?(?::\/\/|%3A)|(?<![^\s"<>,;|])[\w./-]*\?(?:set|challenge|simulate)=)[^\s"<>,;|]*>?/g;
const ADJOINING_LINK =
  /https?:\/\/(?<=[?&](?:set|answers|challenge|exercise|solution)=[\w-]+:\/\/)/g;
const ESCAPED_AMPERSAND = /&(?:amp;|#0*38;|#x26;)+/gi;
/** A redirect percent-encodes its target, and may itself be the target of another. */
const ENCODED_PUNCTUATION = /%(?:25)*(26|2D|2E|3B|3D|3F|5F)/gi;
/** The query of a challenge or an exercise, up to its solution. A redirect's parameters may follow. */
const CHALLENGE_QUERY = /(?<=[?&])(?:challenge|simulate)=(?:[\w&=.-]*?&solution=)?[\w-]*/;

const withAmpersands = (text: string): string => text.replaceAll(ESCAPED_AMPERSAND, "&");
const hasAnswers = (query: string): boolean => /&(?:answers|solution)=/.test(query);

/** Returns the query of each link to a set, a challenge or an exercise. */
function findQueries(text: string): string[] {
  const links = withAmpersands(text).replaceAll(ADJOINING_LINK, " $&").match(LINK) ?? [];
  return links.flatMap((link) => {
    const target = withAmpersands(
      link.replaceAll(ENCODED_PUNCTUATION, (_, code: string) => decodeURIComponent(`%${code}`)),
    )
      // Proofpoint's mail filter encloses its target in underscores.
      .replace(/\/__(http.*)__$/, "/$1");
    const [set] = /(?<=[?&])set=[\w-]*/.exec(target) ?? [];
    const [answers] = /(?<=[?&])answers=[\w-]*/.exec(target) ?? [];
    if (set === undefined) return CHALLENGE_QUERY.exec(target)?.[0] ?? [];
    return answers === undefined ? set : `${set}&${answers}`;
  });
}

function joinWithoutLinks(cells: readonly string[], separator = ", "): string {
  const texts = cells.map((cell) =>
    withAmpersands(cell)
      // A link's pattern includes the bracket that follows it.
      .replaceAll(LINK, (link) => /[)\]](?=[.:!?]*$)/.exec(link)?.[0] ?? "")
      .replaceAll(/ ?(?:\(\)|\[\])/g, "")
      .trim(),
  );
  return texts.filter(Boolean).join(separator);
}

export function readText(pasted: string): PastedLinks {
  const quotedQueries = new Set<string>();
  /** Each reply quotes the lecturer's links again, which would hide a student's link without answers. */
  const isRepeatedQuote = (query: string): boolean =>
    !hasAnswers(query) && quotedQueries.size === quotedQueries.add(query).size;
  const links = unwrapLinks(pasted).flatMap(({ number, text, isQuoted }) => {
    const place: Place = { kind: "line", number, text: joinWithoutLinks([text]) };
    return findQueries(text)
      .filter((query) => !(isQuoted && isRepeatedQuote(query)))
      .map((query): HandIn => ({ name: "", place, query, cells: [] }));
  });
  const ignored = links.filter(({ query }) => !hasAnswers(query)).map(({ place }) => place);
  return { handIns: links.filter(({ query }) => hasAnswers(query)), ignored, header: [] };
}

/** Gives each row below the header a hand-in, so that a student without a link is not overlooked. */
export function readTable(pasted: string, delimiter: string, choices: TableChoices): PastedTable {
  const lines = pasted.replaceAll(/\r\n?/g, "\n");
  const { data, errors } = Papa.parse<string[]>(lines, { delimiter, newline: "\n" });
  const malformedRow = errors[0] === undefined ? null : (errors[0].row ?? 0) + 1;
  const rows = (malformedRow === null ? data : []).map((row, at) => {
    const cells = row.map((cell) => cell.trim());
    const place: Place = { kind: "row", number: at + 1, text: joinWithoutLinks(cells) };
    const queries = cells.map((cell) => unwrapLinks(cell).flatMap(({ text }) => findQueries(text)));
    const isAmbiguous = row.some((cell) => cell.includes("\n") && cell.includes(delimiter));
    return { cells, place, queries, isAmbiguous };
  });
  const firstAnswerAt = rows.findIndex(({ queries }) => queries.flat().some(hasAnswers));
  const headerChoices = rows
    .slice(0, firstAnswerAt === -1 ? undefined : firstAnswerAt)
    .slice(0, HEADER_CHOICES_MAX)
    .map(({ place }) => place.text);
  const headerRow = choices.headerRow < headerChoices.length ? choices.headerRow : -1;
  const header = rows[headerRow]?.cells ?? [];
  const body = rows.slice(headerRow + 1).filter(({ cells }) => cells.some(Boolean));
  const ignored: Place[] = [];
  const handIns = body.flatMap(({ cells, place, queries }): HandIn[] => {
    const found = choices.linkColumn === -1 ? queries.flat() : (queries[choices.linkColumn] ?? []);
    if (!found.every(hasAnswers)) ignored.push(place);
    const name = joinWithoutLinks(
      choices.nameColumns.map((at) => cells[at] ?? ""),
      " ",
    );
    const answered = found.some(hasAnswers) ? found.filter(hasAnswers) : [""];
    return answered.map((query) => ({ name, place, query, cells }));
  });
  const columns = range(max(rows, ({ cells }) => cells.length) ?? 0).map(
    (at) => header[at] || (body.find(({ cells }) => cells[at])?.cells[at] ?? ""),
  );
  const ambiguousRows = rows.filter((row) => row.isAmbiguous).map(({ place }) => place.number);
  return { handIns, ignored, header, headerChoices, columns, malformedRow, ambiguousRows };
}
