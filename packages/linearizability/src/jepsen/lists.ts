/**
 * Infers the states of append-only lists. An append does not return the previous list, but reads
 * return the whole list, so the longest read shows which elements preceded each append.
 */
import type { Value } from "../history.ts";
import { HistoryError } from "../history-file.ts";
import { isList, formatDatum, type JepsenDatum } from "./datum.ts";
import type { DecomposedCall } from "./micro-ops.ts";

/** Number of trailing elements that are shown for a long list. */
const NAMED_MAX = 8;

export class AppendLists {
  /** The longest list that was read for each key. */
  readonly #longest = new Map<string, readonly string[]>();
  readonly #positions = new Map<string, ReadonlyMap<string, number>>();

  /** @throws HistoryError if a read of an appended key returned something other than a list. */
  constructor(calls: readonly DecomposedCall[]) {
    const seen: { readonly key: string; readonly value: JepsenDatum; readonly line: number }[] = [];
    for (const { call, steps } of calls) {
      for (const step of steps) {
        if (step.kind === "append" && call.outcome !== "fail") this.#longest.set(step.key, []);
        if (step.kind === "read" && call.outcome === "ok") {
          seen.push({ ...step, line: call.completion.line });
        }
      }
    }
    for (const { key, value, line } of seen) {
      const length = this.#longest.get(key)?.length;
      if (length === undefined || value === null || value === "") continue;
      if (!isList(value)) {
        throw new HistoryError(
          line,
          "expected a list from this read of an appended key, got a single value: appends to strings " +
            "are not supported, so record each read as a list of the appended elements",
        );
      }
      if (value.length > length) this.#longest.set(key, value.map(formatDatum));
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
