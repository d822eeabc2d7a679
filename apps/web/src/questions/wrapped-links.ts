/** Joins the lines of links that a mail program has wrapped. */
import { URL_LENGTH_MAX } from "../sources/simulation-url.ts";

/** The range of columns at which mail programs wrap. No hand-in link is this short. */
const WIDTH_MIN = 60;
const WIDTH_MAX = 100;

const QUOTE_MARKS = /^(?:> ?)+/;
const LINK_START = /https?:\/\//;
const ENDS_IN_LINK = /https?:\/\/[^\s"<>()]*$/;
const FRAGMENT = /^[\w&=?%./-]+/;
const NAME = /^[A-Z]\p{Ll}+(?:[\s,:]|$)/u;

/** Returns true if a line continues the link at the end of `pieces`, the lines joined so far. */
function continuesLink(pieces: readonly string[], line: string): boolean {
  if (pieces.length * WIDTH_MIN > URL_LENGTH_MAX) return false;
  if (LINK_START.test(line) || !ENDS_IN_LINK.test(pieces.join(""))) return false;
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

export function unwrapLinks(text: string): string {
  const lines = text
    .split(/\r\n?|\n/)
    .map((line) => line.replace(QUOTE_MARKS, "").replace(/ $/, ""));
  const joined: string[][] = [];
  for (const [at, line] of lines.entries()) {
    const pieces = joined.at(-1);
    // Where names have their own lines, one can follow a link that ends exactly at the margin.
    const followsName = joined.length > 1 && !LINK_START.test(joined.at(-2)![0]!);
    const isName = followsName && NAME.test(line) && LINK_START.test(lines[at + 1] ?? "");
    if (pieces !== undefined && !isName && continuesLink(pieces, line)) pieces.push(line);
    else joined.push([line]);
  }
  return joined.map((pieces) => pieces.join("")).join("\n");
}
