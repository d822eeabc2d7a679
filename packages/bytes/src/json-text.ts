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
  } catch (error) {
    throw diagnose(text, (error as Error).message);
  }
}

function diagnose(text: string, message: string): JsonError {
  for (const { 0: found, index } of text.matchAll(NON_JSON_TOKEN)) {
    if (!found.startsWith('"')) return new JsonError(lineAt(text, index), reasonOf(found), found);
  }
  // Error messages differ between JavaScript engines, and only some include a position.
  const [, position] = /position (\d+)/.exec(message) ?? [];
  const isTruncated = /end of|unterminated|EOF/i.test(message) || Number(position) >= text.length;
  if (isTruncated)
    return new JsonError(
      lineAt(text, text.length),
      "unexpected end of JSON: is the file truncated?",
    );
  const at = Number(position ?? 0);
  const excerpt = text.slice(at, at + EXCERPT_LENGTH_MAX).split("\n", 1)[0] ?? "";
  return new JsonError(lineAt(text, at), `expected JSON, got ${excerpt}`);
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
