/** Parses YAML (and therefore JSON), and turns syntax errors into readable messages. */
import { parseDocument, visit, type Document, type YAMLParseError } from "yaml";

export interface ParsedYaml {
  readonly value: unknown;
  /** One message for each error. `value` is valid only if this is empty. */
  readonly errors: readonly string[];
}

/**
 * Detects nesting that would overflow the recursive parser's stack. A valid configuration has three
 * levels.
 */
const TOO_DEEP = /(?:[[{]\s*|- ){100}/;

const ODD_SPACE = /[\u00A0\u2000-\u200B\u202F\u3000\uFEFF]/g;
/** A list item such as `host:7101` is valid, so only the keys of a peer count there. */
const KEY_WITHOUT_SPACE =
  /(?:^ *(?!localhost)([a-z]{2,})|(?:- |[{,]) *(id|address)):(?!\s|$|\/\/)/gim;

/** Finds missing and non-ASCII spaces around keys. Such a file may be valid YAML with another meaning. */
export function findSpacingErrors(source: string): string[] {
  return source.split("\n").flatMap((line, at) => {
    const code = line.replace(/#.*/, "");
    const [match] = code.matchAll(KEY_WITHOUT_SPACE);
    const cause =
      match === undefined
        ? oddSpaceIn(/^[^:]*:?\s*/.exec(code)![0])
        : `expected a space after "${match[1] ?? match[2]}:", found none; add one`;
    return cause === null ? [] : [`line ${at + 1}: ${cause}`];
  });
}

export function readYaml(source: string): ParsedYaml {
  const deep = TOO_DEEP.exec(source);
  if (deep === null) return withoutToken(readDocument(source), source);
  const line = source.slice(0, deep.index).split("\n").length;
  return { value: null, errors: [`line ${line}: lists or mappings are nested too deeply`] };
}

/**
 * Redacts `attach.token` from parser errors. The parser quotes the token if it begins with a YAML
 * indicator such as `*` or `|`.
 */
function withoutToken({ value, errors }: ParsedYaml, source: string): ParsedYaml {
  const token = /\btoken:\s*[*|>!&]([^\s,}]{4,})/.exec(source)?.[1];
  const advice = "attach.token: expected text, got YAML syntax; put the token in single quotes";
  const redact = (text: string): string =>
    token !== undefined && text.includes(token) ? advice : text;
  return { value, errors: errors.map(redact) };
}

function readDocument(source: string): ParsedYaml {
  const document = parseDocument(source);
  if (document.errors.length === 0) {
    const cycleError = findCyclicAlias(document, source);
    if (cycleError !== null) return { value: null, errors: [cycleError] };
    try {
      return { value: document.toJS(), errors: [] };
    } catch (error) {
      // The conversion fails if, for example, a YAML alias has no anchor.
      return { value: null, errors: [`not YAML: ${(error as Error).message}`] };
    }
  }
  // The parser reports a wrong space on another line, or as a duplicate key.
  const respaced = source.replaceAll(ODD_SPACE, " ").replaceAll(KEY_WITHOUT_SPACE, "$& ");
  const spacing = findSpacingErrors(source);
  if (spacing.length > 0 && parseDocument(respaced).errors.length === 0)
    return { value: null, errors: spacing };
  // Later errors usually result from the first one, but each duplicate key is a separate error.
  const errors = document.errors.filter(({ code }, at) => at === 0 || code === "DUPLICATE_KEY");
  return { value: null, errors: errors.map((error) => describeSyntaxError(error, source)) };
}

/**
 * Returns an error message if an alias occurs inside its own anchor, which would create a cycle.
 */
function findCyclicAlias(document: Document.Parsed, source: string): string | null {
  let problem: string | null = null;
  visit(document, {
    Alias(_key, alias, path) {
      const { source: name, range } = alias;
      // An anchor can be redefined, so resolve the alias to the nearest preceding one.
      const target = alias.resolve(document);
      if (!path.some((node) => node === target)) return undefined;
      const line = source.slice(0, range?.[0]).split("\n").length;
      problem = `line ${line}: the alias *${name} refers to a value that contains it; write the value out`;
      return visit.BREAK;
    },
  });
  return problem;
}

function describeSyntaxError(error: YAMLParseError, source: string): string {
  const line = error.linePos?.[0].line ?? 1;
  switch (error.code) {
    case "DUPLICATE_KEY": {
      const [key = ""] = /^[^\s:,}]+/.exec(source.slice(error.pos[0])) ?? [];
      return `line ${line}: duplicate key ${key}; remove one of the two`;
    }
    case "TAB_AS_INDENT":
      return `line ${line}: the line is indented with a tab; YAML requires spaces`;
    case "MULTIPLE_DOCS":
      return `line ${line}: a second document begins here; a file configures exactly one node`;
    default: {
      const cause = causeIn(source.split("\n")[line - 1] ?? "");
      if (cause !== null) return `line ${line}: ${cause}`;
      return `not YAML: ${error.message.split("\n")[0] ?? ""}`;
    }
  }
}

/** Explains a syntax error that is caused by text pasted from a document or another language. */
function causeIn(line: string): string | null {
  if (/^\s*```/.test(line)) return "``` is a Markdown code fence; remove this line";
  if (/^\s*\/[/*]/.test(line)) return "a YAML comment begins with #";
  const ipv6 = /[\s[,](\[[\da-f:.]+\]:\d+)/i.exec(line)?.[1];
  if (ipv6 !== undefined) return `YAML reads brackets as a list; write "${ipv6}" in quotes`;
  return oddSpaceIn(line);
}

function oddSpaceIn(text: string): string | null {
  const space = text.match(ODD_SPACE)?.[0];
  if (space === undefined) return null;
  const code = space.codePointAt(0)!.toString(16).toUpperCase().padStart(4, "0");
  return `found a non-ASCII space (U+${code}); replace it with an ordinary space`;
}
