/**
 * The time diagram, a sequence diagram with a lane per node and an arrow per message. It loads
 * lazily.
 */
import type { MessageFamily } from "@raftarium/scene/time";
import { useEffect, useMemo, useRef, useState, type RefObject } from "react";
import { Tooltip } from "../../ui/tooltip.tsx";
import { usePalette } from "../../stage/scene-mark.tsx";
import { uiStore } from "../../state/ui.ts";
import { useFrame, useSelector, useServices, useStore } from "../../state/hooks.ts";
import { EventMarkers } from "./chapters.tsx";
import { TimeDiagramControls, type TimeDiagramFilter, LaneLabels } from "./controls.tsx";
import { messageAnnotationsStore } from "./annotations.ts";
import { createTimeView, type DiagramOptions, type TimeView } from "./time-view.ts";
import { entryQuery, createMessageMatcher, describeFlight } from "./message-search.ts";
import { useMessageSelection, type HoveredMessage } from "./use-message-selection.ts";
import "./time.css";

const DEFAULT_FAMILIES: ReadonlySet<MessageFamily> = new Set(["votes", "entries"]);
const NO_FAMILIES: ReadonlySet<MessageFamily> = new Set();

/** Returns the initial filter, which searches for the entry selected in the log table, if any. */
function initialFilter(): TimeDiagramFilter {
  const { selectedEntry } = uiStore.get();
  const query = selectedEntry === null ? "" : entryQuery(selectedEntry.index);
  return { families: DEFAULT_FAMILIES, nodeId: null, query };
}

function useTimeView(
  field: RefObject<HTMLElement | null>,
  { families, nodeId, query }: TimeDiagramFilter,
) {
  const chosenKey = useSelector(uiStore, (state) => state.markedMessage?.key ?? null);
  const currentAnnotations = useStore(messageAnnotationsStore);
  const services = useServices();
  const { loop } = services;
  const palette = usePalette();
  const view = useRef<TimeView | null>(null);
  const [nodeIds, setNodeIds] = useState<readonly number[]>([]);
  const options = useMemo(
    (): DiagramOptions => ({
      families,
      nodeId,
      isFound: createMessageMatcher(query),
      chosenKey,
      annotations: currentAnnotations,
    }),
    [families, nodeId, query, chosenKey, currentAnnotations],
  );
  const spanUs = currentAnnotations?.spanUs ?? null;
  useEffect(() => {
    if (field.current === null) return undefined;
    const created = createTimeView(field.current, services, spanUs, loop.invalidate);
    view.current = created;
    return () => created.stop();
  }, [field, services, spanUs, loop]);
  useFrame((frame) => {
    const moves = view.current?.draw(frame, options, palette) ?? false;
    const lanes = view.current?.diagram()?.lanes ?? [];
    const lanesChanged =
      lanes.length !== nodeIds.length || lanes.some((lane, at) => lane.nodeId !== nodeIds[at]);
    if (lanesChanged) setNodeIds(lanes.map((lane) => lane.nodeId));
    return moves;
  });
  return { view, nodeIds };
}

const TIP_GAP = 14;

/** Positions the tooltip above the pointer, on the side that has space. */
function tooltipPosition({ x, y }: HoveredMessage, { width, height }: DOMRect) {
  const right = x + TIP_GAP;
  const left = right + width + 8 > innerWidth ? x - TIP_GAP - width : right;
  return { left, top: y - TIP_GAP - height };
}

export default function TimePanel() {
  const [chosen, setFilter] = useState<TimeDiagramFilter>(initialFilter);
  const hasLabels = (useStore(messageAnnotationsStore)?.labels.size ?? 0) > 0;
  const filter =
    hasLabels && chosen.families === DEFAULT_FAMILIES
      ? { ...chosen, families: NO_FAMILIES }
      : chosen;
  const field = useRef<HTMLDivElement>(null);
  const { view, nodeIds } = useTimeView(field, filter);
  const selection = useMessageSelection(view, filter.query);
  const { hovered, announcement, searchPercent, handlers, goToNext, stopSearch } = selection;
  const changeFilter = (next: TimeDiagramFilter) => {
    if (next.query !== filter.query) stopSearch();
    setFilter(next);
  };
  return (
    <div className="time-diagram">
      <TimeDiagramControls
        filter={filter}
        onFilter={changeFilter}
        view={view}
        onNext={goToNext}
        searchPercent={searchPercent}
      />
      <LaneLabels nodeIds={nodeIds} filter={filter} onFilter={setFilter} />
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
          <EventMarkers getExtent={() => view.current?.extent() ?? null} />
        </div>
        <canvas aria-hidden="true" />
        <div className="time-axis" translate="no" aria-hidden="true" />
        <div className="time-playhead" aria-hidden="true" />
      </div>
      <p className="visually-hidden" role="status">
        {announcement}
      </p>
      {hovered === null ? null : (
        <Tooltip
          lines={describeFlight(hovered.flight)}
          positionFor={(size) => tooltipPosition(hovered, size)}
          onClose={handlers.onPointerLeave}
        />
      )}
    </div>
  );
}
