/**
 * Defines `Pen`, the drawing interface. Each graphical element has one drawing function in this
 * package, and the caller supplies a pen that targets a canvas, DOM elements or SVG text.
 */
import type { Point } from "./types.ts";

export interface Style {
  /** The fill and stroke colors. If one is omitted, the shape has no fill or no outline. */
  readonly fill?: string;
  readonly stroke?: string;
  readonly fillOpacity?: number;
  /** The stroke width in pixels. Defaults to 1. */
  readonly strokeWidth?: number;
  readonly dash?: readonly number[];
  /** If true, lines and dashes have round caps. */
  readonly round?: boolean;
  readonly opacity?: number;
}

export interface Font {
  readonly family: keyof typeof FONT_FAMILIES;
  readonly size: number;
  readonly weight: number;
  /** The horizontal alignment of the text relative to its position. Defaults to "middle". */
  readonly anchor?: "start" | "middle" | "end";
  /** The color of a halo that keeps the text readable on top of lines. */
  readonly rim?: string;
}

export const FONT_FAMILIES = {
  serif: '"Newsreader", Georgia, "Times New Roman", serif',
  sans: '"Inter", system-ui, sans-serif',
  mono: '"JetBrains Mono", ui-monospace, monospace',
} as const;

/** The position, rotation and scale of a path that is defined around (0, 0). */
export interface Placement extends Point {
  /** The clockwise rotation in radians. Defaults to 0. */
  readonly angle?: number;
  readonly scale?: number;
}

/**
 * A drawing backend. The `part` argument names what is drawn, such as "ring", and becomes the class
 * of an SVG element.
 */
export interface Pen {
  line(part: string, from: Point, to: Point, style: Style): void;
  /** Draws many lines in one style. `ends` holds x1, y1, x2 and y2 for each line. */
  lines(part: string, ends: readonly number[], style: Style): void;
  circle(part: string, center: Point, radius: number, style: Style): void;
  /** Draws a fraction (0 to 1) of a circle, clockwise from the top. */
  arc(part: string, center: Point, radius: number, fraction: number, style: Style): void;
  rect(part: string, corner: Point, width: number, height: number, style: Style): void;
  /** Draws a path that is given as SVG path data. */
  path(part: string, path: string, style: Style, placement?: Placement): void;
  text(part: string, at: Point, content: string, font: Font, style: Style): void;
}
