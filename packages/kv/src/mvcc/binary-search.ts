/** Binary search over a sorted array. */

/**
 * Binary search: returns the number of leading items for which `holds` is true. Those items must
 * precede all others.
 */
export function partitionPoint<Item>(
  items: readonly Item[],
  holds: (item: Item) => boolean,
): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(items[middle] as Item)) low = middle + 1;
    else high = middle;
  }
  return low;
}
