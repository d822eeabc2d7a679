/** Lists the first keys of the store and their values for observers. */
import { labelOf } from "@raftarium/bytes";
import { visitRange } from "../mvcc/range.ts";
import type { Store } from "../mvcc/store.ts";
import { WorkBudget, runToCompletion } from "../steps.ts";
import type { KeyValue } from "../types.ts";

type Row = Record<"key" | "value", string>;

const ALL_KEYS = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) };

/** The rows that each store returned last. They are reused, because a label hashes the whole value. */
const lastRows = new WeakMap<Store, ReadonlyMap<string, Row>>();

export function rowsOf(store: Store, rowsMax: number): Row[] {
  if (rowsMax <= 0) return [];
  const rows = new Map<string, Row>();
  const add = (kv: KeyValue): boolean => {
    const key = labelOf(kv.key);
    const version = `${kv.modRevision} ${key}`;
    rows.set(version, lastRows.get(store)?.get(version) ?? { key, value: labelOf(kv.value) });
    return rows.size < rowsMax;
  };
  runToCompletion(visitRange(store, ALL_KEYS, store.revision, new WorkBudget(), add));
  lastRows.set(store, rows);
  return [...rows.values()];
}
