/** Counts in English text. */

/** Returns the form of a word that agrees with a count, such as "node" or "nodes". */
export function agree(count: number, singular: string, plural = `${singular}s`): string {
  return count === 1 ? singular : plural;
}

/** Formats a count with its noun, such as "1 change" or "3 entries". */
export function pluralize(count: number, noun: string, plural?: string): string {
  return `${count} ${agree(count, noun, plural)}`;
}
