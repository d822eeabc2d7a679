/** Tests how coroutines resume. */
import { expect, test } from "vitest";
import { spawn, waitFor } from "./coroutine.ts";

test("operations that end at once do not grow the stack", () => {
  let sum = 0;
  function* add() {
    for (let count = 0; count < 100_000; count += 1)
      sum += yield* waitFor<number>((resolve) => resolve(1));
  }
  spawn(add());
  expect(sum).toBe(100_000);
});

test("a second call of an earlier callback does not end a later wait", () => {
  const callbacks: ((value: string) => void)[] = [];
  const next = () => waitFor<string>((resolve) => callbacks.push(resolve));
  function* twice() {
    return [yield* next(), yield* next()];
  }
  const results: unknown[] = [];
  spawn(twice(), (result) => results.push(result));
  callbacks[0]!("first");
  callbacks[0]!("late");
  callbacks[1]!("second");
  expect(results).toEqual([["first", "second"]]);
});

test("an error reaches onError, or else the caller", () => {
  const error = new Error("broken");
  const failing = () =>
    waitFor(() => {
      throw error;
    });
  const errors: unknown[] = [];
  spawn(failing(), undefined, (thrown) => errors.push(thrown));
  expect(errors).toEqual([error]);
  expect(() => spawn(failing())).toThrow(error);
});
