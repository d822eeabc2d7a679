/** Tests how the voters' checksums and clocks are counted. */
import { expect, test } from "vitest";
import {
  CHANGED_CHECKSUM,
  REJECTED_CHECKSUM,
  UNCHANGED_CHECKSUM,
  checksumOf,
} from "../../values/checksums.ts";
import { agreedOffsetOf } from "../switches/clock.ts";
import { tally } from "./votes.ts";

const THREE = { voters: [1, 2, 3], votersOutgoing: [], learners: [], addresses: {} };
const votesOf = (lists: number[][]) => lists.map((list, at) => [at + 1, list] as const);

test.each([
  ["a majority outvotes the leader", [[7], [8], [8]], [8], -1],
  ["a tie confirms nothing", [[7], [8]], [0], 0],
  ["an unknown checksum supports no other", [[7], [0]], [0], -1],
  [
    "an outvoted replica has no later vote",
    [
      [9, 7],
      [7, 9],
      [7, 7],
    ],
    [7, 0],
    1,
  ],
  ["a write of an equal value is no tie", [[CHANGED_CHECKSUM], [UNCHANGED_CHECKSUM]], [0], -1],
  ["a write and a rejection are a tie", [[CHANGED_CHECKSUM], [REJECTED_CHECKSUM]], [0], 0],
])("%s", (_, lists, values, tiedAt) => {
  expect(tally(THREE, votesOf(lists), values.length)).toMatchObject({ values, tiedAt });
});

test("joint consensus needs a majority of both sets of voters", () => {
  const joint = { ...THREE, votersOutgoing: [3, 4, 5] };
  expect(tally(joint, votesOf([[7], [7], [7]]), 1).values).toEqual([0]);
  expect(tally(joint, votesOf([[7], [7], [7], [7]]), 1).values).toEqual([7]);
});

test("small numbers, strings and bytes all give distinct checksums", () => {
  const hashes = [0, 1, 2, 3, 2 ** 32, "ab", "ac", Buffer.of(1), Buffer.of(2)];
  expect(new Set(hashes.map(checksumOf)).size).toBe(hashes.length);
  expect(() => checksumOf(Promise.resolve(1))).toThrow("expected a hash");
});

test.each([
  ["the leader is ahead of two others", [0, -1e9, -1e9], -1e9, -1e9],
  ["the leader is behind two others", [0, 1e9, 1e9], 1e9, 1e9],
  ["the only other clock is ahead", [0, 1e9], 0, 0],
  ["the only other clock is behind the log", [0, -1e9], 0, 0],
  ["the wrong clock has already frozen the time", [0, -1e9, -1e9], 0, -1e9],
])("the right clock counts if %s", (_, offsetsMs, loggedOffsetMs, expected) => {
  expect(agreedOffsetOf(offsetsMs, loggedOffsetMs, 0)).toBe(expected);
});

test("a delayed report does not make the only right clock look behind the log", () => {
  expect(agreedOffsetOf([0, -1e9 - 4400], -1e9, 4400)).toBe(-1e9 - 4400);
});
