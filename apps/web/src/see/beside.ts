/** Which of the program's own lines stand beside which event. Both are in order. */
import type { PrintedLine } from "@raftarium/any-raft";
import { bisector } from "d3";

/** Lines this far from an event may be about it. */
const NEAR_US = 5000;
const BEFORE_US = 100_000;
const NEAR_MAX = 3;

/** What was printed about an event: the nearest lines of its node, or of none. */
export function linesNear(
  lines: readonly PrintedLine[],
  atUs: number,
  nodeId: number,
): readonly PrintedLine[] {
  const away = (line: PrintedLine): number => Math.abs(line.atUs - atUs);
  const from = firstFrom(lines, atUs - NEAR_US);
  const to = firstFrom(lines, atUs + NEAR_US + 1);
  const near = lines.slice(from, to);
  const own = near.filter((line) => line.nodeId === nodeId);
  if (own.length === 0) {
    // What is printed right before an event has the time of the one before that.
    const before = lines.slice(firstFrom(lines, atUs - BEFORE_US), from);
    own.push(...before.filter((line) => line.nodeId === nodeId).slice(-1));
  }
  return (own.length > 0 ? own : near.filter((line) => line.nodeId === null))
    .toSorted((a, b) => away(a) - away(b))
    .slice(0, NEAR_MAX)
    .toSorted((a, b) => a.line - b.line);
}

/** What was printed from one event to the next: the first of them, and of this node if any names it. */
export function linesBetween(
  lines: readonly PrintedLine[],
  fromUs: number,
  toUs: number,
  nodeId: number,
): readonly PrintedLine[] {
  const between = lines.slice(firstFrom(lines, fromUs), firstFrom(lines, toUs));
  const own = between.filter((line) => line.nodeId === nodeId);
  return (own.length > 0 ? own : between.filter((line) => line.nodeId === null)).slice(0, NEAR_MAX);
}

const byTime = bisector(({ atUs }: PrintedLine) => atUs);

/** The place of the first line at that moment or later. */
export const firstFrom = (lines: readonly PrintedLine[], atUs: number): number =>
  byTime.left(lines, atUs);
