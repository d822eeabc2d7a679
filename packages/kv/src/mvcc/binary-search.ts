/** Binary search over a sorted array. */

/**
 * Binary search: returns the number of leading items for which `holds` is true. Those items must
 * precede all others. The items before `start` count as true and are not tested.
 */
export function partitionPoint<Item>(
  items: readonly Item[],
  holds: (item: Item) => boolean,
  start = 0,
): number {
  let low = start;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(items[middle] as Item)) low = middle + 1;
    else high = middle;
  }
  return low;
}
