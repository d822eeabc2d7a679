/** Draws nodes. A node's circle shows its id, its shape the role, and its color the term. */
import { hasProcess, isCampaigning } from "@raftarium/observer";
import type { Font, Style, Pen } from "./pen.ts";
import { termColor, termInk, type Palette } from "./palette.ts";
import { raysPath } from "./shapes.ts";
import type { NodeMark, Point, StripCell, TimerMark, VoteDot } from "./types.ts";

const HIDDEN = 0;
/** The smallest legible font size of a node's name. */
const NAME_SIZE_MIN = 8;
/** The duration of the flash when an entry is committed. */
const FLASH_US = 450_000;

/**
 * Returns true if the node is drawn as a dotted outline, because it has no process or is excluded.
 */
export function isDrawnAsOutline(mark: NodeMark): boolean {
  return mark.excluded || !hasProcess(mark);
}

function ringStyle(mark: NodeMark, color: string, palette: Palette): Style {
  const campaigning = isCampaigning(mark);
  const strokeWidth = campaigning ? 2 : 1.6;
  if (isDrawnAsOutline(mark)) {
    return { stroke: palette.muted, strokeWidth, dash: [0.5, 5.5], round: true };
  }
  const dash = campaigning ? { dash: mark.role === "candidate" ? [8, 5] : [3, 5] } : {};
  return { stroke: color, strokeWidth, ...dash };
}

/** Returns a node's opacity. Paused, starting and unresponsive nodes are dimmed. */
function nodeOpacity({ health }: NodeMark): number {
  if (health === "paused") return 0.55;
  return health === "starting" || health === "silent" ? 0.5 : 1;
}

/**
 * Draws a node's disc. It always emits the same elements in the same order, so that the web UI can
 * animate transitions.
 */
function drawDisc(pen: Pen, mark: NodeMark, color: string, palette: Palette): void {
  const { radius, timerRadius } = mark;
  const hollow = isDrawnAsOutline(mark);
  const leads = mark.role === "leader" && !hollow;
  const opacity = nodeOpacity(mark);
  const track = { stroke: palette.hairline, strokeWidth: 2.5 };
  pen.circle("track", mark, timerRadius, { ...track, opacity: hollow || leads ? HIDDEN : 1 });
  const fillOpacity = hollow ? HIDDEN : leads ? 1 : 0.12;
  pen.circle("disc", mark, radius, { fill: color, fillOpacity, opacity });
  pen.circle("ring", mark, radius, { ...ringStyle(mark, color, palette), opacity });
  const raysOpacity = !leads ? HIDDEN : mark.health === "paused" ? 0.4 : 1;
  const rays = { stroke: color, strokeWidth: 2, round: true, opacity: raysOpacity };
  pen.path("rays", raysPath(radius), rays, { x: mark.x, y: mark.y });
}

function drawVote(pen: Pen, dot: VoteDot, radius: number, color: string, palette: Palette): void {
  const rejected = dot.state === "rejected";
  pen.circle(`vote ${dot.state}`, dot, radius, {
    fill: dot.state === "granted" ? color : "transparent",
    stroke: rejected ? palette.muted : color,
    strokeWidth: Math.min(1.4, radius * 0.7),
    ...(rejected ? { dash: [1.4, 1.6] } : {}),
  });
}

/** Draws the indicator below the id: pause bars, a cross if the node is down, or the votes. */
function drawSlot(pen: Pen, mark: NodeMark, color: string, palette: Palette): void {
  const y = mark.y + mark.radius * 0.5;
  if (mark.health === "paused") {
    const [width, height] = [mark.radius * 0.1, mark.radius * 0.36];
    const fill = mark.role === "leader" ? palette.text : color;
    for (const side of [-1.6, 0.6]) {
      pen.rect("bar", { x: mark.x + side * width, y: y - height / 2 }, width, height, { fill });
    }
  } else if (!hasProcess(mark)) {
    const arm = mark.radius * 0.13;
    const style = { stroke: palette.muted, strokeWidth: 1.6, round: true };
    drawCross(pen, { x: mark.x, y }, arm, style);
  } else {
    // Many votes in a small node need smaller dots.
    const radius = Math.min(
      Math.max(2, mark.radius * 0.066),
      (mark.radius * 0.55) / mark.votes.length,
    );
    for (const dot of mark.votes) drawVote(pen, dot, radius, color, palette);
  }
}

