/**
 * Search and pagination state of the store table. Observations contain the first 100 keys. Further
 * keys are fetched once per page, so a fetched page does not update live.
 */
import type { ClusterView } from "@raftarium/observer";
import { useEffect, useEffectEvent, useState } from "react";
import { useCommands } from "../../state/use.ts";
import { FIRST_PAGE, askForPage, type PagePlace, type StorePage } from "./store-search.ts";

/** Debounce delay for the search field. */
const TYPING_MS = 250;

export interface ShownPage extends StorePage {
  readonly place: PagePlace;
}

export interface StoreFinding {
  readonly typed: string;
  /** The fetched page, or null while the observed keys are shown. */
  readonly page: ShownPage | null;
  readonly isAsking: boolean;
  /** False for a recording or a past moment, where the nodes cannot be queried. */
  readonly canAsk: boolean;
  readonly find: (typed: string) => void;
  readonly turn: (by: 1 | -1) => void;
  readonly look: () => void;
}

interface Sought {
  readonly prefix: string;
  /** The cursors of all pages up to and including the displayed one. */
  readonly places: readonly PagePlace[];
}

const BEGINNING: Sought = { prefix: "", places: [FIRST_PAGE] };

/**
 * Returns the search state and its actions.
 * @param isTruncated true if the store may have more keys than the observations contain.
 */
export function useStoreFinding(view: ClusterView, isCut: boolean): StoreFinding {
  const commands = useCommands();
  const [sought, setSought] = useState(BEGINNING);
  const [found, setFound] = useState<{ sought: Sought; page: ShownPage } | null>(null);
  const { prefix, places } = sought;
  const canAsk = commands.unavailable === null;
  const isKnown = !isCut || !canAsk || sought === BEGINNING;
  const ask = useEffectEvent(async (wanted: Sought, signal: AbortSignal) => {
    const place = wanted.places.at(-1) ?? FIRST_PAGE;
    const page = await askForPage(view, commands, { prefix: wanted.prefix, place }, signal);
    if (!signal.aborted) setFound({ sought: wanted, page: { ...page, place } });
  });
  useEffect(() => {
    if (isKnown) return undefined;
    const stop = new AbortController();
    const timer = setTimeout(() => void ask(sought, stop.signal), TYPING_MS);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [sought, isKnown]);
  const page = isKnown ? null : (found?.page ?? null);
  return {
    typed: prefix,
    page,
    canAsk,
    isAsking: !isKnown && found?.sought !== sought,
    find: (typed) => setSought(typed === "" ? BEGINNING : { prefix: typed, places: [FIRST_PAGE] }),
    turn(by) {
      const next = page?.next ?? null;
      if (by === -1 && places.length > 1) setSought({ prefix, places: places.slice(0, -1) });
      else if (by === 1 && next !== null) setSought({ prefix, places: [...places, next] });
    },
    look: () => setSought({ prefix, places }),
  };
}
