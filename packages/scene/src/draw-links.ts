/** Draws links, their labels, and the dotted walls that mark partitions. */
import type { Font, Pen } from "./pen.ts";
import { termColor, type Palette } from "./palette.ts";
import type { Label, LinkMark, WallMark } from "./types.ts";

export function drawLink(pen: Pen, mark: LinkMark, palette: Palette): void {
  const isDotted = mark.dead || (mark.cutAb && mark.cutBa);
  const { link = palette.muted, lane = palette.hairline } = palette;
  pen.line("link-line", mark.from, mark.to, {
    ...(mark.activeTerm === null
      ? { stroke: isDotted ? lane : link, strokeWidth: 1, opacity: isDotted ? 0.55 : 1 }
      : { stroke: termColor(palette, mark.activeTerm), strokeWidth: 1.8 }),
    ...(isDotted ? { dash: [1, 5], round: true } : {}),
  });
  for (const { path, lossy } of mark.lanes) {
    pen.path("link-lane", path, {
      stroke: palette.muted,
      strokeWidth: 1.2,
      ...(lossy ? { dash: [6, 7] } : {}),
    });
  }
}

function drawLabel(pen: Pen, part: string, label: Label, { ground, muted }: Palette): void {
  const size = 11 * (label.textScale ?? 1);
  const font: Font = { family: "sans", size, weight: 500, rim: ground };
  pen.text(part, label, label.text, font, { fill: muted });
}

/** Draws a link's labels. Call this after drawing all links, so that no line crosses the text. */
export function drawLinkLabels(pen: Pen, mark: LinkMark, palette: Palette): void {
  for (const label of mark.labels) drawLabel(pen, "link-label", label, palette);
}

export function drawWall(pen: Pen, mark: WallMark, palette: Palette): void {
  for (const dot of mark.dots) pen.circle("dot", dot, 1.6, { fill: palette.text });
  if (mark.label !== null) drawLabel(pen, "wall-label", mark.label, palette);
}
