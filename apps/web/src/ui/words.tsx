import { termHue } from "@raftarium/scene";
import type { Words } from "@raftarium/words";

/** The value of `data-hue` for a term: what the element wears, see tokens.css. */
export function hueOf(term: number): number | undefined {
  const hue = termHue(term);
  return hue < 0 ? undefined : hue + 1;
}

interface Piece extends Words {
  readonly strong?: boolean;
  readonly code?: boolean;
}

/** A sentence of which the terms wear their colours. */
export function WordsLine({ words }: { readonly words: readonly Piece[] }) {
  return words.map(({ text, term, strong, code }, at) => {
    const Name = strong === true ? "b" : code === true ? "code" : "span";
    const worn = term === null ? {} : { className: "term-ink", "data-hue": hueOf(term) };
    return (
      // oxlint-disable-next-line react/no-array-index-key -- pieces have no identity but their place
      <Name key={at} {...worn}>
        {text}
      </Name>
    );
  });
}
