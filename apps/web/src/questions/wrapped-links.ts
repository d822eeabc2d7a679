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
const SOFT_BREAK = /(?<![?&;](?:set|answers))=\n[ \t]*|=\n[ \t]*(?==3D)/g;

/** Undoes as much of the quoted-printable encoding as a link needs, if the text has such a link. */
function decodeQuotedPrintable(text: string): string {
  const joined = text.replaceAll(SOFT_BREAK, "");
  return joined.includes("answers=3D") ? joined.replaceAll(/(?<=set|answers)=3D/g, "=") : text;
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
export function unwrapLinks(text: string): string {
  const unquoted = text
    .split(/\r\n?|\n/)
    .map((line) => line.replace(QUOTE_MARKS, "").replace(/ $/, ""));
  const joined: string[][] = [];
  for (const line of decodeQuotedPrintable(unquoted.join("\n")).split("\n")) {
    const pieces = joined.at(-1);
    if (pieces !== undefined && continuesLink(pieces, line)) pieces.push(line);
    else joined.push([line]);
  }
  return joined.map(joinPieces).join("\n");
}
