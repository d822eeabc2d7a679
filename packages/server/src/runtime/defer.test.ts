/** Tests the timing of deferred tasks. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import { createDefer } from "./defer.ts";

/** Defers `count` tasks from one callback, and returns the order in which they ran. */
async function turn(defer: (task: () => void) => void, count: number): Promise<string[]> {
  const ran: string[] = [];
  for (let nth = 1; nth <= count; nth += 1) defer(() => ran.push(`task ${nth}`));
  process.nextTick(() => ran.push("callback ended"));
  await nextTurn();
  return ran;
}

test("a single deferred task runs right after its callback, and concurrent tasks are batched", async () => {
  const defer = createDefer();
  expect(await turn(defer, 1)).toEqual(["task 1", "callback ended"]);
  // The first task runs without batching, because the previous event loop turn had only one task.
  expect(await turn(defer, 3)).toEqual(["task 1", "callback ended", "task 2", "task 3"]);
  expect(await turn(defer, 3)).toEqual(["callback ended", "task 1", "task 2", "task 3"]);
  expect(await turn(defer, 1)).toEqual(["callback ended", "task 1"]);
  expect(await turn(defer, 1)).toEqual(["task 1", "callback ended"]);
});

test("a task deferred by another task runs after those already queued", async () => {
  const defer = createDefer();
  await turn(defer, 2);
  const ran: number[] = [];
  defer(() => {
    ran.push(1);
    defer(() => ran.push(3));
  });
  defer(() => ran.push(2));
  while (ran.length < 3) await nextTurn();
  expect(ran).toEqual([1, 2, 3]);
});
