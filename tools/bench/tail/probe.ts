/**
 * Loaded into each node by `pnpm bench --tail`. Records when the node collects garbage, writes its
 * WAL and takes a snapshot, and saves these intervals to the file in `TAIL_PROBE_FILE` on SIGUSR2.
 */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { PerformanceObserver } from "node:perf_hooks";

/** Start and end times in milliseconds since the epoch. */
export type Intervals = [start: number, end: number][];
export type Activities = Record<"gc" | "wal" | "snapshot", Intervals>;

type Callback = (error: unknown, result?: number) => void;
type FsFunction = (...args: [target: string | number, ...rest: unknown[]]) => void;

const activities: Activities = { gc: [], wal: [], snapshot: [] };
const now = (): number => performance.timeOrigin + performance.now();
const functions = fs as unknown as Record<string, FsFunction>;

new PerformanceObserver((list) => {
  for (const { startTime, duration } of list.getEntries()) {
    const start = performance.timeOrigin + startTime;
    activities.gc.push([start, start + duration]);
  }
}).observe({ entryTypes: ["gc"] });

/** Calls `onDone` whenever a call of the `node:fs` function completes. */
function observe(
  name: string,
  onDone: (args: Parameters<FsFunction>, start: number, result?: number) => void,
): void {
  const original = functions[name]!;
  functions[name] = (...args) => {
    const start = now();
    const done = args.pop() as Callback;
    original(...args, (error: unknown, result?: number) => {
      onDone(args, start, result);
      done(error, result);
    });
  };
}

/** The descriptors that the WAL writes through. Every write on them includes its fsync. */
const writeThrough = new Set<unknown>();
let snapshotStart = 0;
observe("open", ([path, flags], start, fd) => {
  if (typeof flags === "number") writeThrough.add(fd);
  else writeThrough.delete(fd);
  if (/snapshot.*\.tmp$/.test(String(path))) snapshotStart ||= start;
});
observe("write", ([fd], start) => {
  if (writeThrough.has(fd)) activities.wal.push([start, now()]);
});
observe("rename", ([path]) => {
  if (snapshotStart === 0 || !String(path).includes("snapshot")) return;
  activities.snapshot.push([snapshotStart, now()]);
  snapshotStart = 0;
});
syncBuiltinESMExports();

process.on("SIGUSR2", () => {
  const file = `${process.env["TAIL_PROBE_FILE"]}-${process.pid}`;
  fs.writeFileSync(`${file}.tmp`, JSON.stringify(activities));
  fs.renameSync(`${file}.tmp`, file);
  for (const intervals of Object.values(activities)) intervals.length = 0;
});
