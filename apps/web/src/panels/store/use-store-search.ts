/**
 * Search and pagination state of the store table. Observations contain the first 100 keys. Further
 * keys are fetched by the page, and again after the nodes have applied more entries.
 */
import { bytesOf, labelStartsWith } from "@raftarium/bytes";
import { customMachineOf, nodeById, type ClusterView } from "@raftarium/observer";
import { useEffect, useEffectEvent, useState } from "react";
import { useCommands } from "../../state/hooks.ts";
import { FIRST_PAGE, fetchPage, type PageCursor, type StorePage } from "./store-search.ts";

/** Debounce delay for the search field. */
const DEBOUNCE_MS = 250;
const REFETCH_MS = 1000;

export interface ShownPage extends StorePage {
  readonly cursor: PageCursor;
}

export interface StoreSearch {
  readonly prefix: string;
  /**
   * The page of keys fetched from the nodes, or null while the table shows the keys from the
   * observation stream.
   */
  readonly page: ShownPage | null;
  readonly isLoading: boolean;
  /** False for a recording, a past moment or a custom state machine, where keys cannot be read. */
  readonly canFetch: boolean;
  readonly find: (prefix: string) => void;
  readonly turnPage: (by: 1 | -1) => void;
  readonly showAll: () => void;
}

interface Query {
  readonly prefix: string;
  /** The start cursor of each result page, from the first page to the displayed one. */
  readonly cursors: readonly PageCursor[];
}

const INITIAL_QUERY: Query = { prefix: "", cursors: [FIRST_PAGE] };

/**
 * Returns the search state and its actions.
 * @param isTruncated true if the store may have more keys than the observations contain.
 */
export function useStoreSearch(view: ClusterView, isTruncated: boolean): StoreSearch {
  const commands = useCommands();
  const [query, setQuery] = useState(INITIAL_QUERY);
  const [found, setFound] = useState<{ query: Query; page: ShownPage; applied: string } | null>(
    null,
  );
  const { prefix, cursors } = query;
  const canFetch = commands.unavailable === null && customMachineOf(view) === undefined;
  // Only the nodes can match a prefix that reaches into the omitted part of a key.
  const isUndecided =
    prefix !== "" &&
    view.nodes.some(({ rows }) =>
      rows.some(({ key }) => labelStartsWith(key, bytesOf(prefix)) === "perhaps"),
    );
  const usesObservedKeys = !(isTruncated || isUndecided) || !canFetch || query === INITIAL_QUERY;
  const applied = view.nodes.map((node) => `${node.health} ${node.appliedIndex}`).join();
  // A running node that gave no answer is asked again, although it has applied nothing since.
  const isCurrent =
    found?.query === query &&
    found.applied === applied &&
    found.page.unresponsive.every((id) => nodeById(view, id)?.health !== "running");
  const load = useEffectEvent(async (requested: Query, signal: AbortSignal) => {
    const cursor = requested.cursors.at(-1) ?? FIRST_PAGE;
    const page = await fetchPage(view, commands, { prefix: requested.prefix, cursor }, signal);
    if (signal.aborted) return;
    // The keys of the last page may have been deleted.
    if (page.table.rows.length === 0 && !page.isUncertain && requested.cursors.length > 1)
      setQuery({ ...requested, cursors: requested.cursors.slice(0, -1) });
    else setFound({ query: requested, page: { ...page, cursor }, applied });
  });
  useEffect(() => {
    if (usesObservedKeys || isCurrent) return undefined;
    const stop = new AbortController();
    const delayMs = found?.query === query ? REFETCH_MS : DEBOUNCE_MS;
    const timer = setTimeout(() => void load(query, stop.signal), delayMs);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [query, usesObservedKeys, isCurrent, found]);
  const page = usesObservedKeys ? null : (found?.page ?? null);
  return {
    prefix,
    page,
    canFetch,
    isLoading: !usesObservedKeys && found?.query !== query,
    find: (typed) =>
      setQuery(typed === "" ? INITIAL_QUERY : { prefix: typed, cursors: [FIRST_PAGE] }),
    turnPage(by) {
      const next = page?.next ?? null;
      if (by === -1 && cursors.length > 1) setQuery({ prefix, cursors: cursors.slice(0, -1) });
      else if (by === 1 && next !== null) setQuery({ prefix, cursors: [...cursors, next] });
    },
    showAll: () => setQuery({ prefix, cursors }),
  };
}
