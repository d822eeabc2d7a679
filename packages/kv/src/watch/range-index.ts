/** An index from keys to the watches whose ranges contain them. */
import { IntervalTree } from "@flatten-js/interval-tree";

/** A key range as names (see `nameOf`). */
export interface NamedRange {
  readonly start: string;
  /** The exclusive end, `UNBOUNDED_END` if the range has none, or null for a single key. */
  readonly end: string | null;
}

/** Sorts after every name, because the characters of a name are bytes. */
export const UNBOUNDED_END = "\u0100";

/** The items that have the same range. A key is matched once for all of them. */
export interface RangeGroup<Item> extends NamedRange {
  readonly items: Set<Item>;
}

const NO_GROUPS: readonly never[] = [];

export class RangeIndex<Item extends NamedRange> {
  /** All groups by `idOf`. The id of a single key is its name. */
  readonly #groups = new Map<string, RangeGroup<Item>>();
  /** The groups that cover more than one key. The tree's intervals include their ends. */
  readonly #tree = new IntervalTree<RangeGroup<Item>>();

  get isEmpty(): boolean {
    return this.#groups.size === 0;
  }

  add(item: Item): void {
    const id = idOf(item);
    let group = this.#groups.get(id);
    if (group === undefined) {
      const { start, end } = item;
      group = { start, end, items: new Set() };
      this.#groups.set(id, group);
      if (end !== null && start < end) this.#tree.insert([start, end], group);
    }
    group.items.add(item);
  }

  delete(item: Item): void {
    const id = idOf(item);
    const group = this.#groups.get(id);
    if (group?.items.delete(item) !== true || group.items.size > 0) return;
    this.#groups.delete(id);
    const { start, end } = group;
    if (end !== null && start < end) this.#tree.remove([start, end], group);
  }

  /** Returns the groups whose range contains the key, in O(log n) time for each result. */
  groupsOf(name: string): readonly RangeGroup<Item>[] {
    const ofKey = this.#groups.get(name);
    if (this.#tree.isEmpty()) return ofKey === undefined ? NO_GROUPS : [ofKey];
    const found: RangeGroup<Item>[] = this.#tree.search([name, name]);
    const groups = found.filter(({ end }) => end !== name);
    if (ofKey !== undefined) groups.push(ofKey);
    return groups;
  }

  /** Yields all items. The index may change during the iteration. */
  *items(): Generator<Item, void, undefined> {
    for (const { items } of this.#groups.values()) yield* items;
  }
}

function idOf({ start, end }: NamedRange): string {
  return end === null ? start : start + UNBOUNDED_END + end;
}
