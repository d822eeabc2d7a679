/**
 * Parses the subset of EDN, Clojure's data notation, that Jepsen writes. A custom parser is needed
 * to report the line of each form and to keep integers of any size.
 */
import { HistoryError } from "../history-file.ts";
import { formatDatum, type JepsenDatum } from "./datum.ts";

export interface EdnForm {
  /** The line on which the form starts, counted from 1. */
  readonly line: number;
  readonly datum: JepsenDatum;
}

const DEPTH_MAX = 100;
/** Matches whitespace, commas or a comment. */
const BLANK = /[\s,]+|;[^\n]*/y;
const ATOM = /[^\s,;()[\]{}"]+/y;
const STRING = /"([^"\\]*(?:\\[^][^"\\]*)*)"/y;
const ENDS: Readonly<Record<string, string>> = { "(": ")", "[": "]", "{": "}" };

export class EdnReader {
  readonly #text: string;
  #at = 0;
  #line = 1;
  /** The offset up to which newlines have been counted. */
  #counted = 0;

  constructor(text: string) {
    this.#text = text;
  }

  /** Returns the next form, or null at the end of the text. */
  next(): EdnForm | null {
    this.#skip();
    if (this.#at >= this.#text.length) return null;
    return { line: this.#lineHere(), datum: this.#read(0) };
  }

  /** Consumes the opening bracket of a top-level list, and returns whether there was one. */
  enter(): boolean {
    this.#skip();
    const isList = /[[(]/.test(this.#text.charAt(this.#at));
    if (isList) this.#at += 1;
    return isList;
  }

  /** Returns true if the reader is at the closing bracket of the top-level list. */
  isAtListEnd(): boolean {
    this.#skip();
    return /[\])]/.test(this.#text.charAt(this.#at));
  }

  #skip(): void {
    while (this.#take(BLANK) !== null);
  }

  #take(pattern: RegExp): RegExpExecArray | null {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text);
    if (found !== null) this.#at = pattern.lastIndex;
    return found;
  }

  #lineHere(): number {
    for (; this.#counted < this.#at; this.#counted += 1) {
      if (this.#text.charCodeAt(this.#counted) === 10) this.#line += 1;
    }
    return this.#line;
  }

  #reject(reason: string): never {
    throw new HistoryError(this.#lineHere(), reason);
  }

  #read(depth: number): JepsenDatum {
    if (depth > DEPTH_MAX) this.#reject(`expected at most ${DEPTH_MAX} levels of nesting`);
    this.#skip();
    const first = this.#text.charAt(this.#at);
    const end = ENDS[first];
    if (end !== undefined) {
      this.#at += 1;
      const items = this.#itemsUpTo(end, depth + 1);
      return first === "{" ? this.#mapOf(items) : items;
    }
    if (first === '"') {
      const [, content = ""] = this.#take(STRING) ?? this.#reject('expected a closing ", got none');
      return content.replaceAll(/\\([^])/g, (_whole, letter: string) => ESCAPES[letter] ?? letter);
    }
    if (first === "#") return this.#readTagged(depth);
    // Skip metadata, which does not affect the operation.
    if (first === "^") {
      this.#at += 1;
      this.#read(depth + 1);
      return this.#read(depth + 1);
    }
    const [atom] = this.#take(ATOM) ?? this.#reject(`expected a value, got ${first || "the end"}`);
    return atomOf(atom);
  }

  /**
   * Reads a form that starts with `#`: `#{1 2}`, `#_ignored`, `#jepsen.history.Op{…}`, `#inst "…"`.
   */
  #readTagged(depth: number): JepsenDatum {
    this.#at += 1;
    if (this.#text.charAt(this.#at) === "_") {
      this.#at += 1;
      this.#read(depth + 1);
      return this.#read(depth + 1);
    }
    const tag = this.#text.charAt(this.#at) === "{" ? null : this.#take(ATOM);
    // ##NaN and ##Inf are complete values, not tags.
    if (tag?.[0].startsWith("#") === true) return tag[0];
    if (tag !== null) return this.#read(depth + 1);
    this.#at += 1;
    return this.#itemsUpTo("}", depth + 1);
  }

  #itemsUpTo(end: string, depth: number): readonly JepsenDatum[] {
    const items: JepsenDatum[] = [];
    for (;;) {
      this.#skip();
      const here = this.#text.charAt(this.#at);
      if (here === end) break;
      if (here === "")
        this.#reject(`expected ${end}, got the end of the input: is the file truncated?`);
      items.push(this.#read(depth));
    }
    this.#at += 1;
    return items;
  }

  #mapOf(items: readonly JepsenDatum[]): JepsenDatum {
    if (items.length % 2 === 1) this.#reject("expected a value for each key of a map");
    const map = new Map<string, JepsenDatum>();
    for (let at = 0; at < items.length; at += 2) map.set(formatDatum(items[at]!), items[at + 1]!);
    return map;
  }
}

const ESCAPES: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t" };
const ATOMS: Readonly<Record<string, JepsenDatum>> = { nil: null, true: true, false: false };

function atomOf(text: string): JepsenDatum {
  if (Object.hasOwn(ATOMS, text)) return ATOMS[text]!;
  return /^[+-]?\d+N?$/.test(text) ? BigInt(text.replace(/N$/, "")) : text;
}
