/** Wraps the generators of `subscribe` and `commands`, whose `next` may wait forever. */

/**
 * Returns an iterator whose `return` also ends a pending `next`, which a generator's does not.
 *
 * @param generate gets a signal that is aborted with the caller's, and when the iteration has ended
 */
export function createAbortableIterator<Value>(
  generate: (signal: AbortSignal) => AsyncGenerator<Value, void>,
  signal: AbortSignal | undefined,
): AsyncIterableIterator<Value> {
  const ended = new AbortController();
  const values = generate(
    signal === undefined ? ended.signal : AbortSignal.any([signal, ended.signal]),
  );
  const onError = (error: unknown): IteratorResult<Value> => {
    if (ended.signal.aborted) return { done: true, value: undefined };
    ended.abort();
    throw error;
  };
  return {
    next: () => values.next().catch(onError),
    return: () => (ended.abort(), values.return()),
    [Symbol.asyncIterator]() {
      return this;
    },
  };
}
