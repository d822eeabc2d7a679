/** YAML, and so JSON, with its mistakes in sentences for people. */
import { parseDocument, visit, type Document, type YAMLParseError } from "yaml";

export interface ReadYaml {
  readonly value: unknown;
  /** A sentence for each mistake; if there is none, the value can be used. */
  readonly mistakes: readonly string[];
}

/** The reader calls itself for each, and a configuration has three within each other. */
const TOO_DEEP = /(?:[[{]\s*|- ){100}/;

export function readYaml(source: string): ReadYaml {
  const deep = TOO_DEEP.exec(source);
  if (deep === null) return withoutToken(readDocument(source), source);
  const line = source.slice(0, deep.index).split("\n").length;
  return { value: null, mistakes: [`line ${line}: lists or mappings are nested too deeply`] };
}

/** The parser quotes a token that begins with a YAML indicator such as `*` or `|`. */
function withoutToken({ value, mistakes }: ReadYaml, source: string): ReadYaml {
  const token = /\btoken:\s*[*|>!&]([^\s,}]{4,})/.exec(source)?.[1];
  const advice = "attach.token: expected text, got YAML syntax; put the token in single quotes";
  const redact = (text: string): string =>
    token !== undefined && text.includes(token) ? advice : text;
  return { value, mistakes: mistakes.map(redact) };
}

function readDocument(source: string): ReadYaml {
  const document = parseDocument(source);
  if (document.errors.length === 0) {
    const endless = aliasWithinItself(document, source);
    if (endless !== null) return { value: null, mistakes: [endless] };
    try {
      return { value: document.toJS(), mistakes: [] };
    } catch (error) {
      // An alias without its anchor.
      return { value: null, mistakes: [`not YAML: ${(error as Error).message}`] };
    }
  }
  // Later errors mostly follow from the first one; but each repeated key is a mistake of its own.
  const mistakes = document.errors.filter(({ code }, at) => at === 0 || code === "DUPLICATE_KEY");
  return { value: null, mistakes: mistakes.map((error) => sentenceOf(error, source)) };
}

/** What is repeated within itself has no end. */
function aliasWithinItself(document: Document.Parsed, source: string): string | null {
  let mistake: string | null = null;
  visit(document, {
    Alias(_key, alias, path) {
      const { source: name, range } = alias;
      // An anchor may be given again: the nearest one before the alias counts.
      const repeated = alias.resolve(document);
      if (!path.some((node) => node === repeated)) return undefined;
      const line = source.slice(0, range?.[0]).split("\n").length;
      mistake = `line ${line}: *${name} stands within what it repeats; write it out`;
      return visit.BREAK;
    },
  });
  return mistake;
}

function sentenceOf(error: YAMLParseError, source: string): string {
  const line = error.linePos?.[0].line ?? 1;
  switch (error.code) {
    case "DUPLICATE_KEY": {
      const [key = ""] = /^[^\s:,}]+/.exec(source.slice(error.pos[0])) ?? [];
      return `line ${line}: ${key} stands here for the second time; leave one of them`;
    }
    case "TAB_AS_INDENT":
      return `line ${line}: a tab at its beginning; YAML indents with spaces`;
    case "MULTIPLE_DOCS":
      return `line ${line}: a second document begins here; a file holds one, for one node`;
    default: {
      const cause = causeIn(source.split("\n")[line - 1] ?? "");
      if (cause !== null) return `line ${line}: ${cause}`;
      return `not YAML: ${error.message.split("\n")[0] ?? ""}`;
    }
  }
}

/** Characters that were copied along with the text, and look right. */
function causeIn(line: string): string | null {
  if (/^\s*```/.test(line)) return "``` marks code in a text; it is no part of the file";
  if (/^\s*\/[/*]/.test(line)) return "a comment begins with #";
  const blank = /[\u00A0\u2000-\u200B\u202F\u3000\uFEFF]/.exec(line)?.[0];
  if (blank === undefined) return null;
  const code = blank.codePointAt(0)!.toString(16).toUpperCase().padStart(4, "0");
  return `a special blank (U+${code}); YAML takes ordinary ones only`;
}
