/** Fetches pages of keys from the nodes, for stores that hold more keys than are observed. */
import { compareBytes, parseLabel } from "@raftarium/bytes";
import type { KeyPage, KeyRow } from "@raftarium/protocol/key-page";
import { leaderOf, type ClusterView, type RowView } from "@raftarium/observer";
import type { ClusterCommands } from "../../commands/types.ts";
import { storeTableOf, type StoreTable } from "./store-model.ts";

/**
 * The start of a page: `after` is the last key of the previous page, and `before` counts the keys
 * on earlier pages.
 */
export interface PageCursor {
  readonly after: Uint8Array | null;
  readonly before: number;
}

export const FIRST_PAGE: PageCursor = { after: null, before: 0 };

export interface StorePage {
  readonly table: StoreTable;
  /** The rows of all responses, with their bytes. */
  readonly fetched: readonly KeyRow[];
  /** The total number of matching keys on the node with the highest revision. */
  readonly count: number;
  /** The cursor of the next page, or null on the last page. */
  readonly next: PageCursor | null;
  /** The ids of the nodes that did not respond, which the table omits. */
  readonly unresponsive: readonly number[];
  /** True if no node that has applied the most entries responded, so that keys may be missing. */
  readonly isUncertain: boolean;
}

type Responses = ReadonlyMap<number, KeyPage>;

/** Returns the last key that every response covers, or null if all responses are complete. */
function endOf(responses: Responses): Uint8Array | null {
  const ends = [...responses.values()].flatMap(({ rows, count }) => {
    const last = rows.at(-1);
    return last === undefined || count <= rows.length ? [] : [last.bytes];
  });
  return ends.toSorted(compareBytes)[0] ?? null;
}

/** Merges the nodes' responses into one page of the store table. */
export function storePageOf(
  view: ClusterView,
  responses: Responses,
  cursor: PageCursor,
): StorePage {
  const end = endOf(responses);
  const nodes = view.nodes.flatMap((node) => {
    const found = responses.get(node.nodeId);
    if (found === undefined) return [];
    const rows = found.rows.filter(({ bytes }) => end === null || compareBytes(bytes, end) <= 0);
    // Use the response's revision to compare the nodes, because a node may have applied more
    // entries since it responded.
    return [{ ...node, rows, entries: [], appliedIndex: found.revision }];
  });
  const table = storeTableOf({ ...view, nodes }, "", Infinity);
  const leaderId = leaderOf(view)?.nodeId;
  const [furthest] = [...responses].toSorted(
    ([a, { revision }], [b, other]) =>
      other.revision - revision || Number(b === leaderId) - Number(a === leaderId),
  );
  const found = nodes.find(({ nodeId }) => nodeId === furthest?.[0])?.rows.length ?? 0;
  const appliedIndex = Math.max(...view.nodes.map((node) => node.appliedIndex));
  return {
    isUncertain: !view.nodes.some(
      (node) => responses.has(node.nodeId) && node.appliedIndex === appliedIndex,
    ),
    table: { ...table, nodes: view.nodes.filter(({ nodeId }) => responses.has(nodeId)) },
    fetched: nodes.flatMap(({ rows }) => rows),
    count: cursor.before + (furthest?.[1].count ?? 0),
    next: end === null ? null : { after: end, before: cursor.before + found },
    unresponsive: view.nodes.map(({ nodeId }) => nodeId).filter((nodeId) => !responses.has(nodeId)),
  };
}

/** Fetches one page from all running nodes in parallel, omitting those that do not respond. */
export async function fetchPage(
  view: ClusterView,
  { readKeys }: Pick<ClusterCommands, "readKeys">,
  query: { readonly prefix: string; readonly cursor: PageCursor },
  signal: AbortSignal,
): Promise<StorePage> {
  const { prefix, cursor } = query;
  const requests = view.nodes
    .filter(({ health }) => health === "running")
    .map(async ({ nodeId }) => {
      const found = await readKeys(nodeId, { prefix, after: cursor.after }, signal);
      return found === null ? [] : [[nodeId, found] as const];
    });
  return storePageOf(view, new Map((await Promise.all(requests)).flat()), cursor);
}

/**
 * Returns the bytes of a shortened key, or of its value if that is given. Returns null if neither
 * the fetched page nor a running node has them.
 */
export async function findBytes(
  view: ClusterView,
  { readKeys }: Pick<ClusterCommands, "readKeys">,
  page: StorePage | null,
  { key, value }: { readonly key: string; readonly value?: string | undefined },
): Promise<Uint8Array | null> {
  const matches = (row: RowView): boolean =>
    row.key === key && (value === undefined || row.value === value);
  let found = page?.fetched.find(matches);
  const node = view.nodes.find(({ health, rows }) => health === "running" && rows.some(matches));
  if (found === undefined && node !== undefined) {
    // An observed key is among the node's first keys, so it is on the first page of any prefix.
    const { head, tail } = parseLabel(key);
    const query = { prefix: head, after: null, ...(tail === null && { limit: 1 }) };
    found = (await readKeys(node.nodeId, query, new AbortController().signal))?.rows.find(matches);
  }
  return (value === undefined ? found?.bytes : found?.valueBytes) ?? null;
}
