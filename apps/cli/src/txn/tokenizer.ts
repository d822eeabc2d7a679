/**
 * Splits a line of a transaction into tokens, with etcdctl's quoting rules. Double quotes support
 * Go's escape sequences, single quotes are literal, and a quote inside a token is an ordinary
 * character.
 */
import { bytesOf } from "../text.ts";

export class TxnSyntaxError extends Error {
  override readonly name = "TxnSyntaxError";
}

export interface TxnToken {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly isQuoted: boolean;
}

export function tokenize(line: string): readonly TxnToken[] {
  const tokens: TxnToken[] = [];
  for (let rest = line.trim(); rest !== "";) {
    const quoted = readQuoted(rest);
    const [plain = ""] = rest.split(/\s/, 1);
    const end = quoted?.end ?? plain.length;
    if (/^\S/.test(rest.slice(end))) {
      throw new TxnSyntaxError(`expected a space after ${rest.slice(0, end)}, got ${rest[end]}`);
    }
    tokens.push({ bytes: quoted?.bytes ?? bytesOf(plain), isQuoted: quoted !== null });
    rest = rest.slice(end).trimStart();
  }
  return tokens;
}

/** Parses a single value, which may contain spaces even if it is unquoted. */
export function parseValue(text: string): Uint8Array<ArrayBuffer> {
  const trimmed = text.trim();
  const quoted = readQuoted(trimmed);
  if (quoted === null) return bytesOf(trimmed);
  if (quoted.end === trimmed.length) return quoted.bytes;
  throw new TxnSyntaxError(
    `expected nothing after ${trimmed.slice(0, quoted.end)}, got ${trimmed.slice(quoted.end).trim()}`,
  );
}

/**
 * Returns the contents and end offset of the quoted string at the start of `text`, or null if
 * `text` does not start with a quote.
 */
export function readQuoted(
  text: string,
): { readonly bytes: Uint8Array<ArrayBuffer>; readonly end: number } | null {
  rejectTypographicPunctuation(text);
  const quote = text[0];
  if (quote !== '"' && quote !== "'") return null;
  const [whole] = (quote === '"' ? /^"(?:[^"\\]|\\.)*"/s : /^'[^']*'/).exec(text) ?? [];
  if (whole === undefined) {
    const other = quote === '"' ? "'" : '"';
    throw new TxnSyntaxError(
      `expected a closing ${quote} in ${text}; to use a literal ${quote}, enclose it in ${other}`,
    );
  }
  const content = whole.slice(1, -1);
  return { bytes: quote === '"' ? unescape(content) : bytesOf(content), end: whole.length };
}

/**
 * Rejects typographic quotes and dashes, which word processors, chats and web pages substitute for
 * ASCII ones.
 */
function rejectTypographicPunctuation(text: string): void {
  const [found] = /^(?:[“”„‟‘’‚‛«»‹›]\S*|[–—]-?[a-z]\S*)/.exec(text) ?? [];
  if (found === undefined) return;
  const expected = /^[–—]/.test(found) ? "an option with --" : "straight quotes (\" or ')";
  throw new TxnSyntaxError(
    `expected ${expected}, got ${found}; to use it literally, enclose it in single quotes`,
  );
}

const ESCAPE = /\\(?:x([\da-fA-F]{2})|([0-3][0-7]{2})|u([\da-fA-F]{4})|U([\da-fA-F]{8})|(.))/gsu;
const CONTROLS: Readonly<Record<string, string>> = {
  a: "\u0007",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
};

function unescape(text: string): Uint8Array<ArrayBuffer> {
  const parts: Uint8Array[] = [];
  let end = 0;
  for (const found of text.matchAll(ESCAPE)) {
    parts.push(bytesOf(text.slice(end, found.index)), decodeEscape(found));
    end = found.index + found[0].length;
  }
  return Uint8Array.from(Buffer.concat([...parts, bytesOf(text.slice(end))]));
}

function decodeEscape([whole, hex, octal, short, long, single = ""]: RegExpExecArray): Uint8Array {
  if (hex !== undefined) return Uint8Array.of(Number.parseInt(hex, 16));
  if (octal !== undefined) return Uint8Array.of(Number.parseInt(octal, 8));
  const point = Number.parseInt(short ?? long ?? "", 16);
  if (point <= 0x10_ff_ff) return bytesOf(String.fromCodePoint(point));
  const control = CONTROLS[single];
  if (control !== undefined) return bytesOf(control);
  if (single !== "" && !/[\p{L}\p{N}]/u.test(single)) return bytesOf(single);
  throw new TxnSyntaxError(
    `expected an escape sequence such as \\n, \\t, \\", \\\\ or \\x00, got ${whole}`,
  );
}
