/** Tests which items Sampler selects. */
import { expect, test } from "vitest";
import { Sampler } from "./sampler.ts";

/** Offers the numbers from 1 to `count`, and returns those that the sampler admits. */
function admitted(sample: Sampler, count: number): number[] {
  const numbers: number[] = [];
  for (let number = 1; number <= count; number += 1) {
    if (sample.admits(number)) numbers.push(number);
  }
  return numbers;
}

test("a sampler admits every item while sampling is off", () => {
  const sample = new Sampler(4);
  sample.begin(false);
  expect(admitted(sample, 1000)).toHaveLength(1000);
  expect(sample.seen).toBe(1000);
});

test("a sampler admits about the target number of items, spread over the window", () => {
  const sample = new Sampler(4);
  sample.begin(true);
  admitted(sample, 1000);
  sample.begin(true);
  expect(admitted(sample, 1000)).toEqual([256, 512, 768]);
});

test("a sampler admits at most twice the target number during an unexpected burst", () => {
  const sample = new Sampler(4);
  sample.begin(true);
  expect(admitted(sample, 1000)).toHaveLength(8);
});

test("the sample at a high rate is a subset of the sample at a lower rate", () => {
  const [few, many] = [new Sampler(16), new Sampler(16)];
  few.begin(true);
  many.begin(true);
  admitted(few, 100);
  admitted(many, 900);
  few.begin(true);
  many.begin(true);
  const chosen = admitted(few, 200);
  expect(admitted(many, 200).every((number) => chosen.includes(number))).toBe(true);
});
