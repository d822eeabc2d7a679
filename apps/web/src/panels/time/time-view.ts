/**
 * Draws the time diagram on its canvas each frame, and positions the DOM overlays. This module does
 * not depend on React.
 */
import type { Palette, Pen, Size } from "@raftarium/scene";
import {
  diagramOf,
  drawHighlightedArrow,
  drawDiagram,
  drawLetteredArrow,
  timeToX,
  type Diagram,
  type MessageFamily,
  type TimeWindow,
} from "@raftarium/scene/time";
import { canvasContextOf, createCanvasPen } from "../../stage/canvas-pen.ts";
import { renderedScaleOf } from "../../stage/measure.ts";
import type { TimelineFrame, Timeline } from "../../state/timeline.ts";
import type { AppServices } from "../../state/hooks.ts";
import { positionByTime, writeAxis } from "./axis.ts";
import { createDiagramCache, type VisibleData } from "./diagram-cache.ts";
import type { MessageAnnotations } from "./annotations.ts";
import { createSearchRunner, type MessageMatcher } from "./search.ts";
import { createViewport, type Viewport } from "./viewport.ts";

/** The user's filter and highlight settings for the time diagram. */
export interface DiagramOptions {
  readonly families: ReadonlySet<MessageFamily>;
  /** The node whose messages are shown, or null for all nodes. */
  readonly nodeId: number | null;
  readonly isFound: MessageMatcher | null;
  /** The key of the highlighted message, or null if there is none. */
  readonly chosenKey: string | null;
  /** The annotations of the displayed explanation, or null if there is none. */
  readonly annotations: MessageAnnotations | null;
}

/** The visible time range and its width in pixels. */
export interface VisibleTimeExtent {
  readonly window: TimeWindow;
  readonly width: number;
}

export type TimeView = ReturnType<typeof createTimeView>;

/** The initial time span covers about this many consecutive messages. */
const INITIAL_FLIGHTS = 30;
const SPAN_US_MIN = 2_000_000;
const SPAN_US_MAX = 15_000_000;
/**
 * During playback, the viewport starts to scroll once the displayed time passes this fraction of
 * its width.
 */
const FOLLOW_EDGE = 0.94;

function spanOf(flightUs: number): number {
  return Math.max(SPAN_US_MIN, Math.min(SPAN_US_MAX, flightUs * INITIAL_FLIGHTS));
}

/** Returns a function that keeps the displayed moment in the viewport during seeks and playback. */
function createFollower(timeline: Timeline, viewport: Viewport) {
  let wasLive = true;
  let lastShownUs = -1;
  return (shownUs: number, width: number): TimeWindow => {
    const { live, playing, nowUs } = timeline.getState();
    if (live && !wasLive) viewport.follow();
    const isMoved = lastShownUs !== -1 && shownUs !== lastShownUs;
    if (!live && !playing && isMoved) viewport.reveal(shownUs);
    [wasLive, lastShownUs] = [live, shownUs];
    const window = viewport.window(shownUs, live, nowUs);
    if (!playing || timeToX(window, width, shownUs) <= width * FOLLOW_EDGE) return window;
    viewport.follow();
    return viewport.window(shownUs, live, nowUs);
  };
}

/** Returns the sorted ids of all nodes that exist now or appear in the visible range. */
function nodeIdsOf({ segments }: VisibleData, { view }: TimelineFrame): readonly number[] {
  const ids = new Set(view.nodes.map(({ nodeId }) => nodeId));
  for (const { spans } of segments) for (const nodeId of spans.keys()) ids.add(nodeId);
  return [...ids].toSorted((a, b) => a - b);
}

/** Draws the chosen message, and the messages that an explanation refers to. */
function drawMarkedArrows(
  pen: Pen,
  diagram: Diagram,
  options: DiagramOptions,
  palette: Palette,
): void {
  const chosen = diagram.arrows.find(({ flight }) => flight.key === options.chosenKey);
  if (chosen !== undefined) drawHighlightedArrow(pen, chosen, palette);
  for (const arrow of options.annotations?.letters.size ? diagram.arrows : []) {
    const letter = options.annotations?.letters.get(arrow.flight.key);
    const label = options.annotations?.labels.get(arrow.flight.key) ?? "";
    if (letter !== undefined) drawLetteredArrow(pen, arrow, `${letter} ${label}`.trim(), palette);
  }
}

/**
 * The children of the diagram element, in DOM order. Each child of `chapters` gives its time in
 * `data-us`.
 */
