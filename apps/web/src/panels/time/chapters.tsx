/**
 * Markers for notable events ("chapters") above the time diagram. `time-view.ts` positions them.
 */
import { spansToText, type FeedLine } from "@raftarium/narration";
import { useEffect, useEffectEvent, useState } from "react";
import { seekTo } from "../../state/seek.ts";
import { useServices } from "../../state/hooks.ts";
import { messageAnnotationsStore } from "./annotations.ts";
import type { VisibleTimeExtent } from "./time-view.ts";

const RENDER_MS = 250;
/**
 * The minimum width for the label of an event marker, in pixels. Narrower markers have no label.
 */
const LABEL_WIDTH_MIN = 60;
const LABEL_WIDTH_MAX = 320;
/** Event markers that are closer than this many pixels are collapsed into one. */
const MARKER_SPACING_MIN = 7;

/**
 * Returns true if a line of the event feed is notable enough to get a marker above the time
 * diagram.
 */
export function hasEventMarker({ tone, routine }: FeedLine): boolean {
  return (tone === "plain" || tone === "broken") && routine !== true;
}

interface Marker {
  readonly line: FeedLine;
  /** The width available before the next marker, in pixels. */
  readonly widthMax: number;
  /** True if the label is left of its marker, because the right edge would cut it off. */
  readonly isFlipped: boolean;
}

function layOutMarkers(
  lines: readonly FeedLine[],
  { window: { fromUs, toUs }, width }: VisibleTimeExtent,
): Marker[] {
  const spanUs = toUs - fromUs;
  const near = lines
    .filter(hasEventMarker)
    .filter(({ atUs }) => atUs > fromUs - spanUs / 2 && atUs < toUs + spanUs / 2);
  const chapters: Marker[] = [];
  let nextUs = Infinity;
  // The loop goes from the newest event to the oldest, so the position of the marker to the right
  // is already known.
  for (const line of near) {
    const widthMax = ((nextUs - line.atUs) / spanUs) * width;
    if (widthMax < MARKER_SPACING_MIN) continue;
    const x = ((line.atUs - fromUs) / spanUs) * width;
    const isFinding = line.tone === "broken" || line.atUs === messageAnnotationsStore.get()?.atUs;
    const isFlipped = isFinding && x <= width && x > Math.max(width / 2, width - LABEL_WIDTH_MAX);
    const room = isFlipped ? Math.min(x, 2 * LABEL_WIDTH_MAX) : Math.min(widthMax, LABEL_WIDTH_MAX);
    chapters.push({ line, widthMax: room - 6, isFlipped });
    nextUs = line.atUs - (isFlipped ? (room / width) * spanUs : 0);
  }
  return chapters.toReversed();
}

export function EventMarkers({
  getExtent,
}: {
  readonly getExtent: () => VisibleTimeExtent | null;
}) {
  const { timeline } = useServices();
  const [shown, setShown] = useState<readonly Marker[]>([]);
  const updateMarkers = useEffectEvent(() => {
    const extent = getExtent();
    if (extent !== null) setShown(layOutMarkers(timeline.recording().lines(), extent));
  });
  useEffect(() => {
    const timer = setInterval(() => updateMarkers(), RENDER_MS);
    return () => clearInterval(timer);
  }, []);
  return shown.map(({ line, widthMax, isFlipped }) => (
    <button
      key={line.id}
      type="button"
      // Event markers are left out of the tab order, because keyboard users can reach the same
      // events with the time diagram's arrow keys or in the event feed.
      tabIndex={-1}
      data-flipped={isFlipped}
      data-us={line.atUs}
      className={line.tone === "broken" ? "broken" : undefined}
      style={{ maxWidth: Math.max(MARKER_SPACING_MIN, widthMax) }}
      title={spansToText(line.words)}
      onClick={(event) => {
        event.stopPropagation();
        seekTo(timeline, line.atUs);
      }}
    >
      {widthMax >= LABEL_WIDTH_MIN ? spansToText(line.words) : ""}
    </button>
  ));
}
