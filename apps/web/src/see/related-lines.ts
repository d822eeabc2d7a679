/** Matches the lines that a program printed to events by time. The lines must be sorted by time. */
import type { PrintedLine } from "@raftarium/see";
import { bisector } from "d3";

/** An output line printed within this time of an event is considered related to the event. */
const NEAR_US = 5000;
const BEFORE_US = 100_000;
const NEAR_MAX = 3;

/**
 * Returns the output lines printed closest in time to an event. Lines from the event's node are
 * preferred to lines that name no node.
 */
export function linesNear(
  lines: readonly PrintedLine[],
  atUs: number,
  nodeId: number,
): readonly PrintedLine[] {
  const distanceOf = (line: PrintedLine): number => Math.abs(line.atUs - atUs);
  const from = lowerBound(lines, atUs - NEAR_US);
  const to = lowerBound(lines, atUs + NEAR_US + 1);
  const near = lines.slice(from, to);
  const own = near.filter((line) => line.nodeId === nodeId);
  if (own.length === 0) {
    // A line printed just before an event carries the timestamp of the previous event, so look
    // further back.
    const before = lines.slice(lowerBound(lines, atUs - BEFORE_US), from);
    own.push(...before.filter((line) => line.nodeId === nodeId).slice(-1));
  }
  return (own.length > 0 ? own : near.filter((line) => line.nodeId === null))
    .toSorted((a, b) => distanceOf(a) - distanceOf(b))
    .slice(0, NEAR_MAX)
    .toSorted((a, b) => a.atUs - b.atUs || a.line - b.line);
}

/**
 * Returns the first lines printed between two events, preferring the given node's lines over
 * unattributed ones.
 */
export function linesBetween(
  lines: readonly PrintedLine[],
  fromUs: number,
  toUs: number,
  nodeId: number,
): readonly PrintedLine[] {
  const between = lines.slice(lowerBound(lines, fromUs), lowerBound(lines, toUs));
  const own = between.filter((line) => line.nodeId === nodeId);
  return (own.length > 0 ? own : between.filter((line) => line.nodeId === null)).slice(0, NEAR_MAX);
}

const byTime = bisector(({ atUs }: PrintedLine) => atUs);

/** Returns the index of the first line at or after `atUs`. */
export const lowerBound = (lines: readonly PrintedLine[], atUs: number): number =>
  byTime.left(lines, atUs);
