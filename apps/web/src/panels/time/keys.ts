/**
 * Keyboard navigation in the time diagram: between events, between messages, panning and zooming.
 */
import type { MessageFlight } from "@raftarium/observer";
import type { FeedLine } from "@raftarium/narration";
import type { Point } from "@raftarium/scene";
import { nextEvent, seekTo } from "../../state/seek.ts";
import type { Timeline } from "../../state/timeline.ts";
import { hasEventMarker } from "./chapters.tsx";
import type { TimeView } from "./time-view.ts";

/**
 * The effect of a key press in the time diagram. It is empty if the key changed only the viewport.
 */
export interface KeyEffect {
  readonly line?: FeedLine;
  /** The message to highlight, or null to clear the highlight. */
  readonly flight?: MessageFlight | null;
  /** The position of the highlighted message in the diagram. */
  readonly at?: Point;
}

const NO_EFFECT: KeyEffect = {};
const ZOOM = 1.5;
const PAN = 0.2;

function goToEvent(timeline: Timeline, forward: boolean): KeyEffect {
  const line = nextEvent(timeline, timeline.recording().lines().filter(hasEventMarker), forward);
  if (line === null) return NO_EFFECT;
  seekTo(timeline, line.atUs);
  return { line };
}

function goToMessage(view: TimeView, from: MessageFlight | null, forward: boolean): KeyEffect {
  const { arrows, size } = view.diagram() ?? { arrows: [], size: { width: 0, height: 0 } };
  const visible = arrows
    .filter(({ faint, from: { x } }) => !faint && x >= 0 && x <= size.width)
    .toSorted((a, b) => a.flight.sentAtUs - b.flight.sentAtUs);
  const at = visible.findIndex(({ flight }) => flight.key === from?.key);
  const next = at === -1 ? (forward ? 0 : visible.length - 1) : at + (forward ? 1 : -1);
  const arrow = visible[next];
  if (arrow === undefined) return NO_EFFECT;
  const { from: start, to } = arrow;
  return { flight: arrow.flight, at: { x: (start.x + to.x) / 2, y: (start.y + to.y) / 2 } };
}

/**
 * Handles a key press in the time diagram and returns its effect, or null if the key is not
 * handled.
 */
export function handleTimeDiagramKey(
  { key, shiftKey }: Pick<KeyboardEvent, "key" | "shiftKey">,
  view: TimeView,
  timeline: Timeline,
  flight: MessageFlight | null,
): KeyEffect | null {
  const { viewport } = view;
  switch (key) {
    case "ArrowLeft":
    case "ArrowRight": {
      const forward = key === "ArrowRight";
      if (!shiftKey) return goToEvent(timeline, forward);
      viewport.pan(forward ? PAN : -PAN);
      return NO_EFFECT;
    }
    case "ArrowUp":
    case "ArrowDown":
      return goToMessage(view, flight, key === "ArrowDown");
    case "Enter":
    case " ":
      if (flight !== null)
        seekTo(timeline, (flight.sentAtUs + (flight.endedAtUs ?? flight.sentAtUs)) / 2);
      return NO_EFFECT;
    case "+":
    case "=":
    case "-":
      viewport.zoomBy(key === "-" ? 1 / ZOOM : ZOOM);
      return NO_EFFECT;
    case "Home":
      seekTo(timeline, 0);
      return NO_EFFECT;
    case "End":
      seekTo(timeline, timeline.getState().nowUs);
      return NO_EFFECT;
    default:
      return null;
  }
}
