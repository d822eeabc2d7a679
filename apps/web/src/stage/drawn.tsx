/** Renders scene marks as SVG elements, so that stage.css can animate their style changes. */
import { DARK, LIGHT, createElementPen, type Palette, type Pen } from "@raftarium/scene";
import { createElement, memo, type ReactElement, type ReactNode } from "react";
import { contrastQuery, ui } from "../state/ui.ts";
import { isSame, usePart } from "../state/use.ts";

const USUAL = { dark: DARK, light: LIGHT };
/** Palettes with stronger lines, for system high-contrast themes. */
const STRONG = {
  dark: { ...DARK, hairline: "#6f7a8a", lane: DARK.text, muted: DARK.text },
  light: { ...LIGHT, hairline: "#85807a", lane: LIGHT.text, muted: LIGHT.text },
};

export function paletteNow(): Palette {
  return (contrastQuery.matches ? STRONG : USUAL)[ui.get().theme];
}

export function usePalette(): Palette {
  return usePart(ui, paletteNow);
}

/**
 * Runs a draw function and returns its SVG elements. They are keyed by position, so that a restyled
 * part keeps its DOM node.
 */
export function drawn(draw: (pen: Pen) => void): readonly ReactElement[] {
  const elements: ReactElement[] = [];
  const pen = createElementPen((name, attributes, text) => {
    elements.push(createElement(name, { ...attributes, key: elements.length }, text));
  });
  draw(pen);
  return elements;
}

interface DrawnProps<Mark> {
  readonly mark: Mark;
  readonly palette: Palette;
  readonly by: (pen: Pen, mark: Mark, palette: Palette) => void;
}

function DrawnMark<Mark>({ mark, palette, by }: DrawnProps<Mark>): ReactNode {
  return drawn((pen) => by(pen, mark, palette));
}

/** Renders a scene mark, and re-renders only when its content or the palette changes. */
export const Drawn = memo(
  DrawnMark,
  (before, after) => before.palette === after.palette && isSame(before.mark, after.mark),
) as typeof DrawnMark;
