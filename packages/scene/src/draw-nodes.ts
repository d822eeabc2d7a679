/** Draws nodes. A node's circle shows its id, its shape the role, and its color the term. */
import { hasProcess, isCampaigning } from "@raftarium/observer";
import { DOT_PITCH } from "./captions.ts";
import type { Font, Style, Pen } from "./pen.ts";
import { termColor, termInk, type Palette } from "./palette.ts";
import { raysPath } from "./shapes.ts";
import type { CaptionLine, NodeMark, Point, TimerMark } from "./types.ts";

const HIDDEN = 0;
/** The smallest legible font size of a node's name. */
const NAME_SIZE_MIN = 8;
const TERM_SIZE_MIN = 9;
/** Heartbeats normally reset a timer before it has run down to this fraction. */
const OVERDUE_FRACTION = 0.75;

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
  pen.circle("disc", mark, radius, {
    fill: leads ? termInk(palette, mark.term) : color,
    fillOpacity,
    opacity,
  });
  pen.circle("ring", mark, radius, { ...ringStyle(mark, color, palette), opacity });
  const raysOpacity = !leads ? HIDDEN : mark.health === "paused" ? 0.4 : 1;
  const rays = { stroke: color, strokeWidth: 2, round: true, opacity: raysOpacity };
  pen.path("rays", raysPath(radius), rays, { x: mark.x, y: mark.y });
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

/** Draws the node's id and term in its circle. A third-party program's longer names are shrunk. */
function drawName(pen: Pen, mark: NodeMark, palette: Palette): void {
  const { x, y, radius, name, term, hasTerm } = mark;
  const style = { fill: nameColor(mark, palette) };
  const size = Math.min(radius * 0.82, Math.max(NAME_SIZE_MIN, (2.7 * radius) / name.length));
  const baseline = y + size * (hasTerm ? 0.1 : 0.35);
  pen.text("id", { x, y: baseline }, name, { family: "sans", size, weight: 600 }, style);
  if (!hasTerm) return;
  const font: Font = { family: "sans", size: Math.max(TERM_SIZE_MIN, radius * 0.34), weight: 500 };
  const fits = `term ${term}`.length * font.size < radius * 3.2;
  pen.text(
    "term",
    { x, y: y + radius * 0.16 + font.size * 0.95 },
    fits ? `term ${term}` : `t${term}`,
    font,
    style,
  );
}

function drawCaptionLine(pen: Pen, mark: NodeMark, line: CaptionLine, palette: Palette): void {
  const { part, text, size, width, x, y, tally, isWarning = false, isMuted = false } = line;
  const leads = mark.role === "leader" && !isDrawnAsOutline(mark);
  const isStrong = (part === "outcome" && !isMuted) || (part === "word" && (leads || isWarning));
  const fill = isStrong || (part === "value" && !isWarning) ? palette.text : palette.muted;
  const pitch = size * DOT_PITCH;
  let [anchor, left] = [mark.textAnchor, x - width / 2];
  if (tally !== undefined) {
    for (let at = 0; at < tally.of; at += 1) {
      const style = { stroke: fill, fill: at < tally.has ? fill : palette.ground };
      pen.circle(
        "tally",
        { x: left + (at + 0.5) * pitch, y: y - size * 0.35 },
        pitch * 0.37,
        style,
      );
    }
    [anchor, left] = ["start", left + (tally.of + 0.5) * pitch];
  }
  const family = part === "value" ? "mono" : "sans";
  const font: Font = { family, size, weight: isStrong ? 600 : 450, anchor, rim: palette.ground };
  pen.text(part, { x: { start: left, middle: x, end: x + width / 2 }[anchor], y }, text, font, {
    fill,
  });
}

export function drawNode(pen: Pen, mark: NodeMark, palette: Palette): void {
  drawDisc(pen, mark, termColor(palette, mark.term), palette);
  drawName(pen, mark, palette);
  const status: CaptionLine = { ...mark.wordAt, part: "word", text: mark.word, size: 12, width: 0 };
  for (const line of mark.caption ?? [status]) drawCaptionLine(pen, mark, line, palette);
}

/**
 * Draws an election timer as an arc. The arc thickens when heartbeats stop, so that the race to the
 * next election stands out.
 * @param still true in reduced-motion mode, in which the arc shrinks in eighths.
 */
export function drawTimer(pen: Pen, timer: TimerMark, palette: Palette, still: boolean): void {
  const left = still ? Math.ceil(timer.remaining * 8) / 8 : timer.remaining;
  pen.arc("timer", timer, timer.radius, left, {
    stroke: termColor(palette, timer.term),
    strokeWidth: 2.5 + 7 * Math.max(0, OVERDUE_FRACTION - left),
    round: true,
    opacity: timer.faint ? 0.4 : 1,
  });
}
