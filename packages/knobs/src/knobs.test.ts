/** Tests that knobs change only for the duration of a function. */
import { expect, test } from "vitest";
import { knob, listKnobs, withKnobs } from "./knobs.ts";

const knobs = [knob("second", 200, [2]), knob("first", 100, [1]), knob("first", 100, [1])];
const values = (): number[] => knobs.map(({ value }) => value);

test("a value applies to every loaded copy of a knob, and to no other knob", () => {
  expect(withKnobs({ first: 0 }, values)).toEqual([200, 0, 0]);
  expect(values()).toEqual([200, 100, 100]);
});

test("the production values are restored if the function throws", () => {
  expect(() => withKnobs({ second: 2 }, () => expect.unreachable("failure"))).toThrow("failure");
  expect(values()).toEqual([200, 100, 100]);
});

test("the list depends neither on the order of declarations nor on copies", () => {
  // Other test files in this process may have declared knobs too.
  const listed = listKnobs().filter((each) => knobs.includes(each));
  expect(listed.map(({ name }) => name)).toEqual(["first", "second"]);
});
