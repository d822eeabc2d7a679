/**
 * Markers for notable events ("chapters") above the time diagram. `time-view.ts` positions them.
 */
import { wordsText, type FeedLine } from "@raftarium/words";
import { useEffect, useEffectEvent, useState } from "react";
import { showMoment } from "../../state/show-moment.ts";
import { useServices } from "../../state/use.ts";
import type { Look } from "./time-view.ts";

const RENDER_MS = 250;
/** Minimum width for a marker's label, in pixels. Narrower markers have no label. */
const WORDS_MIN = 60;
/** Markers closer than this many pixels are collapsed into one. */
const APART = 7;

/** Returns true if a feed line is notable enough to get a marker. */
export function isChapter({ tone, routine }: FeedLine): boolean {
  return (tone === "plain" || tone === "broken") && routine !== true;
}

interface Placed {
  readonly line: FeedLine;
  /** The width available before the next marker, in pixels. */
  readonly room: number;
}

function placed(lines: readonly FeedLine[], { window: { fromUs, toUs }, width }: Look): Placed[] {
  const spanUs = toUs - fromUs;
  const near = lines
    .filter(isChapter)
    .filter(({ atUs }) => atUs > fromUs - spanUs / 2 && atUs < toUs + spanUs / 2);
  const chapters: Placed[] = [];
  let nextUs = Infinity;
  // The lines are ordered newest first, so the following marker's position is already known.
  for (const line of near) {
    const room = ((nextUs - line.atUs) / spanUs) * width;
    if (room < APART) continue;
    chapters.push({ line, room: Math.min(room, 320) - 6 });
    nextUs = line.atUs;
  }
  return chapters.toReversed();
}

export function Chapters({ look }: { readonly look: () => Look | null }) {
  const { timeline } = useServices();
  const [shown, setShown] = useState<readonly Placed[]>([]);
  const place = useEffectEvent(() => {
    const seen = look();
    if (seen !== null) setShown(placed(timeline.recording().lines(), seen));
  });
  useEffect(() => {
    const placing = setInterval(() => place(), RENDER_MS);
    return () => clearInterval(placing);
  }, []);
  return shown.map(({ line, room }) => (
    <button
      key={line.id}
      type="button"
      // Markers are not tab stops: the diagram's arrow keys and the event feed both reach them.
      tabIndex={-1}
      data-us={line.atUs}
      className={line.tone === "broken" ? "broken" : undefined}
      style={{ maxWidth: Math.max(APART, room) }}
      title={wordsText(line.words)}
      onClick={(event) => {
        event.stopPropagation();
        showMoment(timeline, line.atUs);
      }}
    >
      {room >= WORDS_MIN ? wordsText(line.words) : ""}
    </button>
  ));
}
