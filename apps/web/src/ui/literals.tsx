/** Marks the parts of a sentence that a browser must not translate. */
import type { ReactNode } from "react";

/** Matches a key with its value, or a name in camel case, such as commitIndex or AppendEntries. */
const LITERAL = /((?<!\S)\S+ = [^\s,;:.]+|\b[A-Z]?[a-z]+[A-Z]\w+)/;

/** The parts also keep their order in a translation into a right-to-left language. */
export function markLiterals(text: string): ReactNode {
  const parts = text.split(LITERAL);
  if (parts.length === 1) return text;
  return parts.map((part, at) =>
    at % 2 === 0 ? (
      part
    ) : (
      <bdi key={at} dir="ltr" translate="no">
        {part}
      </bdi>
    ),
  );
}
