/** The state machines side by side: keys are rows, nodes are columns. Pure. */
import {
  ROWS_IN_VIEW_MAX,
  leaderOf,
  type ClusterNode,
  type ClusterView,
  type KeyWrite,
} from "@raftarium/observer";

/**
 * How a node's value compares with that of the node that has applied most: `same`; `older` or
 * `missing`, since it has yet to apply what the other has; `differs`, though it has applied as much.
 */
export type CellState = "same" | "older" | "missing" | "differs";

export interface StoreCell {
  readonly nodeId: number;
  /** null: it has no such key. */
  readonly value: string | null;
  readonly state: CellState;
  /** The value that the log will give this key once it is applied; `null` for a deletion. */
  readonly coming: string | null | undefined;
}

export interface StoreRow {
  readonly key: string;
  /** At the node that has applied most. */
  readonly value: string | null;
  /** As in a cell. */
  readonly coming: string | null | undefined;
  readonly cells: readonly StoreCell[];
}

export interface StoreTable {
  readonly nodes: readonly ClusterNode[];
  readonly rows: readonly StoreRow[];
}

/** What a node will certainly do to its keys with entries that it has yet to apply, in their order. */
function comingTo({ entries, appliedIndex }: ClusterNode): readonly KeyWrite[] {
  return entries.flatMap(({ index, intent }) => {
    if (index <= appliedIndex || intent === undefined || intent.conditional) return [];
    return intent.writes.filter(
      ({ scope, deletes, value }) => scope === "one" && (deletes || value !== null),
    );
  });
}

/** @param prefix only the keys that begin with it. */
export function storeTableOf(
  view: ClusterView,
  prefix = "",
  rowsMax = ROWS_IN_VIEW_MAX,
): StoreTable {
  /** Who has applied most; if more than one has, the leader. */
  const reference = view.nodes.reduce(
    (most, node) => (most === undefined || node.appliedIndex > most.appliedIndex ? node : most),
    leaderOf(view),
  );
  if (reference === undefined) return { nodes: [], rows: [] };
  const stores = view.nodes.map((node) => ({
    node,
    values: new Map(node.rows.map(({ key, value }) => [key, value])),
    coming: comingTo(node),
  }));
  const keys = new Set(
    stores.flatMap(({ values, coming }) => [
      ...values.keys(),
      ...coming.filter(({ deletes }) => !deletes).map(({ key }) => key),
    ]),
  );
  const rows = [...keys]
    .filter((key) => key.startsWith(prefix))
    .toSorted((a, b) => (a < b ? -1 : 1))
    .slice(0, rowsMax)
    .map((key): StoreRow => {
      const expected = reference.rows.find((row) => row.key === key)?.value ?? null;
      const cells = stores.map(({ node, values, coming }): StoreCell => {
        const value = values.get(key) ?? null;
        const late = value === null ? "missing" : "older";
        const differs = node.appliedIndex >= reference.appliedIndex ? "differs" : late;
        const state = value === expected ? "same" : differs;
        const write = coming.findLast((other) => other.key === key);
        return { nodeId: node.nodeId, value, state, coming: write?.value };
      });
      const coming = cells.find(({ nodeId }) => nodeId === reference.nodeId)?.coming;
      return { key, value: expected, coming, cells };
    });
  return { nodes: view.nodes, rows };
}
