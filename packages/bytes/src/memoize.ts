/** Single-entry memoization for functions of one argument. */

/** Memoizes a function's most recent result, so that repeating a call with one argument is free. */
export function memoizeLast<Argument, Result>(
  compute: (argument: Argument) => Result,
): (argument: Argument) => Result {
  let latest: { readonly argument: Argument; readonly result: Result } | null = null;
  return (argument) => {
    if (latest === null || latest.argument !== argument) {
      latest = { argument, result: compute(argument) };
    }
    return latest.result;
  };
}
