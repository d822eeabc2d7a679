/**
 * The time diagram, a sequence diagram with a lane per node and an arrow per message. It loads
 * lazily.
 */
import type { Family } from "@raftarium/scene/time";
import { useEffect, useMemo, useRef, useState, type RefObject } from "react";
import { Tip } from "../../ui/tip.tsx";
import { usePalette } from "../../stage/drawn.tsx";
import { ui } from "../../state/ui.ts";
import { useFrame, usePart, useServices, useStore } from "../../state/use.ts";
import { Chapters } from "./chapters.tsx";
import { Controls, type Filter } from "./controls.tsx";
import { marked } from "./marked.ts";
import { Names } from "./names.tsx";
import { createTimeView, type Choice, type TimeView } from "./time-view.ts";
import { entryFinder, finderOf, flightWords } from "./time-words.ts";
import { usePointing, type Pointed } from "./use-pointing.ts";
import "./time.css";

const SHOWN_AT_FIRST: ReadonlySet<Family> = new Set(["votes", "entries"]);

/** Returns the initial filter, which searches for the entry selected in the log table, if any. */
function firstFilter(): Filter {
  const { chosenEntry } = ui.get();
  const typed = chosenEntry === null ? "" : entryFinder(chosenEntry.index);
  return { families: SHOWN_AT_FIRST, nodeId: null, typed };
}

function useTimeView(field: RefObject<HTMLElement | null>, { families, nodeId, typed }: Filter) {
  const chosenKey = usePart(ui, (state) => state.markedMessage?.key ?? null);
  const spoken = useStore(marked);
  const { timeline } = useServices();
  const palette = usePalette();
  const view = useRef<TimeView | null>(null);
  const [nodeIds, setNodeIds] = useState<readonly number[]>([]);
  const choice = useMemo(
    (): Choice => ({ families, nodeId, isFound: finderOf(typed), chosenKey, marked: spoken }),
    [families, nodeId, typed, chosenKey, spoken],
  );
  useEffect(() => {
    if (field.current === null) return undefined;
    const made = createTimeView(field.current, timeline, marked.get()?.spanUs ?? null);
    view.current = made;
    return () => made.stop();
  }, [field, timeline]);
  useFrame((frame) => {
    const moves = view.current?.draw(frame, choice, palette) ?? false;
    const lanes = view.current?.diagram()?.lanes ?? [];
    const isOther =
      lanes.length !== nodeIds.length || lanes.some((lane, at) => lane.nodeId !== nodeIds[at]);
    if (isOther) setNodeIds(lanes.map((lane) => lane.nodeId));
    return moves;
  });
  return { view, nodeIds };
}

const TIP_GAP = 14;

/** Positions the tooltip above the pointer, on the side that has space. */
function besides({ x, y }: Pointed, { width, height }: DOMRect) {
  const right = x + TIP_GAP;
  const left = right + width + 8 > innerWidth ? x - TIP_GAP - width : right;
  return { left, top: y - TIP_GAP - height };
}

export default function TimePanel() {
  const [filter, setFilter] = useState<Filter>(firstFilter);
  const [tall, setTall] = useState(false);
  const field = useRef<HTMLDivElement>(null);
  const { view, nodeIds } = useTimeView(field, filter);
  const pointing = usePointing(view, filter.typed);
  const { pointed, said, searched, handlers, goToNext, stopSearch } = pointing;
  const typeOrChoose = (next: Filter) => {
    if (next.typed !== filter.typed) stopSearch();
    setFilter(next);
  };
  return (
    <div className="time-diagram" data-tall={tall ? "" : undefined}>
      <Controls
        filter={filter}
        onFilter={typeOrChoose}
        view={view}
        onNext={goToNext}
        searched={searched}
        tall={tall}
        onTall={setTall}
      />
      <Names nodeIds={nodeIds} filter={filter} onFilter={setFilter} />
      <div
        ref={field}
        className="time-field"
        role="application"
        aria-label="Diagram of time"
        aria-description="Left and right: from event to event. Up and down: from message to message. Plus and minus: zoom."
        // time-view.ts clears `aria-busy` once the visible range is loaded. It also relies on the
        // order of this element's children.
        aria-busy="true"
        tabIndex={0}
        {...handlers}
      >
        <div className="time-chapters" aria-hidden="true">
          <Chapters look={() => view.current?.look() ?? null} />
        </div>
        <canvas aria-hidden="true" />
        <div className="time-axis" aria-hidden="true" />
        <div className="time-playhead" aria-hidden="true" />
      </div>
      <p className="visually-hidden" role="status">
        {said}
      </p>
      {pointed === null ? null : (
        <Tip lines={flightWords(pointed.flight)} placeFor={(size) => besides(pointed, size)} />
      )}
    </div>
  );
}
