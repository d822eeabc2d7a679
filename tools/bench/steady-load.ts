/** Sends requests at a fixed rate in the background of a measurement. */

/**
 * Calls `send` at a fixed rate, without waiting for responses, until `measure` ends. Adds the
 * achieved rate to the result, so that failed requests are visible.
 */
export async function withSteadyLoad<Result extends object>(
  perSecond: number,
  send: (at: number) => Promise<unknown>,
  measure: () => Promise<Result>,
): Promise<Result & { readonly writesPerSecond: number }> {
  const startMs = performance.now();
  const elapsedSeconds = (): number => (performance.now() - startMs) / 1000;
  const outcomes: Promise<boolean>[] = [];
  const timer = setInterval(() => {
    while (outcomes.length < elapsedSeconds() * perSecond)
      outcomes.push(
        send(outcomes.length).then(
          () => true,
          () => false,
        ),
      );
  }, 1000 / perSecond);
  const result = await measure().finally(() => clearInterval(timer));
  const seconds = elapsedSeconds();
  const succeeded = (await Promise.all(outcomes)).filter(Boolean);
  return { ...result, writesPerSecond: succeeded.length / seconds };
}
