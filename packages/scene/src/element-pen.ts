/**
 * A pen that emits SVG elements through a callback, which can create React elements or serialize
 * them to text.
 */
import { path as createPath } from "d3-path";
import { FAMILIES, type Look, type Pen, type Placement } from "./pen.ts";

/** SVG attributes with React's names, such as strokeWidth for stroke-width. */
export type Attributes = Readonly<Record<string, string | number | undefined>>;

export type AddElement = (name: string, attributes: Attributes, text?: string) => void;

function lookOf({ fill, fillOpacity, stroke, strokeWidth, dash, round, opacity }: Look) {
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
export function fixed(value: number): number {
  return Math.round(value * 1000) / 1000 + 0;
}

function transformOf({ x, y, angle = 0, scale = 1 }: Placement): string {
  const turn = angle === 0 ? "" : ` rotate(${fixed((angle * 180) / Math.PI)})`;
  return `translate(${fixed(x)} ${fixed(y)})${turn}${scale === 1 ? "" : ` scale(${fixed(scale)})`}`;
}

export function createElementPen(add: AddElement): Pen {
  return {
    line(className, from, to, look) {
      const ends = { x1: from.x, y1: from.y, x2: to.x, y2: to.y };
      add("line", { className, ...ends, ...lookOf(look) });
    },
    lines(className, ends, look) {
      if (ends.length === 0) return;
      const drawing = createPath();
      for (let at = 0; at < ends.length; at += 4) {
        const [x1 = 0, y1 = 0, x2 = 0, y2 = 0] = ends.slice(at, at + 4);
        drawing.moveTo(x1, y1);
        drawing.lineTo(x2, y2);
      }
      add("path", { className, d: drawing.toString(), ...lookOf(look) });
    },
    circle(className, { x: cx, y: cy }, r, look) {
      add("circle", { className, cx, cy, r, ...lookOf(look) });
    },
    arc(className, { x, y }, radius, fraction, look) {
      const drawing = createPath();
      const top = -Math.PI / 2;
      drawing.arc(x, y, radius, top, top + fraction * 2 * Math.PI);
      add("path", { className, d: drawing.toString(), ...lookOf(look) });
    },
    rect(className, { x, y }, width, height, look) {
      add("rect", { className, x, y, width, height, ...lookOf(look) });
    },
    path(className, d, look, placement) {
      const transform = placement === undefined ? undefined : transformOf(placement);
      add("path", { className, d, transform, ...lookOf(look) });
    },
    text(className, { x, y }, words, { family, size, weight, anchor = "middle", rim }, look) {
      const font = { fontFamily: FAMILIES[family], fontSize: size, fontWeight: weight };
      const rimmed = rim === undefined ? {} : { stroke: rim, strokeWidth: 4, paintOrder: "stroke" };
      const fontVariant = family === "serif" ? "lining-nums" : undefined;
      const place = { className, x, y, textAnchor: anchor };
      add("text", { ...place, ...font, fontVariant, ...lookOf(look), ...rimmed }, words);
    },
  };
}
