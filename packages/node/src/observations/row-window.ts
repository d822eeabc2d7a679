/**
 * Tracks the state machine rows that observers see, and their changes since the last observation.
 * The state machine decides how rows are labeled and ordered. Only a change in plain text, which is
 * its own label and sorts like its bytes, is reported without asking the machine for its rows.
 */
import { ROWS_IN_VIEW_MAX, type RowView } from "@raftarium/observer";
import type { Change, StateRow } from "../ports.ts";
import { nameOf } from "@raftarium/bytes";

const PLAIN_LENGTH_MAX = 64;
/** Printable ASCII without a backslash, and without a space at either end. */
const PLAIN = /^(?! )[ -[\]-~]*(?<! )$/u;

function plainTextOf(bytes: Uint8Array): string | undefined {
  if (bytes.length > PLAIN_LENGTH_MAX) return undefined;
  const text = nameOf(bytes);
  return PLAIN.test(text) ? text : undefined;
}

export class RowWindow {
  /** The visible rows as of the last observation. */
  #rows = new Map<string, string | null>();
  /** The last visible key, if the window is full and that key is plain text. */
  #lastKey: string | undefined;
  /** The latest unreported value of each changed key, or null if the key was deleted. */
  #pending = new Map<string, string | null>();
  /** True if `#pending` lacks a change, so that all visible rows must be reloaded. */
  #isStale = false;

  /** Replaces the visible rows and discards pending changes. */
  reset(rows: readonly RowView[]): void {
    this.#rows = new Map(rows.map(({ key, value }) => [key, value]));
    const last = rows[ROWS_IN_VIEW_MAX - 1]?.key;
    const isLast = last !== undefined && PLAIN.test(last) && rows.every(({ key }) => key <= last);
    this.#lastKey = isLast ? last : undefined;
    this.#pending.clear();
    this.#isStale = false;
  }

  clear(): void {
    this.reset([]);
  }

  record(changes: readonly Change[], isPartial = false): void {
    this.#isStale ||= isPartial;
    const last = this.#lastKey;
    for (const change of changes) {
      if (this.#isStale) return;
      if (last !== undefined && nameOf(change.key.subarray(0, last.length + 1)) > last) continue;
      const key = plainTextOf(change.key);
      const value = change.value && plainTextOf(change.value);
      if (key === undefined || value === undefined) this.#isStale = true;
      else this.#pending.set(key, value);
    }
  }

  /**
   * Returns the rows that changed since the last call.
   *
   * @param firstRows returns the state machine's first rows. It is called only if the window is
   *   stale, or if keys may enter or leave a full window.
   */
  take(firstRows: () => readonly StateRow[]): readonly RowView[] {
    const changed = Array.from(this.#pending, ([key, value]) => ({ key, value }));
    const moved = changed.filter(({ key, value }) => value === null || !this.#rows.has(key)).length;
    const mayShift = moved > 0 && this.#rows.size + moved >= ROWS_IN_VIEW_MAX;
    if (this.#isStale || mayShift) return this.#reload(firstRows());
    for (const { key, value } of changed) {
      if (value === null) this.#rows.delete(key);
      else this.#rows.set(key, value);
    }
    this.#pending.clear();
    return changed;
  }

  /**
   * Resets the window and returns the rows that differ, plus a deletion for each key that is no
   * longer visible.
   */
  #reload(rows: readonly StateRow[]): readonly RowView[] {
    const before = this.#rows;
    this.reset(rows);
    const removed = [...before.keys()]
      .filter((key) => !this.#rows.has(key))
      .map((key) => ({ key, value: null }));
    return [...rows.filter(({ key, value }) => before.get(key) !== value), ...removed];
  }
}
