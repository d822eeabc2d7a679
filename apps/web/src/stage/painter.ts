/**
 * Paints the animated parts of the scene (messages, timers, pulses) on a canvas, once per frame.
 */
import type { StageSymbol } from "@raftarium/lessons";
import type { MessageFlight } from "@raftarium/observer";
import {
  drawHighlightedMessage,
  drawMotion,
  lineBox,
  motionOf,
  type CaptionLine,
  type Layout,
  type MessageMark,
  type Motion,
  type Palette,
  type Size,
} from "@raftarium/scene";
import {
  clientMotionOf,
  drawClientMotion,
  isSameMotion,
  type ClientMotion,
} from "@raftarium/scene/clients";
import { least } from "d3";
import { withoutSymbols } from "../state/direction.ts";
import { withoutCanceled } from "../state/page-requests.ts";
import type { TimelineFrame } from "../state/timeline.ts";
import { canvasContextOf, createCanvasPen, resizeCanvas, type CanvasPen } from "./canvas-pen.ts";
import type { StageComputer } from "./use-stage.ts";

export type StagePainter = ReturnType<typeof createStagePainter>;

/**
 * Canvas margin around the ring of nodes, in pixels. It leaves room for the bend of a delayed
 * link, and for the trail behind a moving message.
 */
const RING_MARGIN = 90;
/**
 * If more messages than this are in flight, the links that carry them light up, and individual
 * messages are not drawn.
 */
export const DRAWN_MESSAGES_MAX = 240;
const HIT_RADIUS = 15;
const NO_CLIENTS: ClientMotion = { requests: [], watchEvents: [] };

/**
 * Returns true if any animated message, timer or pulse has moved or faded since the previous frame.
 */
function hasMoved(before: Motion, { messages, timers, pulses }: Motion): boolean {
  if (pulses.length > 0 || before.pulses.length > 0) return true;
  if (messages.length !== before.messages.length || timers.length !== before.timers.length) {
    return true;
  }
  return (
    timers.some(({ remaining }, at) => remaining !== before.timers[at]?.remaining) ||
    messages.some(({ x, y, opacity }, at) => {
      const other = before.messages[at];
      return x !== other?.x || y !== other.y || opacity !== other.opacity;
    })
  );
}

/**
 * Sizes the canvas to the full height of the cluster drawing, but only as wide as the ring of
 * nodes, its margin and the clients. A smaller canvas is faster, because a frame's cost is
 * proportional to the pixel count.
 */
function fitCanvas(canvas: HTMLCanvasElement, pen: CanvasPen, layout: Layout, ratio: number): void {
  const half = layout.ringX + layout.timerRadius + RING_MARGIN;
  const { hasColumn, clients, center, size } = layout;
  const beside = Math.min(clients.x - 10, center.x - half);
  const left = Math.max(0, Math.floor(beside));
  // Without a column for the clients, requests come from an edge or a corner.
  const right = hasColumn ? Math.ceil(center.x + half) : Infinity;
  const width = Math.min(size.width, right) - left;
  resizeCanvas(canvas, width, size.height, ratio);
  canvas.style.left = `${left}px`;
  // print.css uses these percentages, because the cluster drawing has a different size when
  // printed.
  canvas.style.setProperty("--left", `${(100 * left) / size.width}%`);
  canvas.style.setProperty("--width", `${(100 * width) / size.width}%`);
  pen.fit(ratio, left);
}

export function createStagePainter(canvas: HTMLCanvasElement, stageFor: StageComputer) {
  const context = canvasContextOf(canvas);
  const pen = createCanvasPen(context);
  let size: Size = { width: 0, height: 0 };
  let ratio = 1;
  let fitted: Layout | null = null;
  let motion: Motion | null = null;
  let clientMotion: ClientMotion = NO_CLIENTS;
  let painted = false;
  let lastInputs: readonly unknown[] = [];
  let redraw: (() => void) | undefined;

  return {
    /** Repaints at once, because the nodes beneath the canvas move before the next frame. */
    resize(next: Size, pixelRatio: number): void {
      size = next;
      ratio = pixelRatio;
      fitted = null;
      redraw?.();
    },
    /**
     * Draws one frame.
     * @param reducedMotion true if the user prefers reduced motion.
     * @param marked the message highlighted in the cluster drawing or in the time diagram.
     * @param hidden the symbols that a directed view omits.
     * @param captions the lines of text beneath the canvas, which nothing may cover.
     * @returns true if anything moved.
     */
    draw(
      frame: TimelineFrame,
      palette: Palette,
      reducedMotion: boolean,
      marked: MessageFlight | null,
      hidden: readonly StageSymbol[] | undefined,
      captions: readonly CaptionLine[],
    ): boolean {
      const { view, timeUs, flightUs, playbackRate } = frame;
      redraw = () => this.draw(frame, palette, reducedMotion, marked, hidden, captions);
      if (size.width === 0 || size.height === 0) return false;
      // Skip the frame if no input has changed, as when playback is paused.
      const appearance = [size, ratio, palette, reducedMotion, document.fonts.status];
      const inputs = [view, timeUs, marked, hidden, captions, ...appearance];
      if (inputs.every((value, at) => value === lastInputs[at])) return false;
      lastInputs = inputs;
      const stage = stageFor(view, size);
      if (stage.layout !== fitted) fitCanvas(canvas, pen, stage.layout, ratio);
      fitted = stage.layout;
      const before = motion;
      motion = motionOf(withoutSymbols(view, hidden), timeUs, stage, {
        expectedFlightUs: flightUs,
        marksMax: DRAWN_MESSAGES_MAX,
        playbackRate,
      });
      const clientsBefore = clientMotion;
      clientMotion = withoutCanceled(clientMotionOf(view, timeUs, stage), view);
      const { requests, watchEvents } = clientMotion;
      const moves =
        before === null || hasMoved(before, motion) || !isSameMotion(clientsBefore, clientMotion);
      const { messages, timers } = motion;
      const count =
        messages.length +
        timers.length +
        requests.length +
        watchEvents.length +
        motion.pulses.length;
      const empty = count === 0 && marked === null;
      if (empty && !painted) return moves;
      painted = !empty;
      context.clearRect(0, 0, size.width, size.height);
      drawClientMotion(pen, clientMotion, palette);
      drawMotion(pen, { timeUs, stage, motion }, palette, reducedMotion);
      for (const { x, y, halfWidth, halfHeight } of captions.map(lineBox))
        context.clearRect(x - halfWidth, y - halfHeight - 1, 2 * halfWidth, 2 * halfHeight + 2);
      if (marked !== null) drawHighlightedMessage(pen, marked, { stage, motion }, palette);
      return moves;
    },
    /** Returns the message drawn nearest to a point, or null if none is within the hit radius. */
    messageAt(x: number, y: number): MessageFlight | null {
      const distanceTo = (mark: MessageMark) => Math.hypot(mark.x - x, mark.y - y);
      const nearest = least(motion?.messages ?? [], distanceTo);
      return nearest !== undefined && distanceTo(nearest) < HIT_RADIUS ? nearest.flight : null;
    },
  };
}
