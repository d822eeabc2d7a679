/**
 * Markers for notable events ("chapters") above the time diagram. `time-view.ts` positions them.
 */
import { spansToText, type FeedLine } from "@raftarium/narration";
import { useEffect, useEffectEvent, useState } from "react";
import { seekTo } from "../../state/seek.ts";
import { useServices } from "../../state/hooks.ts";
import type { Extent } from "./time-view.ts";

const RENDER_MS = 250;
/** Minimum width for a marker's label, in pixels. Narrower markers have no label. */
const LABEL_WIDTH_MIN = 60;
/** Markers closer than this many pixels are collapsed into one. */
const MARKER_SPACING_MIN = 7;

/** Returns true if a feed line is notable enough to get a marker. */
export function isChapter({ tone, routine }: FeedLine): boolean {
  return (tone === "plain" || tone === "broken") && routine !== true;
}

interface Marker {
  readonly line: FeedLine;
  /** The width available before the next marker, in pixels. */
  readonly widthMax: number;
}

function layOutMarkers(
  lines: readonly FeedLine[],
  { window: { fromUs, toUs }, width }: Extent,
): Marker[] {
  const spanUs = toUs - fromUs;
  const near = lines
    .filter(isChapter)
    .filter(({ atUs }) => atUs > fromUs - spanUs / 2 && atUs < toUs + spanUs / 2);
  const chapters: Marker[] = [];
  let nextUs = Infinity;
  // The lines are ordered newest first, so the following marker's position is already known.
  for (const line of near) {
    const widthMax = ((nextUs - line.atUs) / spanUs) * width;
    if (widthMax < MARKER_SPACING_MIN) continue;
    chapters.push({ line, widthMax: Math.min(widthMax, 320) - 6 });
    nextUs = line.atUs;
  }
  return chapters.toReversed();
}

export function Chapters({ getExtent }: { readonly getExtent: () => Extent | null }) {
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
  return shown.map(({ line, widthMax }) => (
    <button
      key={line.id}
      type="button"
      // Markers are not tab stops: the diagram's arrow keys and the event feed both reach them.
      tabIndex={-1}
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
