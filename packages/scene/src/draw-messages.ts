/**
 * Draws each message at its current position or, in reduced-motion mode, as a highlighted link
 * labeled with the message's age.
 */
import type { MessageFlight } from "@raftarium/observer";
import { drawCross } from "./draw-nodes.ts";
import { translate, vectorBetween, interpolate } from "./geometry.ts";
import { angleAt, laneOf } from "./lanes.ts";
import { formatLatency } from "./motion.ts";
import type { Font, Pen, Placement } from "./pen.ts";
import { termColor, type Palette } from "./palette.ts";
import type { Scene } from "./scene.ts";
import type { Layout, MessageMark, MessageShape, PulseMark } from "./types.ts";

const SIGN: Font = { family: "sans", size: 13, weight: 600 };
const SMALL: Font = { family: "mono", size: 10, weight: 500 };
const OUTLINE_DASH = [2.5, 2];
const SCALE_MIN = 0.72;
/**
 * A message's age is rounded down to a multiple of this, so that the label changes slowly enough to
 * read.
 */
const AGE_STEP_US = 50_000;

export function drawMessageShape(
  pen: Pen,
  shape: MessageShape,
  color: string,
  ground: string,
  placement: Placement,
  opacity = 1,
): void {
  const { outline, inner, filled, dashed } = shape;
  if (!filled || dashed) {
    // Fill with the background color first, to hide whatever is drawn underneath.
    pen.path("message", outline, { fill: ground, opacity }, placement);
    pen.path(
      "message",
      outline,
      {
        stroke: color,
        strokeWidth: 1.7,
        round: true,
        opacity,
        ...(filled ? { fill: color, fillOpacity: 0.35 } : {}),
        ...(dashed ? { dash: OUTLINE_DASH } : {}),
      },
      placement,
    );
  } else pen.path("message", outline, { fill: color, opacity }, placement);
  if (inner === "") return;
  pen.path("inner", inner, { stroke: ground, strokeWidth: 1.6, round: true, opacity }, placement);
}

/** Keeps a diamond upright, because it would look like a square on a diagonal link. */
function shapeAngleOf({ flight: { message }, angle }: MessageMark): number {
  return message.kind === "vote" || message.kind === "pre-vote" ? 0 : angle;
}

export function drawMessage(pen: Pen, mark: MessageMark, layout: Layout, palette: Palette): void {
  const { x, y, angle, opacity } = mark;
  const color = termColor(palette, mark.term);
  const tail = { stroke: color, strokeWidth: 1.5, round: true, opacity: opacity * 0.45 };
  pen.line("tail", mark.tail, mark, tail);
  const scale = Math.max(layout.scale, SCALE_MIN);
  drawMessageShape(
    pen,
    mark.shape,
    color,
    palette.ground,
    { x, y, angle: shapeAngleOf(mark), scale },
    opacity,
  );
  if (mark.sign !== "") {
    // Put the message's sign to the left of the direction of travel, away from the messages that
    // travel the other way.
    const at = {
      x: x + Math.sin(angle) * (9 + 4 * mark.sign.length),
      y: y - Math.cos(angle) * 13 + 4.5,
    };
    pen.text("sign", at, mark.sign, SIGN, { fill: color, opacity });
  }
  if (!mark.crossed) return;
  drawCross(pen, mark, 5, { stroke: palette.text, strokeWidth: 1.6, round: true, opacity });
}

/**
 * Draws a message in reduced-motion mode: its link is highlighted, with the message's shape and age
 * at the midpoint.
 * @param timeUs null omits the age.
 */
export function drawReducedMotionMessage(
  pen: Pen,
  mark: MessageMark,
  layout: Layout,
  palette: Palette,
  timeUs: number | null,
): void {
  const from = layout.positions.get(mark.flight.source);
  const to = layout.positions.get(mark.flight.target);
  if (from === undefined || to === undefined) return;
  const { length, aside } = vectorBetween(from, to);
  const rim = layout.timerRadius + 8;
  const at = (fraction: number) => translate(interpolate(from, to, fraction), aside, 7);
  const color = termColor(palette, mark.term);
  const lit = { stroke: color, strokeWidth: 1.3, opacity: 0.5 };
  pen.line("tail", at(rim / length), at(1 - rim / length), lit);
  const middle = at(0.5);
  const angle = shapeAngleOf(mark);
  const scale = Math.max(layout.scale, SCALE_MIN);
  drawMessageShape(pen, mark.shape, color, palette.ground, { ...middle, angle, scale });
  if (timeUs === null) return;
  // The label is empty for a message that is younger than AGE_STEP_US.
  const ageText = formatLatency(
    Math.floor((timeUs - mark.flight.sentAtUs) / AGE_STEP_US) * AGE_STEP_US,
  );
  const label = { x: middle.x + aside.x * 22, y: middle.y + aside.y * 16 + 3 };
  if (ageText !== "") pen.text("age", label, ageText, SMALL, { fill: palette.muted });
}

/**
 * Highlights the link of the message that the user points at, and the message itself if it is
 * visible.
 */
export function drawHighlightedMessage(
  pen: Pen,
  { source, target, key }: MessageFlight,
  { stage, motion }: Pick<Scene, "stage" | "motion">,
  palette: Palette,
): void {
  const lane = laneOf(stage.layout, source, target);
  if (lane === null) return;
  const style = { stroke: palette.text, strokeWidth: 1.6, round: true };
  pen.line("marked", lane.from, lane.to, { ...style, opacity: 0.8 });
  const angle = angleAt(lane, 1);
  pen.path("marked", "M-7,-4L0,0L-7,4", style, { ...lane.to, angle });
  const mark = motion.messages.find((other) => other.key === key);
  if (mark !== undefined) pen.circle("marked", mark, 13, style);
}

export function drawPulse(pen: Pen, pulse: PulseMark, palette: Palette): void {
  pen.line("pulse", pulse.from, pulse.to, {
    stroke: termColor(palette, pulse.term),
    strokeWidth: 1.2 + Math.min(2.4, pulse.count * 0.08),
    round: true,
    opacity: pulse.opacity * 0.9,
  });
  const { label } = pulse;
  if (label.text === "") return;
  const style = { fill: palette.muted, opacity: Math.min(1, pulse.opacity * 1.6) };
  pen.text("latency", label, label.text, SMALL, style);
}