type Parts = [
  chapters: HTMLElement,
  canvas: HTMLCanvasElement,
  axis: HTMLElement,
  playhead: HTMLElement,
];

/**
 * Creates the time diagram's renderer.
 * @param field the element that receives gestures and whose children are the `Parts`.
 * @param spanUs the initial time span, or null to derive it from the message latency.
 * @param invalidate requests a frame.
 */
export function createTimeView(
  field: HTMLElement,
  services: AppServices,
  spanUs: number | null,
  invalidate: () => void,
) {
  const [chapters, canvas, axis, playhead] = [...field.children] as Parts;
  const context = canvasContextOf(canvas);
  const pen = createCanvasPen(context);
  const cache = createDiagramCache();
  const { timeline } = services;
  const viewport = createViewport(field, spanUs ?? spanOf(timeline.recording().flightUs()));
  const follow = createFollower(timeline, viewport);
  const searchRunner = createSearchRunner(timeline);
  let size: Size = { width: 0, height: 0 };
  let window: TimeWindow = { fromUs: 0, toUs: 1 };
  let diagram: Diagram | null = null;
  let isLoading = true;
  let lastInputs: readonly unknown[] = [];

  function fit(): void {
    size = { width: canvas.clientWidth, height: canvas.clientHeight };
    const pixelRatio = devicePixelRatio * renderedScaleOf(canvas);
    canvas.width = Math.round(size.width * pixelRatio);
    canvas.height = Math.round(size.height * pixelRatio);
    pen.fit(pixelRatio, 0);
    if (size.width > 0) viewport.setWidth(size.width);
    lastInputs = [];
    // Resizing clears the canvas, and the animation loop may be idle by now.
    invalidate();
  }
  const observer = new ResizeObserver(fit);
  observer.observe(canvas);

  function paint(
    input: Parameters<typeof diagramOf>[0],
    options: DiagramOptions,
    palette: Palette,
  ): void {
    diagram = diagramOf(input);
    context.clearRect(0, 0, size.width, size.height);
    drawDiagram(pen, diagram, palette);
    drawMarkedArrows(pen, diagram, options, palette);
  }

  return {
    viewport,
    canvas,
    searchRunner,
    /** Returns the most recently drawn diagram, or null before the first frame. */
    diagram: () => diagram,
    extent: (): VisibleTimeExtent | null =>
      diagram === null ? null : { window, width: size.width },
    /** Returns the time at a horizontal pixel position. */
    momentAt: (x: number) => window.fromUs + (x / size.width) * (window.toUs - window.fromUs),
    /**
     * Draws one frame and returns true if the next frame will differ. Nothing moves while the
     * cluster is frozen.
     */
    draw(frame: TimelineFrame, options: DiagramOptions, palette: Palette): boolean {
      if (size.width === 0 || size.height === 0) return false;
      const recording = timeline.recording();
      const isSearching = searchRunner.advance();
      viewport.setStart(recording.startUs());
      window = follow(frame.timeUs, size.width);
      const { fromUs, toUs } = window;
      const { live, nowUs } = timeline.getState();
      const visible = cache.between(recording, fromUs, toUs);
      if (visible.isLoading !== isLoading) field.ariaBusy = String(visible.isLoading);
      ({ isLoading } = visible);
      const xAt = (us: number): number => timeToX(window, size.width, us);
      positionByTime(chapters, xAt);
      playhead.style.transform = `translateX(${xAt(frame.timeUs)}px)`;
      // Clamp the time to the end of the viewport, so that the diagram is not redrawn as time
      // advances off screen.
      const untilUs = Math.min(live ? frame.timeUs : nowUs, toUs);
      const fonts = document.fonts.status;
      const inputs = [fromUs, toUs, untilUs, visible.version, options, palette, fonts];
      const isWaiting = isLoading || isSearching;
      if (inputs.every((value, at) => value === lastInputs[at])) return isWaiting;
      lastInputs = inputs;
      writeAxis(axis, window, size.width, services);
      const nodeIds = nodeIdsOf(visible, frame);
      const { segments } = visible;
      const { bands } = recording.tape();
      const hasClients = options.annotations?.hasClients !== false;
      const input = { segments, bands, window, nowUs: untilUs, size, nodeIds };
      paint(
        { ...input, ...options, hasClients, pinned: options.annotations?.letters },
        options,
        palette,
      );
      return isWaiting || !live || !frame.view.frozen;
    },
    stop(): void {
      observer.disconnect();
      viewport.stop();
    },
  };
}
