/** Adaptive batching of the node's deferred work. */

/**
 * Returns the node's `defer` function. Under concurrent load, tasks wait for the next turn of the
 * event loop, so that many requests share one WAL write and one message. A lone task has nothing to
 * be batched with, so it runs right after the current callback.
 */
export function createDefer(): (task: () => void) => void {
  let forNextTurn: (() => void)[] = [];
  let count = 0;
  let busy = false;
  const beginTurn = (): void => {
    busy = count > 1;
    count = 0;
    const tasks = forNextTurn;
    forNextTurn = [];
    for (const task of tasks) task();
  };
  return (task) => {
    count += 1;
    if (count === 1) setImmediate(beginTurn);
    if (busy || count > 1) forNextTurn.push(task);
    else process.nextTick(task);
  };
}
