/**
 * Loads the history that is embedded in the HTML report, and indexes its bars by client and lane.
 */
import { formatNanoseconds } from "@raftarium/bytes";
import type { OperationBar, ReportData } from "../src/report/report-data.ts";

export const elementById = (id: string): HTMLElement => document.getElementById(id)!;

const data = JSON.parse(elementById("data").textContent) as ReportData;
export const { bars, clients, faults, keys } = data;

/** All bars, sorted by call time. */
export const barsByCall = bars.toSorted((left, right) => left.from - right.from);
/** The bars of each client, sorted by call time. */
export const barsByClient = clients.map((): OperationBar[] => []);
for (const bar of barsByCall) barsByClient[bar.c]!.push(bar);
export const counterexampleBars = barsByCall.filter(({ window }) => window);
export const impossibleBar = bars.find((bar) => bar.impossible);

/**
 * For each lane of operation bars, numbered from top to bottom across all clients, the index of its
 * client.
 */
export const clientOfLane = data.lanes.flatMap((count, c) => Array<number>(count).fill(c));
export const firstLaneByClient = clients.map((_, c) => clientOfLane.indexOf(c));
export const laneOf = ({ c, lane = 0 }: OperationBar): number => firstLaneByClient[c]! + lane;

export const historyStartTime = bars.length === 0 ? 0 : barsByCall[0]!.from;
const last = bars.reduce((latest, { from, to }) => Math.max(latest, to ?? from), historyStartTime);
export const historyEndTime = last === historyStartTime ? historyStartTime + 1 : last;

/** Returns a one-line description of an operation. */
export function describeBar(bar: OperationBar): string {
  const { from, to, outcome, line, at } = bar;
  const parts = [
    `client ${clients[bar.c]}`,
    bar.text,
    `called at ${formatNanoseconds(from - historyStartTime)}`,
  ];
  const returned =
    to === null
      ? ""
      : `returned at ${formatNanoseconds(to - historyStartTime)} (after ${formatNanoseconds(to - from)})`;
  parts.push(returned || "no response");
  if (outcome === "unknown") parts.push("outcome unknown");
  if (outcome === "fail") parts.push("failed: no effect");
  if (line !== undefined) parts.push(`line ${line}`);
  if (bar.impossible) parts.push("cannot be linearized");
  else if (bar.window) parts.push("in the window");
  if (at !== undefined) {
    parts.push(
      `takes effect at ${formatNanoseconds(at - historyStartTime)} in the order that was found`,
    );
  }
  return parts.join(" · ");
}
