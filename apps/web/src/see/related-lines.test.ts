/** Tests for matching the lines that a program printed to Raft events. */
import type { PrintedLine } from "@raftarium/see";
import { expect, test } from "vitest";
import { linesBetween, linesNear } from "./related-lines.ts";

const line = (atUs: number, nodeId: number | null, text: string): PrintedLine => ({
  atUs,
  nodeId,
  text,
  source: 0,
  line: atUs,
});
const LINES = [
  line(1000, 1, "one"),
  line(50_000, 2, "two"),
  line(51_000, null, "unattributed"),
  line(52_000, 1, "one again"),
  line(500_000, 2, "much later"),
];
const texts = (lines: readonly PrintedLine[]) => lines.map(({ text }) => text);

test("an event is matched to the lines that its node printed at that time or just before", () => {
  expect(texts(linesNear(LINES, 51_000, 1))).toEqual(["one again"]);
  expect(texts(linesNear(LINES, 90_000, 2))).toEqual(["two"]);
  expect(texts(linesNear(LINES, 51_000, 3))).toEqual(["unattributed"]);
  expect(texts(linesNear(LINES, 300_000, 1))).toEqual([]);
});

test("linesBetween returns a log line only for the time interval in which it was printed, not for an adjacent one", () => {
  expect(texts(linesBetween(LINES, 0, 50_000, 1))).toEqual(["one"]);
  expect(texts(linesBetween(LINES, 50_000, 60_000, 1))).toEqual(["one again"]);
  expect(texts(linesBetween(LINES, 50_000, 60_000, 3))).toEqual(["unattributed"]);
});
