/** Renders text in which Raft terms are shown in their colors. */
import { termHue } from "@raftarium/scene";
import type { TextSpan } from "@raftarium/narration";
import { GlossaryText } from "./glossary-text.tsx";

/** Returns the `data-hue` value that gives an element a term's color. See tokens.css. */
export function hueOf(term: number): number | undefined {
  const hue = termHue(term);
  return hue < 0 ? undefined : hue + 1;
}

interface StyledSpan extends TextSpan {
  readonly strong?: boolean;
  readonly code?: boolean;
}

interface RichTextProps {
  readonly spans: readonly StyledSpan[];
  /**
   * If set, glossary terms show their definitions on hover. With "keyboard", they also take focus.
   */
  readonly glossary?: "keyboard" | "pointer";
}

/** Renders a sequence of text spans, coloring those that refer to a term. */
export function RichText({ spans, glossary }: RichTextProps) {
  return spans.map(({ text, term, strong, code }, at) => {
    const Name = strong === true ? "b" : code === true ? "code" : "span";
    const termProps = term === null ? {} : { className: "term-ink", "data-hue": hueOf(term) };
    return (
      // oxlint-disable-next-line react/no-array-index-key -- spans are identified only by their position
      <Name key={at} {...termProps}>
        {glossary === undefined || code === true ? (
          text
        ) : (
          <GlossaryText isTabStop={glossary === "keyboard"}>{text}</GlossaryText>
        )}
      </Name>
    );
  });
}
