/** Counts in English text. */

/** Formats a count with its noun, such as "1 change" or "3 changes". */
export function pluralize(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}
