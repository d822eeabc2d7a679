/** Tests the assignment of operations to lanes in the HTML report. */
import { expect, test } from "vitest";
import type { Operation } from "../history.ts";
import { okOperation, unansweredOperation, put as write } from "../testing/operations.ts";
import { assignLanes } from "./lanes.ts";

const put = (client: number, call: number, end: number | null): Operation =>
  end === null
    ? unansweredOperation(client, call, write("1"))
    : okOperation(client, call, end, write("1"));

test("sequential operations share a lane, and overlapping ones get separate lanes", () => {
  const { laneByOperation, counts } = assignLanes([
    put(1, 10, 20),
    put(1, 15, 30),
    put(1, 20, 25),
    put(2, 12, 40),
  ]);
  expect(laneByOperation).toEqual([0, 1, 0, 0]);
  expect([...counts]).toEqual([
    [1, 2],
    [2, 1],
  ]);
});

test("lanes are assigned by call time, regardless of the order in the history", () => {
  expect(assignLanes([put(1, 15, 30), put(1, 10, 20)]).laneByOperation).toEqual([1, 0]);
});

test("an operation without a response never frees its lane for later operations", () => {
  expect(assignLanes([put(1, 10, null), put(1, 50, 60), put(1, 70, 80)]).laneByOperation).toEqual([
    0, 1, 1,
  ]);
});

test("operations that are called at the same instant get separate lanes", () => {
  expect(assignLanes([put(1, 10, 10), put(1, 10, 10), put(1, 10, 20)]).laneByOperation).toEqual([
    0, 1, 2,
  ]);
});

test("a client gets at most 12 lanes, after which the lane that ends first is reused", () => {
  const many = Array.from({ length: 100 }, (_, at) => put(1, at, 1000 - at));
  const { laneByOperation, counts } = assignLanes(many);
  expect(counts.get(1)).toBe(12);
  expect(laneByOperation.slice(0, 14)).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 11, 11]);
});
