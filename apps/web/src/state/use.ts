/** The hooks: the only place where the stores meet React. */
import {
  createContext,
  startTransition,
  use,
  useCallback,
  useEffect,
  useEffectEvent,
  useMemo,
  useRef,
  useState,
  useSyncExternalStore,
} from "react";
import { copyingCommands, lostCommands, pastCommands, type Commands } from "../commands/types.ts";
import type { Simulation } from "../sources/simulation.ts";
import type { Source } from "../sources/source.ts";
import type { Loop } from "./loop.ts";
import type { Store } from "./store.ts";
import type { Frame, Timeline, TimelineState } from "./timeline.ts";
import { ui } from "./ui.ts";

export interface Services {
  /** To seek, and to look at what is remembered. */
  readonly timeline: Timeline;
  /** The animation loop, for what moves. */
  readonly loop: Loop;
  readonly source: Source;
  /** null: the cluster is a real one, or a recording. */
  readonly simulation: Simulation | null;
  /** Shows something else in its place. */
  readonly open: (source: Source, simulation?: Simulation) => void;
  /** Opens a file, whatever it holds; rejects with a sentence if that can't be shown. */
  readonly read: (file: File) => Promise<void>;
}

export const ServicesContext = createContext<Services | null>(null);

export function useServices(): Services {
  const services = use(ServicesContext);
  if (services === null) throw new Error("expected to be inside ServicesContext");
  return services;
}

/**
 * What can be asked now: nothing of a recording, of a real cluster's past, or of what does not
 * answer. What is asked of a simulated cluster's past begins another future.
 */
export function useCommands(): Commands {
  const { source, simulation } = useServices();
  const { commands } = source;
  const soughtUs = useTimeline((state) => state.soughtUs);
  const lost = useTimeline((state) => state.connection.state === "lost");
  const copying = usePart(ui, (state) => state.copying);
  const inPast = useMemo(
    () => (soughtUs === null ? null : (simulation?.commandsAt(soughtUs) ?? pastCommands)),
    [simulation, soughtUs],
  );
  if (commands.unavailable !== null) return commands;
  if (copying) return copyingCommands;
  if (inPast !== null) return inPast;
  return lost ? lostCommands : commands;
}

/** Whether two things say the same. */
export function isSame(a: unknown, b: unknown): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b);
}

type Watched<T> = Pick<Store<T>, "get" | "subscribe">;
type Same<T> = (a: T, b: T) => boolean;

/**
 * A part of what a store has. Rendered again only when the part differs: `select` may build a new
 * object if `same` says that it means the same.
 */
export function usePart<T, Part>(
  { get, subscribe }: Watched<T>,
  select: (value: T) => Part,
  same: Same<Part> = Object.is,
): Part {
  const last = useRef<{ readonly part: Part } | null>(null);
  const read = () => {
    const part = select(get());
    if (last.current === null || !same(last.current.part, part)) last.current = { part };
    return last.current.part;
  };
  return useSyncExternalStore(subscribe, read, read);
}

/** All that a store has; rendered again whenever that changes. */
export function useStore<T>({ get, subscribe }: Watched<T>): T {
  return useSyncExternalStore(subscribe, get, get);
}

/** A part of how things stand at the moment shown, as `usePart` has it. */
export function useTimeline<Part>(select: (state: TimelineState) => Part, same?: Same<Part>): Part {
  const { getState, subscribe } = useServices().timeline;
  return usePart({ get: getState, subscribe }, select, same);
}

export interface CalmView extends Pick<TimelineState, "view" | "live" | "busy"> {}

/** Under load nobody can read a table ten times a second, and all of it changes: that costs. */
const BUSY_MS = 1000;
/** What may wait for a calm moment waits no longer than this: there may be none. */
const PATIENCE_MS = 1000;
const PLACES = 4;
let panelCount = 0;

/** The view for a panel: under load rarer, and not in the same frame as for the others. */
export function useCalmView(): CalmView {
  const { timeline } = useServices();
  const [shown, setShown] = useState<CalmView>(timeline.getState);
  const waitingSince = useRef(Infinity);
  // Whatever waited has been rendered.
  useEffect(() => {
    waitingSince.current = Infinity;
  });
  useEffect(() => {
    panelCount += 1;
    const place = (panelCount % PLACES) / PLACES;
    let isEmpty = true;
    let period = 0;
    const read = () => {
      const state = timeline.getState();
      const now = Math.floor(performance.now() / BUSY_MS + place);
      if (state.busy && now === period) return;
      period = now;
      const isSame = (before: CalmView) => before.view === state.view && before.live === state.live;
      const show = () => setShown((before) => (isSame(before) ? before : state));
      // What moves does not wait for a table; but none stays empty while others are not.
      const nowMs = performance.now();
      if (isEmpty || nowMs - waitingSince.current > PATIENCE_MS) show();
      else {
        waitingSince.current = Math.min(waitingSince.current, nowMs);
        startTransition(show);
      }
      isEmpty = state.view.nodes.length === 0;
    };
    read();
    return timeline.subscribe(read);
  }, [timeline]);
  return shown;
}

/** Calls `draw` for every frame, outside React, as long as one of those who draw says that it moves. */
export function useFrame(draw: (frame: Frame, atMs: number) => boolean): void {
  const { loop } = useServices();
  const onFrame = useEffectEvent(draw);
  useEffect(() => loop.onFrame((frame, atMs) => onFrame(frame, atMs)), [loop]);
  // What is rendered anew may be drawn otherwise.
  useEffect(() => loop.stir());
}

/** Whether a media query holds now. */
export function useMedia(query: string): boolean {
  const list = useMemo(() => matchMedia(query), [query]);
  const subscribe = useCallback(
    (listener: () => void) => {
      list.addEventListener("change", listener);
      return () => list.removeEventListener("change", listener);
    },
    [list],
  );
  return useSyncExternalStore(subscribe, () => list.matches);
}
