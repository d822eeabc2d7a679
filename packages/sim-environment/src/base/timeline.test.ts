/** Tests the ordering of tasks on the virtual timeline. */
import { expect, test } from "vitest";
import { createRng } from "./rng.ts";
import { Timeline } from "./timeline.ts";

test("the timeline runs tasks by due time and breaks ties by scheduling order", () => {
  const timeline = new Timeline();
  const ran: string[] = [];
  timeline.after(20, () => ran.push("20 first"));
  timeline.after(10, () => {
    ran.push("10");
    timeline.after(10, () => ran.push("20 third"));
    timeline.soon(() => ran.push("10 soon"));
    timeline.after(0, () => ran.push("10 zero delay"));
  });
  timeline.after(20, () => ran.push("20 second"));
  while (timeline.step(100));
  expect(ran).toEqual(["10", "10 soon", "10 zero delay", "20 first", "20 second", "20 third"]);
  expect(timeline.nowUs()).toBe(100);
});

test("step() advances the clock to its limit without running tasks that are due later", () => {
  const timeline = new Timeline();
  let ran = false;
  timeline.after(50, () => {
    ran = true;
  });
  expect(timeline.step(49)).toBe(false);
  expect([ran, timeline.nowUs()]).toEqual([false, 49]);
  expect(timeline.step(50)).toBe(true);
  expect([ran, timeline.nowUs()]).toEqual([true, 50]);
});

test("the timeline orders thousands of tasks like a stable sort by due time", () => {
  const rng = createRng(7);
  const timeline = new Timeline();
  const expected: { time: number; name: number }[] = [];
  const ran: number[] = [];
  for (let name = 0; name < 5000; name += 1) {
    const time = rng.integer(0, 300);
    expected.push({ time, name });
    timeline.after(time, () => ran.push(name));
  }
  while (timeline.step(1000));
  const sorted = expected.toSorted((left, right) => left.time - right.time);
  expect(ran).toEqual(sorted.map(({ name }) => name));
  expect(timeline.stepCount).toBe(5000);
});
