/**
 * Generator-based coroutines over callbacks. `yield* wait(begin)` resumes synchronously when
 * `begin` calls back. If it never does, as after a fatal storage error, the coroutine never
 * resumes.
 */
export type Steps<Result = void> = Generator<Begin, Result, unknown>;

type Begin = (next: (value: unknown) => void) => void;

export function* wait<Value = void>(begin: (next: (value: Value) => void) => void): Steps<Value> {
  return (yield begin) as Value;
}

export function run<Result>(steps: Steps<Result>, done: (result: Result) => void): void {
  const goOn = (value?: unknown): void => {
    const step = steps.next(value);
    if (step.done === true) done(step.value);
    else step.value(goOn);
  };
  goOn();
}

/**
 * Closes files in order and ignores errors, which is safe only for files without unsynced data that
 * matters.
 */
export function* closeAll(
  files: Iterable<{ close(done: () => void): void } | null | undefined>,
): Steps {
  for (const file of files) if (file) yield* wait((next) => file.close(() => next()));
}
