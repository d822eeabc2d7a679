/** Joins the lines of links that a mail program has wrapped. */
import { URL_LENGTH_MAX } from "../sources/simulation-url.ts";

/** The range of columns at which mail programs wrap. No hand-in link is this short. */
export const WIDTH_MIN = 60;
const WIDTH_MAX = 100;

const QUOTE_MARKS = /^(?:[ \t]*>)+ ?/;
const LINK_START = /https?:\/\//;
const ENDS_IN_LINK = /https?:\/\/[^\s"<>()]*$/;
const FRAGMENT = /^\s*[\w&=?%./-]+/;
/**
 * A soft line break of quoted-printable text, with the next line's indentation. An unencoded link
 * may be wrapped after `set=`.
 */
const SOFT_BREAK =
  /(?<![?&;](?:set|answers|challenge|exercise|solution))=\n[ \t]*|=\n[ \t]*(?==3D)/g;

export interface UnwrappedLine {
  /** The number of its first line in the pasted text, from 1. */
  readonly number: number;
  readonly text: string;
}

/** Splits the text, and undoes as much quoted-printable encoding as a link needs, if one has it. */
function decodeLines(text: string): UnwrappedLine[] {
  const isEncoded = /(?:answers|solution)=3D/.test(text.replaceAll(SOFT_BREAK, ""));
  let next = 1;
  // The text has no carriage return, so one can mark each soft break until it is counted.
  return (isEncoded ? text.replaceAll(SOFT_BREAK, "\r") : text).split("\n").map((line) => {
    const [number, parts] = [next, line.split("\r")];
    next += parts.length;
    const joined = parts.join("");
    return { number, text: isEncoded ? joined.replaceAll(/(?<=[a-z])=3D/g, "=") : joined };
  });
}

const joinPieces = (pieces: readonly string[]): string =>
  pieces.reduce((joined, piece) => joined + piece.trimStart());

/** Returns true if a line continues the link at the end of `pieces`, the lines joined so far. */
function continuesLink(pieces: readonly string[], line: string): boolean {
  if (pieces.length * WIDTH_MIN > URL_LENGTH_MAX) return false;
  if (LINK_START.test(line) || !ENDS_IN_LINK.test(joinPieces(pieces))) return false;
  const [fragment = ""] = FRAGMENT.exec(line) ?? [];
  if (fragment.length >= WIDTH_MIN) return true;
  // A shorter fragment can only be the last one, so it follows a full line.
  const { length } = pieces.at(-1)!;
  const isFull =
    pieces.length > 2
      ? length === pieces[1]!.length
      : length >= WIDTH_MIN && (pieces.length === 2 || length <= WIDTH_MAX);
  return fragment !== "" && isFull;
}

/** A link that ends exactly at the margin also takes the next line, which its decoder must cut off. */
export function unwrapLinks(pasted: string): (UnwrappedLine & { readonly isQuoted: boolean })[] {
  const lines = pasted.split(/\r\n?|\n/);
  const unquoted = lines.map((line) => line.replace(QUOTE_MARKS, "").replace(/ $/, ""));
  const joined: { readonly number: number; readonly pieces: string[] }[] = [];
  for (const { number, text } of decodeLines(unquoted.join("\n"))) {
    const pieces = joined.at(-1)?.pieces;
    if (pieces !== undefined && continuesLink(pieces, text)) pieces.push(text);
    else joined.push({ number, pieces: [text] });
  }
  return joined.map(({ number, pieces }) => ({
    number,
    text: joinPieces(pieces),
    isQuoted: QUOTE_MARKS.test(lines[number - 1]!),
  }));
}
