/**
 * A node's `defer`. What several clients ask in one turn of the event loop is gathered, and costs one
 * write and one message. Where there is one client, nothing else would come: its request goes on at
 * the end of the callback that brought it, not a turn later.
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
