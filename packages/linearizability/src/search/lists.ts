/** Changes the search's short lists in place. Unlike `splice`, these functions allocate no result. */

export function insertAt(list: number[], position: number, item: number): void {
  list.push(item);
  for (let at = list.length - 1; at > position; at -= 1) list[at] = list[at - 1]!;
  list[position] = item;
}

/** Returns false if the list did not contain the item. */
export function removeFrom(list: number[], item: number): boolean {
  const position = list.indexOf(item);
  if (position === -1) return false;
  for (let at = position + 1; at < list.length; at += 1) list[at - 1] = list[at]!;
  list.pop();
  return true;
}
