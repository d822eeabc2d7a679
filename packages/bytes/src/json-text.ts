/** Parses hand-edited JSON, and reports syntax errors with their line number and likely cause. */

export class JsonError extends Error {
  override readonly name = "JsonError";
  /** Line number of the error, starting at 1. */
  readonly line: number;
  readonly reason: string;
  /**
   * The non-JSON token that caused the error, such as a trailing comma, or null if none was found.
   */
  readonly culprit: string | null;

  constructor(line: number, reason: string, culprit: string | null = null) {
    super(`line ${line}: ${reason}`);
    this.line = line;
    this.reason = reason;
    this.culprit = culprit;
  }
}

/** Matches trailing commas, comments and wrong quotes, and also strings so they can be skipped. */
const NON_JSON_TOKEN = /"[^"\\\n]*(?:\\.[^"\\\n]*)*"|,(?=\s*(?:[}\]]|$))|\/[/*]|#|['“”„«»‘’]/g;
const EXCERPT_LENGTH_MAX = 40;

/** Like `JSON.parse`, but throws a `JsonError` that names the line and the likely cause. */
export function parseJson(text: string, reviver?: (this: unknown, ...all: never[]) => unknown) {
  try {
    return JSON.parse(text, reviver as Parameters<typeof JSON.parse>[1]) as unknown;
  } catch {
    throw diagnose(text);
  }
}

function diagnose(text: string): JsonError {
  const { at, expected } = findSyntaxError(text);
  const line = lineAt(text, at);
  const rest = text.slice(at);
  const [restOfLine = ""] = rest.split("\n", 1);
  for (const { 0: found, index } of text.matchAll(NON_JSON_TOKEN)) {
    if (index >= at + restOfLine.length) break;
    if (!found.startsWith('"')) return new JsonError(lineAt(text, index), reasonOf(found), found);
  }
  const isInsideValue = text.slice(0, at).trim() !== "" && expected !== "";
  if (
    UNFINISHED_STRING.test(rest) ||
    rest === "" ||
    (isInsideValue && UNFINISHED_WORD.test(rest))
  ) {
    return new JsonError(line, "unexpected end of JSON: is the file truncated?");
  }
  const wanted = expected.startsWith(",") ? `a comma or ${expected.slice(1)}` : "JSON";
  return new JsonError(line, `expected ${wanted}, got ${restOfLine.slice(0, EXCERPT_LENGTH_MAX)}`);
}

const UNFINISHED_STRING = /^"[^"\\\n]*(?:\\.[^"\\\n]*)*\\?\s*$/;
const UNFINISHED_WORD = /^[\w.+-]+$/;
/** Matches whitespace and then, if there is one, a token. */
const TOKEN =
  /[ \t\r\n]*([{}[\],:]|"[ !#-[\]-\uffff]*(?:\\(?:["\\/bfnrt]|u[\da-fA-F]{4})[ !#-[\]-\uffff]*)*"|true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|)/y;
/** The characters with which a value can begin. */
const VALUE = '{["tfn-0123456789';

/**
 * Returns the offset of the first token that is invalid or misplaced, and the characters that could
 * begin a token there. JavaScript engines report a position for only some errors.
 */
function findSyntaxError(text: string): { readonly at: number; readonly expected: string } {
  const closers: string[] = [];
  let expected = VALUE;
  for (TOKEN.lastIndex = 0; ;) {
    const [, token = ""] = TOKEN.exec(text) ?? [];
    const [first] = token;
    if (first === undefined || !expected.includes(first)) {
      return { at: TOKEN.lastIndex - token.length, expected };
    }
    if (first === "{" || first === "[") {
      closers.push(first === "{" ? "}" : "]");
      expected = first === "{" ? '"}' : `${VALUE}]`;
    } else if (first === ",") expected = closers.at(-1) === "}" ? '"' : VALUE;
    else if (first === ":") expected = VALUE;
    else if (first === '"' && !expected.startsWith(VALUE)) expected = ":";
    else {
      if (first === closers.at(-1)) closers.pop();
      expected = closers.length === 0 ? "" : `,${closers.at(-1)}`;
    }
  }
}

function reasonOf(found: string): string {
  if (found === ",") return "JSON does not allow a trailing comma; remove it";
  if (/^[/#]/.test(found)) return "JSON does not allow comments; remove the comment";
  return `expected straight quotes ("), got ${found}`;
}

function lineAt(text: string, index: number): number {
  return text.slice(0, index).split("\n").length;
}

/** Yields the lines of a text lazily. An array of them can need many times the text's memory. */
export function* linesOf(text: string): Generator<string> {
  for (let start = 0; ;) {
    const end = text.indexOf("\n", start);
    if (end === -1) return void (yield text.slice(start));
    yield end === start ? "" : text.slice(start, end);
    start = end + 1;
  }
}
