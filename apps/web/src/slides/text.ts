/** Fits text into a slide, because SVG does not wrap it. */
import type { MarkText } from "@raftarium/lessons";
import { FONT_FAMILIES, type Font, type Pen, type Point, type Size } from "@raftarium/scene";
import { canvasContextOf } from "../stage/canvas-pen.ts";

const LINE_SPACING = 1.15;
const FONT_SIZE_MIN = 8;
/** A program that ignores the embedded fonts may substitute wider ones. */
const WIDTH_SHARE = 0.92;
const SIGNS = { yes: "✓ ", no: "✗ ", violation: "" };

const ruler = canvasContextOf(document.createElement("canvas"));

function wrap(text: string, { weight, size, family }: Font, width: number): readonly string[] {
  ruler.font = `${weight} ${size}px ${FONT_FAMILIES[family]}`;
  const lines: string[] = [];
  for (const word of text.split(" ")) {
    const longer = `${lines.at(-1)} ${word}`;
    if (lines.length > 0 && ruler.measureText(longer).width <= width) lines.splice(-1, 1, longer);
    else lines.push(word);
  }
  return lines;
}

/** Wraps a text and shrinks it until it fits a box, which is given by its top left corner. */
export function drawText(
  pen: Pen,
  part: string,
  text: string,
  box: Point & Size,
  font: Font & { readonly fill: string },
): void {
  if (text === "") return;
  const { size, fill, anchor = "start" } = font;
  const lines = wrap(text, font, box.width * WIDTH_SHARE);
  const pitch = size * LINE_SPACING;
  const fits =
    lines.length * pitch <= box.height &&
    lines.every((line) => ruler.measureText(line).width <= box.width);
  if (!fits && size > FONT_SIZE_MIN)
    return drawText(pen, part, text, box, { ...font, size: size - 1 });
  const x = box.x + box.width * { start: 0, middle: 0.5, end: 1 }[anchor];
  const y = box.y + (box.height - (lines.length - 1) * pitch) / 2 + size * 0.35;
  for (const [at, line] of lines.entries())
    pen.text(part, { x, y: y + at * pitch }, line, { ...font, anchor }, { fill });
}

export function formatMark({ text, detail, tone }: MarkText): string {
  return `${tone === undefined ? "" : SIGNS[tone]}${text}${detail ? `: ${detail}` : ""}`;
}
