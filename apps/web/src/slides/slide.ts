/** Lays out a slide: the headline, notes such as the shared faults, the stage, and the logs or a panel. */
import { sharedBugOf } from "@raftarium/narration";
import type { ClusterView } from "@raftarium/observer";
import { svgOf, type Palette, type Pen, type Point, type Size } from "@raftarium/scene";
import { drawLogs, type SlideLogs } from "./logs.ts";
import { listSettings } from "./settings.ts";
import { drawText, formatMark } from "./text.ts";

export type Box = Point & Size;

/** A drawing that takes the place of the logs. */
export interface SlidePanel {
  readonly height: number;
  /** The small print below it. */
  readonly key: string;
  readonly draw: (pen: Pen, area: Box, palette: Palette) => void;
}

/** The answers that the playground shows outside its stage. */
export interface SlideAnswers {
  /** The last request's result and duration. */
  readonly result?: string | undefined;
  /** The small print about that duration. */
  readonly footnote?: string | undefined;
  readonly panel?: SlidePanel | undefined;
}

export interface Slide extends Omit<SlideLogs, "nodes">, SlideAnswers {
  readonly headline: string;
  /** True if the headline reports a violation. */
  readonly isBroken: boolean;
  readonly view: ClusterView;
  /** Draws a stage of the size that `stageSizeOf` returns. */
  readonly drawStage: (pen: Pen, palette: Palette) => void;
  /** Draws the parts of the stage that change in every frame of a video. */
  readonly drawMotion: (pen: Pen, palette: Palette) => void;
}

/** The size of exported pictures, which matches a 16:9 slide. */
export const SLIDE_SIZE: Size = { width: 1280, height: 720 };
export const STAGE_TOP = 100;
const HEADLINE_HEIGHT = 66;
const KEY_HEIGHT = 30;
const MARGIN = 32;
const ROW_HEIGHT = 27;
const LOGS_HEIGHT_MAX = 190;
const KEY = "Number and color: term. Solid: committed. Dashed: not known to be committed.";

export function stageSizeOf({ nodes }: ClusterView, panel?: SlidePanel): Size {
  const logsHeight = panel?.height ?? Math.min(LOGS_HEIGHT_MAX, (nodes.length + 1) * ROW_HEIGHT);
  return { ...SLIDE_SIZE, height: SLIDE_SIZE.height - STAGE_TOP - logsHeight - KEY_HEIGHT };
}

/** Returns the statements that belong to no single node or link. */
function notesOf({ view, marks, result }: Slide): string {
  const bug = sharedBugOf(view);
  const general = marks
    .filter((mark) => !("nodeId" in mark) && mark.text !== "")
    .map((mark) => (mark.kind === "column" ? `Index ${mark.index}: ` : "") + formatMark(mark));
  const notes = [...listSettings(view), bug && `A rule is missing: ${bug}`, ...general, result];
  return notes.filter(Boolean).join(" · ");
}

/** @param style a style sheet with the fonts. */
export function slideToSvg(slide: Slide, palette: Palette, style: string): string {
  const { view, headline, isBroken, panel, footnote = "" } = slide;
  const { text, muted, broken, hairline } = palette;
  const logsTop = STAGE_TOP + stageSizeOf(view, panel).height;
  const keyTop = SLIDE_SIZE.height - KEY_HEIGHT;
  const width = SLIDE_SIZE.width - 2 * MARGIN;
  const band = (y: number, bottom: number) => ({ x: MARGIN, y, width, height: bottom - y });
  const title = { family: "serif", size: 28, weight: 400, fill: isBroken ? broken : text } as const;
  const note = { family: "sans", size: 16, weight: 500, fill: text } as const;
  const draw: Parameters<typeof svgOf>[2] = (pen, group) => {
    drawText(pen, "headline", headline, band(8, HEADLINE_HEIGHT - 4), title);
    drawText(pen, "notes", notesOf(slide), band(HEADLINE_HEIGHT + 2, STAGE_TOP), note);
    group(STAGE_TOP, () => {
      slide.drawStage(pen, palette);
      slide.drawMotion(pen, palette);
    });
    for (const y of [HEADLINE_HEIGHT, logsTop])
      pen.line("rule", { x: MARGIN, y }, { x: MARGIN + width, y }, { stroke: hairline });
    const area = band(logsTop + 5, keyTop);
    if (panel) panel.draw(pen, area, palette);
    else drawLogs(pen, { ...slide, nodes: view.nodes }, area, palette);
    drawText(
      pen,
      "key",
      panel?.key ?? `${KEY} ${footnote}`.trim(),
      band(keyTop, SLIDE_SIZE.height - 6),
      {
        ...note,
        size: 12,
        fill: muted,
      },
    );
  };
  return svgOf(SLIDE_SIZE, palette, draw, style);
}
