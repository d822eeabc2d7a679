import { expect, test } from "vitest";
import { readExercise, parseStartingLogs } from "./read-exercise.ts";

test("the logs of Figure 7 of the paper are accepted", () => {
  const figure7 = [
    "1 1 1 4 4 5 5 6 6 6",
    "1 1 1 4 4 5 5 6 6",
    "1 1 1 4",
    "1 1 1 4 4 5 5 6 6 6 6",
    "1 1 1 4 4 5 5 6 6 6 7 7",
    "1 1 1 4 4 4 4",
    "1 1 1 2 2 2 3 3 3 3 3",
  ];
  expect(parseStartingLogs(figure7.join("\n")).map((log) => log.join(" "))).toEqual(figure7);
});

test("logs may have commas, blank lines and empty logs", () => {
  expect(parseStartingLogs(" 1, 2\r\n\n-\n1\n")).toEqual([[1, 2], [], [1]]);
});

test.each([
  ["", "one line for each of 1 to 9 nodes, but there are 0"],
  ["1\n".repeat(10), "but there are 10"],
  ["1 x", 'entry 2 of node 1 is "x"'],
  ["1\n0", 'entry 1 of node 2 is "0"'],
  ["1 ".repeat(31), "at most 30 entries in a log, but node 1 has 31"],
  ["1 3 2", "node 1 has term 2 at index 3, after term 3"],
  ["1 1 3\n1 2 3\n1", "nodes 1 and 2 both have term 3 at index 3, but differ at index 2"],
  ["1\n2\n3", "no leader could have been elected in term 3"],
  ["1 2\n1 1 2\n1", "nodes 1 and 2 differ at index 2, yet both have entries of term 2"],
])("the logs %j are rejected", (text, message) => {
  expect(() => parseStartingLogs(text)).toThrow(message);
});

const EXERCISE = {
  title: "<b>Title</b>",
  text: "Text",
  goal: { kind: "elect", nodeId: 2 },
  hints: ["a"],
};

test("readExercise keeps an exercise's text and drops unknown fields", () => {
  expect(readExercise({ ...EXERCISE, extraAction: {} }, [1, 2])).toEqual(EXERCISE);
});

test.each([
  [{ title: " " }, "a title, but it is empty"],
  [{ title: { text: "x" } }, "the title to be text"],
  [{ text: "x".repeat(2001) }, "at most 2000 characters, but it has 2001"],
  [{ goal: { kind: "toString" } }, "one of the goals"],
  [{ goal: { kind: "elect", nodeId: 3 } }, "one of the nodes 1, 2"],
  [{ hints: ["a", "b", "c", "d"] }, "at most 3 hints, but there are 4"],
])("an exercise with %j is rejected", (change, message) => {
  expect(() => readExercise({ ...EXERCISE, ...change }, [1, 2])).toThrow(message);
});
