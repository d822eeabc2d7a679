/** Search and insertion for arrays that are sorted in ascending order. */

/** Returns the index of the first item whose key is not less than `value`, using binary search. */
export function lowerBound<Item>(
  items: readonly Item[],
  value: number,
  keyOf: (item: Item) => number,
  from = 0,
): number {
  let [low, high] = [from, items.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (keyOf(items[middle] as Item) < value) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * Inserts an item in sorted order, searching from the end because timestamps are only slightly out
 * of order.
 */
export function insertSorted<Item>(items: Item[], item: Item, keyOf: (item: Item) => number): void {
  const key = keyOf(item);
  let at = items.length;
  while (at > 0 && keyOf(items[at - 1] as Item) > key) at -= 1;
  if (at === items.length) items.push(item);
  else items.splice(at, 0, item);
}
