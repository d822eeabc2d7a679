/**
 * Tracks the state machine rows that observers see, and their changes since the last observation. A
 * change to any other row costs only a key comparison.
 */
import { ROWS_IN_VIEW_MAX, type RowView } from "@raftarium/observer";
import type { Change, StateRow } from "../ports.ts";
import { textOf } from "@raftarium/bytes";

export class RowWindow {
  /** The visible keys as of the last observation, sorted by UTF-16 code units. */
  #keys: string[] = [];
  /** The latest unreported value of each changed key, or null if the key was deleted. */
  #pending = new Map<string, Uint8Array | null>();
  /** True if a change list was incomplete, so that all visible rows must be reloaded. */
  #isStale = false;

  /** Replaces the visible rows and discards pending changes. */
  reset(rows: readonly RowView[]): void {
    this.#keys = rows.map(({ key }) => key);
    this.#pending.clear();
    this.#isStale = false;
  }

  clear(): void {
    this.reset([]);
  }

  record(changes: readonly Change[], isPartial = false): void {
    this.#isStale ||= isPartial;
    if (this.#isStale) return;
    const last = this.#keys.length < ROWS_IN_VIEW_MAX ? undefined : this.#keys.at(-1);
    for (const { key, value } of changes) {
      const text = textOf(key);
      if (last === undefined || text <= last) this.#pending.set(text, value);
    }
  }

  /**
   * Returns the rows that changed since the last call.
   *
   * @param firstRows returns the state machine's first rows. It is called only if the window is
   *   stale or must be refilled after deletes.
   */
  take(firstRows: () => readonly StateRow[]): readonly RowView[] {
    if (this.#isStale) return this.#reload(firstRows());
    if (this.#pending.size === 0) return [];
    const rows: RowView[] = [];
    const keys = new Set(this.#keys);
    const wasFull = keys.size === ROWS_IN_VIEW_MAX;
    for (const [key, value] of this.#pending) {
      rows.push({ key, value: value === null ? null : textOf(value) });
      if (value === null) keys.delete(key);
      else keys.add(key);
    }
    this.#pending.clear();
    if (wasFull && keys.size < ROWS_IN_VIEW_MAX) {
      for (const row of firstRows()) {
        if (keys.has(row.key)) continue;
        rows.push(row);
        keys.add(row.key);
      }
    }
    this.#keys = [...keys].toSorted().slice(0, ROWS_IN_VIEW_MAX);
    return rows;
  }

  /**
   * Resets the window and returns all current rows, plus a deletion for each key that is no longer
   * visible.
   */
  #reload(rows: readonly StateRow[]): readonly RowView[] {
    const present = new Set(rows.map(({ key }) => key));
    const removed = this.#keys
      .filter((key) => !present.has(key))
      .map((key) => ({ key, value: null }));
    this.reset(rows);
    return [...rows, ...removed];
  }
}
