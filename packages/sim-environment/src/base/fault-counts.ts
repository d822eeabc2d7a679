/** Counts injected faults and other notable events by kind, for the summary. */

export class FaultCounts {
  readonly #counts = new Map<string, number>();

  add(kind: string): void {
    this.#counts.set(kind, (this.#counts.get(kind) ?? 0) + 1);
  }

  /** Returns the counts, sorted by kind. */
  entries(): readonly (readonly [kind: string, count: number])[] {
    return [...this.#counts].toSorted(([left], [right]) => (left < right ? -1 : 1));
  }
}

/** Returns the counts whose names have a prefix, without that prefix and in descending order. */
export function countsWithPrefix(
  counts: Iterable<readonly [string, number]>,
  prefix: string,
): [name: string, count: number][] {
  return [...counts]
    .filter(([name]) => name.startsWith(prefix))
    .map(([name, count]): [string, number] => [name.slice(prefix.length), count])
    .toSorted(([, left], [, right]) => right - left);
}
