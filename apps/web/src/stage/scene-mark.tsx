/**
 * Renders the scene's visual elements as SVG, so that stage.css can animate their style changes.
 */
import { DARK, LIGHT, createElementPen, type Palette, type Pen } from "@raftarium/scene";
import { createElement, memo, type ReactElement, type ReactNode } from "react";
import { contrastQuery, uiStore } from "../state/ui.ts";
import { isJsonEqual, useSelector } from "../state/hooks.ts";

const DEFAULT_PALETTES = { dark: DARK, light: LIGHT };
/** Palettes with stronger lines, for system high-contrast themes. */
const HIGH_CONTRAST_PALETTES = {
  dark: { ...DARK, hairline: "#6f7a8a", link: "#6f7a8a", lane: "#6f7a8a", muted: DARK.text },
  light: { ...LIGHT, hairline: "#85807a", link: "#85807a", lane: "#85807a", muted: LIGHT.text },
};

export function currentPalette(): Palette {
  return (contrastQuery.matches ? HIGH_CONTRAST_PALETTES : DEFAULT_PALETTES)[uiStore.get().theme];
}

export function usePalette(): Palette {
  return useSelector(uiStore, currentPalette);
}

/**
 * Runs a draw function and returns its SVG elements. They are keyed by position, so that a restyled
 * part keeps its DOM node.
 */
export function drawToElements(draw: (pen: Pen) => void): readonly ReactElement[] {
  const elements: ReactElement[] = [];
  const pen = createElementPen((name, attributes, text) => {
    elements.push(createElement(name, { ...attributes, key: elements.length }, text));
  });
  draw(pen);
  return elements;
}

interface SceneMarkProps<Mark> {
  readonly mark: Mark;
  readonly palette: Palette;
  readonly draw: (pen: Pen, mark: Mark, palette: Palette) => void;
}

function UnmemoizedSceneMark<Mark>({ mark, palette, draw }: SceneMarkProps<Mark>): ReactNode {
  return drawToElements((pen) => draw(pen, mark, palette));
}

/**
 * Renders one visual element of the scene, and re-renders only when its content or the palette
 * changes.
 */
export const SceneMark = memo(
  UnmemoizedSceneMark,
  (before, after) => before.palette === after.palette && isJsonEqual(before.mark, after.mark),
) as typeof UnmemoizedSceneMark;
