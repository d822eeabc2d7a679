/** Overlaps the requests of an import, because either cluster may be far away. */

/**
 * Calls `act` for each item, with at most `concurrency` calls in flight. Rejects only after every
 * call has ended, so that no write is still in flight when the import starts over.
 */
export async function forEachConcurrently<Item>(
  items: readonly Item[],
  concurrency: number,
  act: (item: Item) => Promise<unknown>,
): Promise<void> {
  const remaining = items.values();
  const workers = Array.from({ length: Math.min(concurrency, items.length) }, async () => {
    for (const item of remaining) await act(item);
  });
  await Promise.allSettled(workers);
  await Promise.all(workers);
}
