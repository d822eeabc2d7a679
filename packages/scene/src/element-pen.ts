/**
 * A pen that emits SVG elements through a callback, which can create React elements or serialize
 * them to text.
 */
import { path as createPath } from "d3-path";
import { FONT_FAMILIES, type Style, type Pen, type Placement } from "./pen.ts";

/** SVG attributes with React's names, such as strokeWidth for stroke-width. */
export type SvgAttributes = Readonly<Record<string, string | number | undefined>>;

export type SvgElementSink = (name: string, attributes: SvgAttributes, text?: string) => void;

function styleAttributes({ fill, fillOpacity, stroke, strokeWidth, dash, round, opacity }: Style) {
  return {
    fill: fill ?? "none",
    fillOpacity,
    stroke,
    strokeWidth: stroke === undefined ? undefined : strokeWidth,
    strokeDasharray: dash?.join(" "),
    strokeLinecap: round === true ? "round" : undefined,
    opacity: opacity === 1 ? undefined : opacity,
  };
}

/** Rounds to three decimals, so that the output does not depend on floating-point noise. */
export function roundCoordinate(value: number): number {
  return Math.round(value * 1000) / 1000 + 0;
}

function transformOf({ x, y, angle = 0, scale = 1 }: Placement): string {
  const turn = angle === 0 ? "" : ` rotate(${roundCoordinate((angle * 180) / Math.PI)})`;
  return `translate(${roundCoordinate(x)} ${roundCoordinate(y)})${turn}${scale === 1 ? "" : ` scale(${roundCoordinate(scale)})`}`;
}

export function createElementPen(add: SvgElementSink): Pen {
  return {
    line(className, from, to, style) {
      const ends = { x1: from.x, y1: from.y, x2: to.x, y2: to.y };
      add("line", { className, ...ends, ...styleAttributes(style) });
    },
    lines(className, ends, style) {
      if (ends.length === 0) return;
      const drawing = createPath();
      for (let at = 0; at < ends.length; at += 4) {
        const [x1 = 0, y1 = 0, x2 = 0, y2 = 0] = ends.slice(at, at + 4);
        drawing.moveTo(x1, y1);
        drawing.lineTo(x2, y2);
      }
      add("path", { className, d: drawing.toString(), ...styleAttributes(style) });
    },
    circle(className, { x: cx, y: cy }, r, style) {
      add("circle", { className, cx, cy, r, ...styleAttributes(style) });
    },
    arc(className, { x, y }, radius, fraction, style) {
      const drawing = createPath();
      const top = -Math.PI / 2;
      drawing.arc(x, y, radius, top, top + fraction * 2 * Math.PI);
      add("path", { className, d: drawing.toString(), ...styleAttributes(style) });
    },
    rect(className, { x, y }, width, height, style) {
      add("rect", { className, x, y, width, height, ...styleAttributes(style) });
    },
    path(className, d, style, placement) {
      const transform = placement === undefined ? undefined : transformOf(placement);
      add("path", { className, d, transform, ...styleAttributes(style) });
    },
    text(className, { x, y }, content, { family, size, weight, anchor = "middle", rim }, style) {
      const font = { fontFamily: FONT_FAMILIES[family], fontSize: size, fontWeight: weight };
      const rimmed = rim === undefined ? {} : { stroke: rim, strokeWidth: 4, paintOrder: "stroke" };
      const fontVariant = family === "serif" ? "lining-nums" : undefined;
      const position = { className, x, y, textAnchor: anchor };
      add(
        "text",
        { ...position, ...font, fontVariant, ...styleAttributes(style), ...rimmed },
        content,
      );
    },
  };
}
