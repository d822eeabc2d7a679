/** Keys beyond those that are observed: asked for page by page. */
import { compareBytes } from "@raftarium/bytes";
import type { KeysFound } from "@raftarium/faults";
import { leaderOf, type ClusterView } from "@raftarium/observer";
import type { Commands } from "../../commands/types.ts";
import { storeTableOf, type StoreTable } from "./store-model.ts";

/** Where a page begins: after this key, which is so many keys from the first. */
export interface PagePlace {
  readonly after: Uint8Array | null;
  readonly before: number;
}

export const FIRST_PAGE: PagePlace = { after: null, before: 0 };

export interface StorePage {
  readonly table: StoreTable;
  /** How many keys there are, on all pages, where most is applied. */
  readonly count: number;
  /** null: this is the last page. */
  readonly next: PagePlace | null;
  /** They are left out. */
  readonly silent: readonly number[];
}

type Answers = ReadonlyMap<number, KeysFound>;

/** Up to this key all have sent what they hold; null: to the end. */
function endOf(answers: Answers): Uint8Array | null {
  const ends = [...answers.values()].flatMap(({ rows, count }) => {
    const last = rows.at(-1);
    return last === undefined || count <= rows.length ? [] : [last.bytes];
  });
  return ends.toSorted(compareBytes)[0] ?? null;
}

/** What the nodes hold, side by side, as each was when it answered. Pure. */
export function storePageOf(view: ClusterView, answers: Answers, place: PagePlace): StorePage {
  const end = endOf(answers);
  const nodes = view.nodes.flatMap((node) => {
    const found = answers.get(node.nodeId);
    if (found === undefined) return [];
    const rows = found.rows.filter(({ bytes }) => end === null || compareBytes(bytes, end) <= 0);
    // Two stores are comparable at the same revision, whatever has been applied since.
    return [{ ...node, rows, entries: [], appliedIndex: found.revision }];
  });
  const table = storeTableOf({ ...view, nodes }, "", Infinity);
  const leaderId = leaderOf(view)?.nodeId;
  const [furthest] = [...answers].toSorted(
    ([a, { revision }], [b, other]) =>
      other.revision - revision || Number(b === leaderId) - Number(a === leaderId),
  );
  const found = nodes.find(({ nodeId }) => nodeId === furthest?.[0])?.rows.length ?? 0;
  return {
    table: { ...table, nodes: view.nodes.filter(({ nodeId }) => answers.has(nodeId)) },
    count: place.before + (furthest?.[1].count ?? 0),
    next: end === null ? null : { after: end, before: place.before + found },
    silent: view.nodes.map(({ nodeId }) => nodeId).filter((nodeId) => !answers.has(nodeId)),
  };
}

/** Asks all nodes at once; whoever does not answer is left out. */
export async function askForPage(
  view: ClusterView,
  { keys }: Pick<Commands, "keys">,
  wanted: { readonly prefix: string; readonly place: PagePlace },
  signal: AbortSignal,
): Promise<StorePage> {
  const { prefix, place } = wanted;
  const asked = view.nodes
    .filter(({ health }) => health === "running")
    .map(async ({ nodeId }) => {
      const found = await keys(nodeId, { prefix, after: place.after }, signal);
      return found === null ? [] : [[nodeId, found] as const];
    });
  return storePageOf(view, new Map((await Promise.all(asked)).flat()), place);
}
