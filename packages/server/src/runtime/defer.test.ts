import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import { createDefer } from "./defer.ts";

/** Runs what was asked for in one callback, and notes when each task ran. */
async function turn(defer: (task: () => void) => void, count: number): Promise<string[]> {
  const ran: string[] = [];
  for (let nth = 1; nth <= count; nth += 1) defer(() => ran.push(`task ${nth}`));
  process.nextTick(() => ran.push("callback ended"));
  await nextTurn();
  return ran;
}

test("a single task runs as soon as its callback ends, many wait for each other", async () => {
  const defer = createDefer();
  expect(await turn(defer, 1)).toEqual(["task 1", "callback ended"]);
  // Nothing showed that the first of these would have company.
  expect(await turn(defer, 3)).toEqual(["task 1", "callback ended", "task 2", "task 3"]);
  expect(await turn(defer, 3)).toEqual(["callback ended", "task 1", "task 2", "task 3"]);
  expect(await turn(defer, 1)).toEqual(["callback ended", "task 1"]);
  expect(await turn(defer, 1)).toEqual(["task 1", "callback ended"]);
});

test("tasks that tasks ask for keep their place", async () => {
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
