/** The machine's monotonic clock, microseconds: the one that every node stamps with. */
export function nowUs(): number {
  return Number(process.hrtime.bigint() / 1_000n);
}

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, ms);
  });
}

const WALL_MS_MAX = 600_000;

/** Cluster time as milliseconds on the wall, which are bounded: at speed 0.001 nobody waits so long. */
export function wallMs(clusterMs: number, speed: number): number {
  return Math.min(clusterMs / speed, WALL_MS_MAX);
}

/** Lets things take turns: each begins once the one before has ended, however it did. */
export function createTurns(): <T>(act: () => Promise<T>) => Promise<T> {
  let last: Promise<unknown> = Promise.resolve();
  return (act) => {
    const mine = last.then(act);
    last = mine.catch(() => {});
    return mine;
  };
}
