/**
 * Generator-based coroutines over callbacks. `yield* wait(begin)` resumes synchronously when
 * `begin` calls back. If it never does, as after a fatal storage error, the coroutine never
 * resumes.
 */

export type Coroutine<Result = void> = Generator<AsyncOperation, Result, unknown>;

type AsyncOperation = (next: (value: unknown) => void) => void;

export function* wait<Value = void>(
  begin: (next: (value: Value) => void) => void,
): Coroutine<Value> {
  return (yield begin) as Value;
}

export function run<Result>(coroutine: Coroutine<Result>, done: (result: Result) => void): void {
  const resume = (value?: unknown): void => {
    const step = coroutine.next(value);
    if (step.done === true) done(step.value);
    else step.value(resume);
  };
  resume();
}

/**
 * Closes files in order and ignores errors, which is safe only for files without unsynced data that
 * matters.
 */
export function* closeAll(
  files: Iterable<{ close(done: () => void): void } | null | undefined>,
): Coroutine {
  for (const file of files) if (file) yield* wait((next) => file.close(() => next()));
}
