/** Renders text in which Raft terms are shown in their colors. */
import { DARK, LIGHT, termColor, termInk } from "@raftarium/scene";
import type { TextSpan } from "@raftarium/narration";
import type { CSSProperties } from "react";
import { GlossaryText } from "./glossary-text.tsx";
import { markLiterals } from "./literals.tsx";

/** Returns the props that give an element a term's color: `--hue` for shapes, `--hue-ink` for text. */
export function hueOf(term: number): {
  readonly "data-hue": number;
  readonly style: CSSProperties;
} {
  const style = {
    "--hue": `light-dark(${termColor(LIGHT, term)}, ${termColor(DARK, term)})`,
    "--hue-ink": `light-dark(${termInk(LIGHT, term)}, ${termInk(DARK, term)})`,
  };
  return { "data-hue": term, style: style as CSSProperties };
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
    const termProps = term === null ? {} : { className: "term-ink", ...hueOf(term) };
    return (
      <Name key={at} translate={code === true ? "no" : undefined} {...termProps}>
        {code === true ? (
          text
        ) : glossary === undefined ? (
          markLiterals(text)
        ) : (
          <GlossaryText isTabStop={glossary === "keyboard"}>{text}</GlossaryText>
        )}
      </Name>
    );
  });
}
