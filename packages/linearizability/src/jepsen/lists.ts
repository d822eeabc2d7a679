/**
 * Infers the states of append-only lists. An append does not return the previous list, but reads
 * return the whole list, so the longest read shows which elements preceded each append.
 */
import type { Value } from "../history.ts";
import { isList, formatDatum, type JepsenDatum } from "./datum.ts";
import type { MicroOp } from "./micro-ops.ts";

/** Number of trailing elements that are shown for a long list. */
const NAMED_MAX = 8;

export class AppendLists {
  /** The longest list that was read for each key. */
  readonly #longest = new Map<string, readonly string[]>();
  readonly #positions = new Map<string, ReadonlyMap<string, number>>();

  /** @param completed the micro-operations of each operation that completed successfully. */
  constructor(completed: Iterable<readonly MicroOp[]>) {
    const appended = new Set<string>();
    const seen: { readonly key: string; readonly value: JepsenDatum }[] = [];
    for (const steps of completed) {
      for (const step of steps) {
        if (step.kind === "append") appended.add(step.key);
        else if (step.kind === "read") seen.push(step);
      }
    }
    for (const key of appended) this.#longest.set(key, []);
    for (const { key, value } of seen) {
      const length = this.#longest.get(key)?.length;
      if (length !== undefined && isList(value) && value.length > length) {
        this.#longest.set(key, value.map(formatDatum));
      }
    }
    for (const [key, list] of this.#longest) {
      this.#positions.set(key, new Map(list.map((element, position) => [element, position])));
    }
  }

  has(key: string): boolean {
    return this.#longest.has(key);
  }

  /**
   * Returns the list elements that precede `element`. Returns null if no read returned `element`,
   * in which case it follows all others.
   */
  before(key: string, element: string): readonly string[] | null {
    const position = this.#positions.get(key)?.get(element);
    return position === undefined ? null : this.#longest.get(key)!.slice(0, position);
  }

  all(key: string): readonly string[] {
    return this.#longest.get(key) ?? [];
  }

  /**
   * Formats a list as a value for the checker. A list is abbreviated only if it is a prefix of the
   * longest list. Such a prefix is identified by its length, so different lists always get
   * different values.
   */
  textOf(key: string, list: readonly string[]): Value {
    if (list.length === 0) return null;
    const longest = this.all(key);
    const isInOrder = list.every((element, position) => element === longest[position]);
    if (!isInOrder) return `[${list.join(" ")}]`;
    if (list.length <= NAMED_MAX) return `[${list.join(" ")}]`;
    return `[… ${list.slice(-NAMED_MAX).join(" ")}] (${list.length})`;
  }
}