export function drawCross(pen: Pen, at: Point, arm: number, style: Style): void {
  pen.path("cross", `M${-arm},${-arm}L${arm},${arm}M${arm},${-arm}L${-arm},${arm}`, style, {
    x: at.x,
    y: at.y,
  });
}

function nameColor(mark: NodeMark, palette: Palette): string {
  if (isDrawnAsOutline(mark)) return palette.muted;
  return mark.role === "leader" && mark.health !== "paused" ? palette.ground : palette.text;
}

/** Draws the node's id in its circle. A third-party program's longer names are shrunk to fit. */
function drawName(pen: Pen, mark: NodeMark, palette: Palette): void {
  const { x, y, radius, health, name } = mark;
  const slotted = mark.votes.length > 0 || health === "paused" || !hasProcess(mark);
  const fitting = Math.max(NAME_SIZE_MIN, (2.9 * radius) / name.length);
  const size = Math.min(radius * (slotted ? 0.7 : 0.9), fitting);
  const at = { x, y: y + size * 0.36 - (slotted ? radius * 0.28 : 0) };
  const font: Font = { family: "sans", size, weight: 600 };
  pen.text("id", at, name, font, { fill: nameColor(mark, palette) });
}

export function drawNode(pen: Pen, mark: NodeMark, palette: Palette): void {
  const { textAnchor: anchor, term } = mark;
  const color = termColor(palette, term);
  const hollow = isDrawnAsOutline(mark);
  drawDisc(pen, mark, color, palette);
  drawName(pen, mark, palette);
  const font: Font = { family: "sans", size: 12, weight: 500, anchor, rim: palette.ground };
  const wordFont = mark.role === "leader" && !hollow ? { ...font, weight: 600 } : font;
  pen.text("word", mark.wordAt, mark.word, wordFont, {
    fill: hollow ? palette.muted : palette.text,
  });
  const ink = hollow ? palette.muted : termInk(palette, term);
  pen.text("term", mark.termAt, `term ${term}`, { ...font, size: 11 }, { fill: ink });
  drawSlot(pen, mark, color, palette);
}

/**
 * Draws an election timer as an arc.
 * @param still true in reduced-motion mode, in which the arc shrinks in eighths.
 */
export function drawTimer(pen: Pen, timer: TimerMark, palette: Palette, still: boolean): void {
  const left = still ? Math.ceil(timer.remaining * 8) / 8 : timer.remaining;
  pen.arc("timer", timer, timer.radius, left, {
    stroke: termColor(palette, timer.term),
    strokeWidth: 2.5,
    round: true,
    opacity: timer.faint ? 0.4 : 1,
  });
}

const UNCOMMITTED_DASH = [2, 1.5];

export function drawStripCell(
  pen: Pen,
  cell: StripCell,
  palette: Palette,
  timeUs: number,
  still: boolean,
): void {
  const { x, y, width, height } = cell;
  const color = termColor(palette, cell.term);
  const opacity = cell.faint ? 0.4 : 1;
  if (!cell.committed) {
    const style = { stroke: color, dash: UNCOMMITTED_DASH, round: true, opacity };
    pen.rect("entry", { x: x + 0.5, y: y + 0.5 }, width - 1, height - 1, style);
    return;
  }
  pen.rect("entry", cell, width, height, { fill: color, opacity });
  const flash = 1 - (timeUs - cell.committedAtUs) / FLASH_US;
  if (flash <= 0 || flash > 1 || still) return;
  const style = { fill: palette.text, opacity: flash };
  pen.rect("flash", { x: x - 1, y: y - 1 }, width + 2, height + 2, style);
}
