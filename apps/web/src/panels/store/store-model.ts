/** The pure model of the store table, which has one row per key and one column per node. */
import { bytesOf, labelStartsWith, nameOf, parseLabel } from "@raftarium/bytes";
import {
  ROWS_IN_VIEW_MAX,
  leaderOf,
  termAt,
  type ClusterNode,
  type ClusterView,
  type EntryView,
  type KeyWrite,
} from "@raftarium/observer";

/**
 * Compares a node's value with that of the reference node, which has the highest applied index.
 * `older` and `missing` mean that the node lags. `differs` means that the values disagree at the
 * same applied index.
 */
export type CellState = "same" | "older" | "missing" | "differs";

export interface StoreCell {
  readonly nodeId: number;
  /** The node's value, or null if it does not have the key. */
  readonly value: string | null;
  readonly state: CellState;
  /**
   * The key's value once the node has applied the rest of its log: null if the key will be deleted,
   * or undefined if it will not change.
   */
  readonly pending: string | null | undefined;
}

export interface StoreRow {
  readonly key: string;
  /** The value on the reference node, or null if it does not have the key. */
  readonly value: string | null;
  /** The value after the reference node applies the rest of its log. See `StoreCell.pending`. */
  readonly pending: string | null | undefined;
  readonly cells: readonly StoreCell[];
}

export interface StoreTable {
  readonly nodes: readonly ClusterNode[];
  readonly rows: readonly StoreRow[];
}

/** Returns true if a node has committed another entry at this index, or a newer one before it. */
function cannotCommit({ nodes }: ClusterView, { index, term }: EntryView): boolean {
  return nodes.some((node) =>
    index <= node.commitIndex
      ? (termAt(node, index) ?? term) !== term
      : (termAt(node, node.commitIndex) ?? term) > term,
  );
}

/** Returns the unconditional single-key writes that a node may still apply, in log order. */
function unappliedWrites(
  view: ClusterView,
  { entries, appliedIndex }: ClusterNode,
): readonly KeyWrite[] {
  return entries.flatMap((entry) => {
    const { index, intent } = entry;
    if (index <= appliedIndex || intent?.conditional !== false || cannotCommit(view, entry))
      return [];
    return intent.writes.filter(
      ({ scope, deletes, value }) => scope === "one" && (deletes || value !== null),
    );
  });
}

/** Returns a string that sorts like the bytes of a key, as far as its label shows them. */
function orderOf(label: string): string {
  const { head, tail } = parseLabel(label);
  return nameOf(head) + (tail === null ? "" : tail + label);
}

/** Builds the store table for the keys that start with `prefix`, or may do so if they are shortened. */
export function storeTableOf(
  view: ClusterView,
  prefix = "",
  rowsMax = ROWS_IN_VIEW_MAX,
): StoreTable {
  /** The node with the highest applied index. The leader wins ties. */
  const reference = view.nodes.reduce(
    (most, node) => (most === undefined || node.appliedIndex > most.appliedIndex ? node : most),
    leaderOf(view),
  );
  if (reference === undefined) return { nodes: [], rows: [] };
  const stores = view.nodes.map((node) => ({
    node,
    values: new Map(node.rows.map(({ key, value }) => [key, value])),
    pending: unappliedWrites(view, node),
  }));
  const keys = new Set(
    stores.flatMap(({ values, pending }) => [
      ...values.keys(),
      ...pending.filter(({ deletes }) => !deletes).map(({ key }) => key),
    ]),
  );
  const rows = [...keys]
    .filter((key) => prefix === "" || labelStartsWith(key, bytesOf(prefix)) !== "no")
    .map((key) => ({ key, order: orderOf(key) }))
    .toSorted((a, b) => (a.order < b.order ? -1 : 1))
    .slice(0, rowsMax)
    .map(({ key }): StoreRow => {
      const expected = reference.rows.find((row) => row.key === key)?.value ?? null;
      const cells = stores.map(({ node, values, pending }): StoreCell => {
        const value = values.get(key) ?? null;
        const late = value === null ? "missing" : "older";
        const differs = node.appliedIndex >= reference.appliedIndex ? "differs" : late;
        const state = value === expected ? "same" : differs;
        const write = pending.findLast((other) => other.key === key);
        return { nodeId: node.nodeId, value, state, pending: write?.value };
      });
      const pending = cells.find(({ nodeId }) => nodeId === reference.nodeId)?.pending;
      return { key, value: expected, pending, cells };
    });
  return { nodes: view.nodes, rows };
}
