/**
 * Returns a fixed-window counter for rate limits. A call counts one event, and returns the count of
 * its window. A clock that goes back by a window's length also starts a new window.
 */
export function createWindowCounter(windowMs: number): (nowMs: number) => number {
  let [startMs, count] = [-Infinity, 0];
  return (nowMs) => {
    if (Math.abs(nowMs - startMs) >= windowMs) [startMs, count] = [nowMs, 0];
    count += 1;
    return count;
  };
}
