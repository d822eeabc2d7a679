/** Draws nodes. A node's shape and caption show its role, and the number inside it is its term. */
import { hasProcess, isCampaigning } from "@raftarium/observer";
import type { Font, Style, Pen } from "./pen.ts";
import { termColour, type Palette } from "./palette.ts";
import { raysPath } from "./shapes.ts";
import type { NodeMark, Point, StripCell, TimerMark, VoteDot } from "./types.ts";

const HIDDEN = 0;
/**
 * The smallest legible font size of the "term" label, and the smallest node radius at which the
 * label fits.
 */
const WORD_SIZE_MIN = 9;
const WORD_RADIUS_MIN = 26;
/** The duration of the flash when an entry is committed. */
const FLASH_US = 450_000;

/**
 * Returns true if the node is drawn as a dotted outline, because it has no process or is excluded.
 */
export function isHollow(mark: NodeMark): boolean {
  return mark.excluded || !hasProcess(mark);
}

function ringStyle(mark: NodeMark, colour: string, palette: Palette): Style {
  const campaigning = isCampaigning(mark);
  const strokeWidth = campaigning ? 2 : 1.6;
  if (isHollow(mark)) {
    return { stroke: palette.muted, strokeWidth, dash: [0.5, 5.5], round: true };
  }
  const dash = campaigning ? { dash: mark.role === "candidate" ? [8, 5] : [3, 5] } : {};
  return { stroke: colour, strokeWidth, ...dash };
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
function drawDisc(pen: Pen, mark: NodeMark, colour: string, palette: Palette): void {
  const { radius, timerRadius } = mark;
  const hollow = isHollow(mark);
  const leads = mark.role === "leader" && !hollow;
  const opacity = nodeOpacity(mark);
  const track = { stroke: palette.hairline, strokeWidth: 2.5 };
  pen.circle("track", mark, timerRadius, { ...track, opacity: hollow || leads ? HIDDEN : 1 });
  const fillOpacity = hollow ? HIDDEN : leads ? 1 : 0.12;
  pen.circle("disc", mark, radius, { fill: colour, fillOpacity, opacity });
  pen.circle("ring", mark, radius, { ...ringStyle(mark, colour, palette), opacity });
  const raysOpacity = !leads ? HIDDEN : mark.health === "paused" ? 0.4 : 1;
  const rays = { stroke: colour, strokeWidth: 2, round: true, opacity: raysOpacity };
  pen.path("rays", raysPath(radius), rays, { x: mark.x, y: mark.y });
}

function drawVote(pen: Pen, dot: VoteDot, radius: number, colour: string, palette: Palette): void {
  const rejected = dot.state === "rejected";
  pen.circle(`vote ${dot.state}`, dot, radius, {
    fill: dot.state === "granted" ? colour : "transparent",
    stroke: rejected ? palette.muted : colour,
    strokeWidth: 1.4,
    ...(rejected ? { dash: [1.4, 1.6] } : {}),
  });
}

/** Draws the indicator below the term: pause bars, a cross if the node is down, or the votes. */
function drawSlot(pen: Pen, mark: NodeMark, colour: string, palette: Palette): void {
  const y = mark.y + mark.radius * 0.5;
  if (mark.health === "paused") {
    const [width, height] = [mark.radius * 0.1, mark.radius * 0.36];
    const fill = mark.role === "leader" ? palette.text : colour;
    for (const side of [-1.6, 0.6]) {
      pen.rect("bar", { x: mark.x + side * width, y: y - height / 2 }, width, height, { fill });
    }
  } else if (!hasProcess(mark)) {
    const arm = mark.radius * 0.13;
    const style = { stroke: palette.muted, strokeWidth: 1.6, round: true };
    drawCross(pen, { x: mark.x, y }, arm, style);
  } else {
    const radius = Math.max(2, mark.radius * 0.066);
    for (const dot of mark.votes) drawVote(pen, dot, radius, colour, palette);
  }
}

export function drawCross(pen: Pen, at: Point, arm: number, style: Style): void {
  pen.path("cross", `M${-arm},${-arm}L${arm},${arm}M${arm},${-arm}L${-arm},${arm}`, style, {
    x: at.x,
    y: at.y,
  });
}

function termInk(mark: NodeMark, colour: string, palette: Palette): string {
  if (mark.role === "leader" && mark.health === "paused") return palette.text;
  if (isHollow(mark)) return palette.muted;
  return mark.role === "leader" ? palette.ground : colour;
}

/**
 * Draws the term number with the label "term", without which it could be mistaken for the node id.
 */
function drawTerm(pen: Pen, mark: NodeMark, style: Style): void {
  const { x, y, radius, health, term } = mark;
  const slotted = mark.votes.length > 0 || health === "paused" || !hasProcess(mark);
  const [wordAt, numberAt, size] = slotted ? [-0.54, 0.02, 0.55] : [-0.24, 0.4, 0.72];
  const word: Font = { family: "sans", size: Math.max(WORD_SIZE_MIN, radius * 0.23), weight: 500 };
  const labelFits = radius >= WORD_RADIUS_MIN && term > 0;
  pen.text("term-word", { x, y: y + radius * wordAt }, "term", word, {
    ...style,
    ...(!labelFits && { opacity: HIDDEN }),
  });
  const number: Font = { family: "serif", size: radius * size, weight: 600 };
  const numberY = y + radius * (labelFits ? numberAt : numberAt - 0.13);
  pen.text("term", { x, y: numberY }, term === 0 ? "·" : String(term), number, style);
}

export function drawNode(pen: Pen, mark: NodeMark, palette: Palette): void {
  const { textAnchor: anchor } = mark;
  const colour = termColour(palette, mark.term);
  const hollow = isHollow(mark);
  drawDisc(pen, mark, colour, palette);
  drawTerm(pen, mark, { fill: termInk(mark, colour, palette), opacity: hollow ? 0.75 : 1 });
  drawSlot(pen, mark, colour, palette);
  const rim = palette.ground;
  const nameFont: Font = { family: "sans", size: 14, weight: 600, anchor, rim };
  const wordFont: Font = { family: "sans", size: 12, weight: 400, anchor, rim };
  const ink = hollow ? palette.muted : palette.text;
  pen.text("name", mark.nameAt, mark.name, nameFont, { fill: ink });
  pen.text("word", mark.wordAt, mark.word, wordFont, { fill: palette.muted });
}

/**
 * Draws an election timer as an arc.
 * @param still true in reduced-motion mode, in which the arc shrinks in eighths.
 */
export function drawTimer(pen: Pen, timer: TimerMark, palette: Palette, still: boolean): void {
  const left = still ? Math.ceil(timer.remaining * 8) / 8 : timer.remaining;
  pen.arc("timer", timer, timer.radius, left, {
    stroke: termColour(palette, timer.term),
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
  const colour = termColour(palette, cell.term);
  const opacity = cell.faint ? 0.4 : 1;
  if (!cell.committed) {
    const style = { stroke: colour, dash: UNCOMMITTED_DASH, round: true, opacity };
    pen.rect("entry", { x: x + 0.5, y: y + 0.5 }, width - 1, height - 1, style);
    return;
  }
  pen.rect("entry", cell, width, height, { fill: colour, opacity });
  const flash = 1 - (timeUs - cell.committedAtUs) / FLASH_US;
  if (flash <= 0 || flash > 1 || still) return;
  const style = { fill: palette.text, opacity: flash };
  pen.rect("flash", { x: x - 1, y: y - 1 }, width + 2, height + 2, style);
}
