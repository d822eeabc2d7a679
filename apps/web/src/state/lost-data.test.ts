/** Tests when the page says that a majority has lost its data. */
import { EMPTY_NODE, type NodeView } from "@raftarium/observer";
import { clusterOf, health } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { findLostMajority } from "./lost-data.ts";

const EMPTY = {};
const configuration = { ...EMPTY_NODE.configuration, voters: [1, 2, 3] };
const INTACT = { configuration, term: 1, lastIndex: 1, lastTerm: 1 };

test.each<[string, Partial<NodeView>[], number[]]>([
  ["two of three are empty", [EMPTY, EMPTY, INTACT], [1, 2]],
  ["all are empty", [EMPTY, EMPTY, EMPTY], [1, 2, 3]],
  ["one of three is empty", [EMPTY, INTACT, INTACT], []],
])("the lost majority is found correctly if %s", (_, nodes, expected) => {
  expect(findLostMajority(clusterOf(nodes))).toEqual(expected);
});

test("no majority is lost while a node has not reported its state", () => {
  expect(findLostMajority(clusterOf([EMPTY], [[2, health("starting")]]))).toEqual([]);
});
