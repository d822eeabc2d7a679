/**
 * Draws the time diagram on its canvas each frame, and positions the DOM overlays. This module does
 * not depend on React.
 */
import type { Palette, Size } from "@raftarium/scene";
import {
  diagramOf,
  drawChosen,
  drawDiagram,
  drawLettered,
  xOf,
  type Diagram,
  type Family,
  type TimeWindow,
} from "@raftarium/scene/time";
import { contextOf, createCanvasPen } from "../../stage/canvas-pen.ts";
import { scaleOf } from "../../stage/local.ts";
import type { Frame, Timeline } from "../../state/timeline.ts";
import { placeMoments, writeAxis } from "./axis.ts";
import { createKnownStretches, type InSight } from "./known-stretches.ts";
import type { Marked } from "./marked.ts";
import { createSearching, type Finder } from "./search.ts";
import { createSight, type Sight } from "./sight.ts";

/** The user's filter and highlight settings for the diagram. */
export interface Choice {
  readonly families: ReadonlySet<Family>;
  /** The node whose messages are shown, or null for all nodes. */
  readonly nodeId: number | null;
  readonly isFound: Finder | null;
  /** The key of the highlighted message, or null if there is none. */
  readonly chosenKey: string | null;
  /** The annotations of the displayed explanation, or null if there is none. */
  readonly marked: Marked | null;
}

/** The visible time range and its width in pixels. */
export interface Look {
  readonly window: TimeWindow;
  readonly width: number;
}

export type TimeView = ReturnType<typeof createTimeView>;

/** The initial time span covers about this many consecutive messages. */
const FLIGHTS_IN_SIGHT = 30;
const SPAN_US_MIN = 2_000_000;
const SPAN_US_MAX = 15_000_000;
/**
 * During playback, the viewport starts following once the playhead passes this fraction of the
 * width.
 */
const EDGE = 0.94;

function spanOf(flightUs: number): number {
  return Math.max(SPAN_US_MIN, Math.min(SPAN_US_MAX, flightUs * FLIGHTS_IN_SIGHT));
}

/** Returns a function that keeps the displayed moment in the viewport during seeks and playback. */
function createKeeper(timeline: Timeline, sight: Sight) {
  let wasLive = true;
  let keptUs = -1;
  return (shownUs: number, width: number): TimeWindow => {
    const { live, playing, nowUs } = timeline.getState();
    if (live && !wasLive) sight.follow();
    const isMoved = keptUs !== -1 && shownUs !== keptUs;
    if (!live && !playing && isMoved) sight.reveal(shownUs);
    [wasLive, keptUs] = [live, shownUs];
    const window = sight.window(shownUs, live, nowUs);
    if (!playing || xOf(window, width, shownUs) <= width * EDGE) return window;
    sight.follow();
    return sight.window(shownUs, live, nowUs);
  };
}

/** Returns the sorted ids of all nodes that exist now or appear in the visible range. */
function nodeIdsOf({ stretches }: InSight, { view }: Frame): readonly number[] {
  const ids = new Set(view.nodes.map(({ nodeId }) => nodeId));
  for (const { spans } of stretches) for (const nodeId of spans.keys()) ids.add(nodeId);
  return [...ids].toSorted((a, b) => a - b);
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
 * Creates the diagram's renderer.
 * @param field the element that receives gestures and whose children are the `Parts`.
 * @param spanUs the initial time span, or null to derive it from the message latency.
 */
export function createTimeView(field: HTMLElement, timeline: Timeline, spanUs: number | null) {
  const [chapters, canvas, axis, playhead] = [...field.children] as Parts;
  const context = contextOf(canvas);
  const pen = createCanvasPen(context);
  const known = createKnownStretches();
  const sight = createSight(field, spanUs ?? spanOf(timeline.recording().flightUs()));
  const keep = createKeeper(timeline, sight);
  const searching = createSearching(timeline);
  let size: Size = { width: 0, height: 0 };
  let window: TimeWindow = { fromUs: 0, toUs: 1 };
  let diagram: Diagram | null = null;
  let isComing = true;
  let drawn: readonly unknown[] = [];

  function fit(): void {
    size = { width: canvas.clientWidth, height: canvas.clientHeight };
    const pixelRatio = devicePixelRatio * scaleOf(canvas);
    canvas.width = Math.round(size.width * pixelRatio);
    canvas.height = Math.round(size.height * pixelRatio);
    pen.fit(pixelRatio, 0);
    if (size.width > 0) sight.setWidth(size.width);
    drawn = [];
  }
  const observer = new ResizeObserver(fit);
  observer.observe(canvas);

  function paint(input: Parameters<typeof diagramOf>[0], choice: Choice, palette: Palette): void {
    diagram = diagramOf(input);
    context.clearRect(0, 0, size.width, size.height);
    drawDiagram(pen, diagram, palette);
    const chosen = diagram.arrows.find(({ flight }) => flight.key === choice.chosenKey);
    if (chosen !== undefined) drawChosen(pen, chosen, palette);
    for (const arrow of choice.marked?.letters.size ? diagram.arrows : []) {
      const letter = choice.marked?.letters.get(arrow.flight.key);
      if (letter !== undefined) drawLettered(pen, arrow, letter, palette);
    }
  }

  return {
    sight,
    canvas,
    searching,
    /** Returns the diagram drawn last, or null before the first frame. */
    diagram: () => diagram,
    look: (): Look | null => (diagram === null ? null : { window, width: size.width }),
    /** Returns the time at a horizontal pixel position. */
    momentAt: (x: number) => window.fromUs + (x / size.width) * (window.toUs - window.fromUs),
    /**
     * Draws one frame and returns true if the next will differ. Nothing moves while the cluster is
     * frozen.
     */
    draw(frame: Frame, choice: Choice, palette: Palette): boolean {
      if (size.width === 0 || size.height === 0) return false;
      const recording = timeline.recording();
      const isSearching = searching.goOn();
      sight.setStart(recording.startUs());
      window = keep(frame.timeUs, size.width);
      const { fromUs, toUs } = window;
      const { live, nowUs } = timeline.getState();
      const inSight = known.between(recording, fromUs, toUs);
      if (inSight.isComing !== isComing) field.ariaBusy = String(inSight.isComing);
      ({ isComing } = inSight);
      const place = (us: number): number => xOf(window, size.width, us);
      placeMoments(chapters, place);
      playhead.style.transform = `translateX(${place(frame.timeUs)}px)`;
      // Clamp to the viewport, so that time passing beyond it causes no redraw.
      const untilUs = Math.min(live ? frame.timeUs : nowUs, toUs);
      const fonts = document.fonts.status;
      const now = [fromUs, toUs, untilUs, inSight.version, choice, palette, fonts];
      const isWaiting = isComing || isSearching;
      if (now.every((value, at) => value === drawn[at])) return isWaiting;
      drawn = now;
      writeAxis(axis, window, size.width, recording.startUs());
      const nodeIds = nodeIdsOf(inSight, frame);
      const { stretches } = inSight;
      const { bands } = recording.tape();
      const hasClients = choice.marked?.hasClients !== false;
      paint(
        { stretches, bands, window, nowUs: untilUs, size, nodeIds, ...choice, hasClients },
        choice,
        palette,
      );
      return isWaiting || !live || !frame.view.frozen;
    },
    stop(): void {
      observer.disconnect();
      sight.stop();
    },
  };
}
