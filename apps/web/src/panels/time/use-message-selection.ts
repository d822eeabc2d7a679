/** Selects messages in the time diagram by pointer, keyboard or search. */
import type { MessageFlight } from "@raftarium/observer";
import { spansToText } from "@raftarium/narration";
import { arrowAt, type ArrowMark } from "@raftarium/scene/time";
import { useEffect, useState, type KeyboardEvent, type MouseEvent, type RefObject } from "react";
import { pointerPositionIn } from "../../stage/measure.ts";
import { seekTo } from "../../state/seek.ts";
import { showNotice, uiStore } from "../../state/ui.ts";
import { useServices } from "../../state/hooks.ts";
import { handleTimeDiagramKey } from "./keys.ts";
import type { TimeView } from "./time-view.ts";
import {
  lastCarriedEntry,
  createMessageMatcher,
  describeFlight,
  noMatchText,
} from "./message-search.ts";

export interface HoveredMessage {
  readonly flight: MessageFlight;
  /** The tooltip's anchor, in window coordinates. */
  readonly x: number;
  readonly y: number;
}

/** Returns the time diagram's event handlers and selection state for the given search query. */
export function useMessageSelection(view: RefObject<TimeView | null>, query: string) {
  const services = useServices();
  const { timeline } = services;
  const [announcement, setAnnouncement] = useState("");
  const [searchPercent, setSearchPercent] = useState<number | null>(null);
  const [hovered, setHovered] = useState<HoveredMessage | null>(null);
  const mark = (next: HoveredMessage | null): void => {
    setHovered(next);
    uiStore.change({ markedMessage: next?.flight ?? null });
  };
  useEffect(() => {
    uiStore.change({ selectedEntry: null });
    return () => uiStore.change({ markedMessage: null });
  }, []);
  const arrowUnder = (event: MouseEvent): ArrowMark | null => {
    const diagram = view.current?.diagram() ?? null;
    if (view.current === null || diagram === null) return null;
    return arrowAt(diagram, pointerPositionIn(view.current.canvas, event.nativeEvent));
  };
  const point = (event: MouseEvent) => {
    const flight = event.buttons === 0 ? arrowUnder(event)?.flight : undefined;
    if (flight?.key === hovered?.flight.key) return;
    mark(flight === undefined ? null : { flight, x: event.clientX, y: event.clientY });
  };
  const press = (event: MouseEvent) => {
    if (view.current === null) return;
    uiStore.change({ selectedEntry: lastCarriedEntry(arrowUnder(event)?.flight ?? null) });
    seekTo(
      timeline,
      view.current.momentAt(pointerPositionIn(view.current.canvas, event.nativeEvent).x),
    );
  };
  const onKeyDown = (event: KeyboardEvent<HTMLDivElement>) => {
    if (view.current === null || event.target !== event.currentTarget) return;
    const effect = handleTimeDiagramKey(event, view.current, timeline, hovered?.flight ?? null);
    if (effect === null) return;
    event.preventDefault();
    if (effect.line !== undefined) setAnnouncement(spansToText(effect.line.words));
    if (effect.flight === undefined) return;
    const { left, top } = view.current.canvas.getBoundingClientRect();
    const { flight, at } = effect;
    if (flight === null) return mark(null);
    mark({ flight, x: left + (at?.x ?? 0), y: top + (at?.y ?? 0) });
    uiStore.change({ selectedEntry: lastCarriedEntry(flight) });
    setAnnouncement(describeFlight(flight).join(". "));
  };

  const stopSearch = () => {
    view.current?.searchRunner.stop();
    setSearchPercent(null);
  };
  const goToNext = () => {
    const isFound = createMessageMatcher(query);
    const { seekUs, nowUs } = timeline.getState();
    if (isFound === null || searchPercent !== null) return;
    view.current?.searchRunner.begin(isFound, seekUs ?? nowUs, ({ done, value }) => {
      setSearchPercent(done ? null : Math.round(value * 100));
      if (!done) return;
      const { flight, retainedFromUs } = value;
      if (flight === null) return showNotice(noMatchText(services, retainedFromUs));
      setAnnouncement(describeFlight(flight).join(". "));
      uiStore.change({ markedMessage: flight });
      seekTo(timeline, flight.sentAtUs);
    });
  };

  return {
    hovered,
    /** A description of the last key press's effect, which is announced to screen readers. */
    announcement,
    /** The search progress in percent, or null if no search is running. */
    searchPercent,
    handlers: {
      onKeyDown,
      onPointerMove: point,
      onPointerLeave: () => mark(null),
      onClick: press,
    },
    /** Searches for the next matching message and seeks to its send time. */
    goToNext,
    /** Cancels the running search. Called when the query changes. */
    stopSearch,
  };
}
