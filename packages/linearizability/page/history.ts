/**
 * Loads the history that is embedded in the HTML report, and indexes its bars by client and lane.
 */
import type { Bar, ReportData } from "../src/report/report-data.ts";

export const byId = (id: string): HTMLElement => document.getElementById(id)!;

const data = JSON.parse(byId("data").textContent) as ReportData;
export const { bars, clients, faults, keys } = data;

/** All bars, sorted by call time. */
export const barsByCall = bars.toSorted((left, right) => left.from - right.from);
/** The bars of each client, sorted by call time. */
export const barsByClient = clients.map((): Bar[] => []);
for (const bar of barsByCall) barsByClient[bar.c]!.push(bar);
export const inWindow = barsByCall.filter(({ window }) => window);
export const impossibleBar = bars.find((bar) => bar.impossible);

/**
 * For each lane of operation bars, numbered from top to bottom across all clients, the index of its
 * client.
 */
export const clientOfLane = data.lanes.flatMap((count, c) => Array<number>(count).fill(c));
export const firstLanes = clients.map((_, c) => clientOfLane.indexOf(c));
export const laneOf = ({ c, lane = 0 }: Bar): number => firstLanes[c]! + lane;

export const start = bars.length === 0 ? 0 : barsByCall[0]!.from;
const last = bars.reduce((latest, { from, to }) => Math.max(latest, to ?? from), start);
export const end = last === start ? start + 1 : last;

/** Formats a duration in nanoseconds, such as "1.25 ms". */
export function formatDuration(time: number): string {
  const size = Math.abs(time);
  const inUnit = (unit: number, name: string) => `${Number((time / unit).toFixed(3))} ${name}`;
  if (size >= 1e9) return inUnit(1e9, "s");
  if (size >= 1e6) return inUnit(1e6, "ms");
  if (size >= 1e3) return inUnit(1e3, "µs");
  return time === 0 ? "0" : inUnit(1, "ns");
}

/** Returns a one-line description of an operation. */
export function describeBar(bar: Bar): string {
  const { from, to, outcome, line, at } = bar;
  const parts = [`client ${clients[bar.c]}`, bar.text, `called at ${formatDuration(from - start)}`];
  const returned =
    to === null
      ? ""
      : `returned at ${formatDuration(to - start)} (after ${formatDuration(to - from)})`;
  parts.push(returned || "no response");
  if (outcome === "unknown") parts.push("outcome unknown");
  if (outcome === "fail") parts.push("failed: no effect");
  if (line !== undefined) parts.push(`line ${line}`);
  if (bar.impossible) parts.push("cannot be linearized");
  else if (bar.window) parts.push("in the window");
  if (at !== undefined) {
    parts.push(`takes effect at ${formatDuration(at - start)} in the order that was found`);
  }
  return parts.join(" · ");
}
