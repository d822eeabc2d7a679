/** Renders text in which Raft terms are shown in their colours. */
import { termHue } from "@raftarium/scene";
import type { TextSpan } from "@raftarium/narration";

/** Returns the `data-hue` value that gives an element a term's colour. See tokens.css. */
export function hueOf(term: number): number | undefined {
  const hue = termHue(term);
  return hue < 0 ? undefined : hue + 1;
}

interface StyledSpan extends TextSpan {
  readonly strong?: boolean;
  readonly code?: boolean;
}

/** Renders a sequence of text spans, colouring those that refer to a term. */
export function RichText({ spans }: { readonly spans: readonly StyledSpan[] }) {
  return spans.map(({ text, term, strong, code }, at) => {
    const Name = strong === true ? "b" : code === true ? "code" : "span";
    const termProps = term === null ? {} : { className: "term-ink", "data-hue": hueOf(term) };
    return (
      // oxlint-disable-next-line react/no-array-index-key -- spans are identified only by their position
      <Name key={at} {...termProps}>
        {text}
      </Name>
    );
  });
}
