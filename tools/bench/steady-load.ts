/** Sends requests at a fixed rate in the background of a measurement. */

/** Without this limit, a slow host would build up a backlog that dominates the measurement. */
const IN_FLIGHT_MAX = 32;

/**
 * Calls `send` at a fixed rate until `measure` ends. Adds the achieved rate to the result, so that
 * failed or delayed requests are visible.
 */
export async function withSteadyLoad<Result extends object>(
  perSecond: number,
  send: (at: number) => Promise<unknown>,
  measure: () => Promise<Result>,
): Promise<Result & { readonly writesPerSecond: number }> {
  const startMs = performance.now();
  const elapsedSeconds = (): number => (performance.now() - startMs) / 1000;
  const outcomes: Promise<boolean>[] = [];
  let settledCount = 0;
  const timer = setInterval(() => {
    const dueCount = Math.min(elapsedSeconds() * perSecond, settledCount + IN_FLIGHT_MAX);
    while (outcomes.length < dueCount) {
      const response = send(outcomes.length).finally(() => (settledCount += 1));
      outcomes.push(response.then(() => true).catch(() => false));
    }
  }, 1000 / perSecond);
  const result = await measure().finally(() => clearInterval(timer));
  const seconds = elapsedSeconds();
  const succeeded = (await Promise.all(outcomes)).filter(Boolean);
  return { ...result, writesPerSecond: succeeded.length / seconds };
}
