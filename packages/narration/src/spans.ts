/**
 * Represents sentences as lists of text spans: plain text, emphasized text, and term numbers in
 * their color.
 */
import { sanitizeForDisplay } from "@raftarium/bytes";
import type { Term } from "@raftarium/raft";

export interface TextSpan {
  readonly text: string;
  /** The term whose color the span has, or null for the default color. */
  readonly term: Term | null;
  readonly strong?: boolean;
}

export function strong(text: string): TextSpan {
  return { text: sanitizeForDisplay(text), term: null, strong: true };
}

export function plainTerm(term: Term): TextSpan {
  return { text: `term ${term}`, term };
}

export function strongTerm(term: Term): TextSpan {
  return { text: `term ${term}`, term, strong: true };
}

type Part = string | number | TextSpan | readonly TextSpan[];

/**
 * A template tag that builds a sentence from text and spans: richText`${strong("Node 2")} leads
 * ${strongTerm(3)}`.
 */
export function richText(
  texts: TemplateStringsArray,
  ...parts: readonly Part[]
): readonly TextSpan[] {
  const spans: TextSpan[] = [];
  let plain = "";
  for (const [at, text] of texts.entries()) {
    const part = parts[at] ?? "";
    plain += text;
    if (typeof part !== "object") plain += part;
    if (plain !== "" && (typeof part === "object" || at === parts.length)) {
      spans.push({ text: sanitizeForDisplay(plain), term: null });
      plain = "";
    }
    if (typeof part === "object") spans.push(...[part].flat());
  }
  return spans;
}

export function spansToText(spans: readonly TextSpan[]): string {
  return spans.map(({ text }) => text).join("");
}
