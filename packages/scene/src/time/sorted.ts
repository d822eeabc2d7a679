/** Insertion into arrays that are sorted in ascending order. */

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
