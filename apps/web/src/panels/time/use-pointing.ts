/** Selects messages in the time diagram by pointer, keyboard or search. */
import type { MessageFlight } from "@raftarium/observer";
import { wordsText } from "@raftarium/words";
import { arrowAt, type ArrowMark } from "@raftarium/scene/time";
import { useEffect, useState, type KeyboardEvent, type MouseEvent, type RefObject } from "react";
import { pointIn } from "../../stage/local.ts";
import { showMoment } from "../../state/show-moment.ts";
import { notice, ui } from "../../state/ui.ts";
import { useServices } from "../../state/use.ts";
import { keyed } from "./keys.ts";
import type { TimeView } from "./time-view.ts";
import { carriedBy, finderOf, flightWords, noneWords } from "./time-words.ts";

export interface Pointed {
  readonly flight: MessageFlight;
  /** The tooltip's anchor, in window coordinates. */
  readonly x: number;
  readonly y: number;
}

/** Returns the diagram's event handlers and selection state for the given search query. */
export function usePointing(view: RefObject<TimeView | null>, typed: string) {
  const { timeline } = useServices();
  const [said, setSaid] = useState("");
  const [searched, setSearched] = useState<number | null>(null);
  const [pointed, setPointed] = useState<Pointed | null>(null);
  const mark = (next: Pointed | null): void => {
    setPointed(next);
    ui.change({ markedMessage: next?.flight ?? null });
  };
  useEffect(() => {
    ui.change({ chosenEntry: null });
    return () => ui.change({ markedMessage: null });
  }, []);
  const arrowUnder = (event: MouseEvent): ArrowMark | null => {
    const diagram = view.current?.diagram() ?? null;
    if (view.current === null || diagram === null) return null;
    return arrowAt(diagram, pointIn(view.current.canvas, event.nativeEvent));
  };
  const point = (event: MouseEvent) => {
    const flight = event.buttons === 0 ? arrowUnder(event)?.flight : undefined;
    if (flight?.key === pointed?.flight.key) return;
    mark(flight === undefined ? null : { flight, x: event.clientX, y: event.clientY });
  };
  const press = (event: MouseEvent) => {
    if (view.current === null) return;
    ui.change({ chosenEntry: carriedBy(arrowUnder(event)?.flight ?? null) });
    showMoment(timeline, view.current.momentAt(pointIn(view.current.canvas, event.nativeEvent).x));
  };
  const onKeyDown = (event: KeyboardEvent<HTMLDivElement>) => {
    if (view.current === null || event.target !== event.currentTarget) return;
    const done = keyed(event, view.current, timeline, pointed?.flight ?? null);
    if (done === null) return;
    event.preventDefault();
    if (done.line !== undefined) setSaid(wordsText(done.line.words));
    if (done.flight === undefined) return;
    const { left, top } = view.current.canvas.getBoundingClientRect();
    const { flight, at } = done;
    if (flight === null) return mark(null);
    mark({ flight, x: left + (at?.x ?? 0), y: top + (at?.y ?? 0) });
    ui.change({ chosenEntry: carriedBy(flight) });
    setSaid(flightWords(flight).join(". "));
  };

  const stopSearch = () => {
    view.current?.searching.stop();
    setSearched(null);
  };
  const goToNext = () => {
    const isFound = finderOf(typed);
    const { soughtUs, nowUs } = timeline.getState();
    if (isFound === null || searched !== null) return;
    view.current?.searching.begin(isFound, soughtUs ?? nowUs, ({ done, value }) => {
      setSearched(done ? null : Math.round(value * 100));
      if (!done) return;
      const { flight, keptUs } = value;
      if (flight === null) return notice(noneWords(keptUs - timeline.recording().startUs()));
      setSaid(flightWords(flight).join(". "));
      ui.change({ markedMessage: flight });
      showMoment(timeline, flight.sentAtUs);
    });
  };

  return {
    pointed,
    /** The result of the last key press, announced to screen readers. */
    said,
    /** The search progress in percent, or null if no search is running. */
    searched,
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
