/** Extracts the main-thread time of each frame from a Chromium trace, broken down by activity. */

export interface TraceEvent {
  readonly name: string;
  readonly ph: string;
  readonly pid: number;
  readonly tid: number;
  /** The start time in microseconds. */
  readonly ts: number;
  /** The wall-clock duration. `tdur` is the thread's CPU time, on platforms that measure it. */
  readonly dur?: number;
  readonly tdur?: number;
}

/**
 * The trace categories that `framesOf` needs. The list is minimal because tracing slows the web UI
 * down.
 */
export const CATEGORIES = ["disabled-by-default-devtools.timeline", "devtools.timeline"];

export type Activity =
  | "scripting"
  | "collecting"
  | "style"
  | "layout"
  | "paint"
  | "layers"
  | "rest";

export interface FrameCost {
  /** The wall-clock time that the main thread spent on the frame. */
  readonly wallMs: number;
  /** The main thread's CPU time. The rest of `wallMs` was spent waiting for a CPU. */
  readonly cpuMs: number;
  /** The wall-clock time by activity, in milliseconds. */
  readonly activities: Readonly<Record<Activity, number>>;
}

interface Slice extends TraceEvent {
  readonly dur: number;
}

const ACTIVITIES: Readonly<Record<string, Activity>> = {
  FireAnimationFrame: "scripting",
  TimerFire: "scripting",
  FunctionCall: "scripting",
  EvaluateScript: "scripting",
  RunMicrotasks: "scripting",
  "v8.callFunction": "scripting",
  "v8.run": "scripting",
  UpdateLayoutTree: "style",
  Layout: "layout",
  PrePaint: "paint",
  Paint: "paint",
  Layerize: "layers",
  // Chromium rasterizes canvas drawing during its `Commit` trace event.
  Commit: "layers",
};

function activityOf({ name }: TraceEvent): Activity | null {
  if (name === "MinorGC" || name === "MajorGC" || name.startsWith("V8.GC")) return "collecting";
  return ACTIVITIES[name] ?? null;
}

/**
 * Returns the trace slices (timed events) of the main thread, identified as the thread that runs
 * the most animation frames.
 */
function mainThread(events: readonly TraceEvent[]): readonly Slice[] {
  const counts = new Map<string, number>();
  for (const event of events) {
    if (event.name !== "FireAnimationFrame") continue;
    const key = `${event.pid}/${event.tid}`;
    counts.set(key, (counts.get(key) ?? 0) + 1);
  }
  const [busiest = ""] = [...counts].toSorted((a, b) => b[1] - a[1])[0] ?? [];
  return events
    .filter((event): event is Slice => event.ph === "X" && event.dur !== undefined)
    .filter((event) => `${event.pid}/${event.tid}` === busiest)
    .toSorted((a, b) => a.ts - b.ts || b.dur - a.dur);
}

const ZERO_TIMES: Readonly<Record<Activity, number>> = {
  scripting: 0,
  collecting: 0,
  style: 0,
  layout: 0,
  paint: 0,
  layers: 0,
  rest: 0,
};

/**
 * Sums the durations of one task's trace slices (timed events) by activity. `within` is ordered
 * outermost first, and the time of a nested slice is not counted for its parent.
 */
function timeByActivity(task: Slice, within: readonly Slice[]): Record<Activity, number> {
  const activities = { ...ZERO_TIMES };
  const open: { readonly untilUs: number; readonly activity: Activity }[] = [];
  activities.rest = task.dur / 1000;
  for (const slice of within) {
    const activity = activityOf(slice);
    if (activity === null) continue;
    while ((open.at(-1)?.untilUs ?? Infinity) <= slice.ts) open.pop();
    activities[open.at(-1)?.activity ?? "rest"] -= slice.dur / 1000;
    activities[activity] += slice.dur / 1000;
    open.push({ untilUs: slice.ts + slice.dur, activity });
  }
  return activities;
}

function addActivities(
  sum: Record<Activity, number>,
  activities: Readonly<Record<Activity, number>>,
): void {
  for (const activity of Object.keys(sum) as Activity[]) sum[activity] += activities[activity];
}

/**
 * Returns the cost of each frame: all main-thread work since the previous frame, including the
 * rendering of this one.
 */
export function framesOf(events: readonly TraceEvent[]): readonly FrameCost[] {
  const slices = mainThread(events);
  const frames: FrameCost[] = [];
  let drawn = false;
  let [wallMs, cpuMs] = [0, 0];
  let activities = { ...ZERO_TIMES };
  for (let at = 0; at < slices.length;) {
    const task = slices[at];
    at += 1;
    if (task?.name !== "RunTask") continue;
    const from = at;
    while (at < slices.length && (slices[at]?.ts ?? 0) < task.ts + task.dur) at += 1;
    const within = slices.slice(from, at);
    wallMs += task.dur / 1000;
    cpuMs += (task.tdur ?? task.dur) / 1000;
    addActivities(activities, timeByActivity(task, within));
    if (!within.some(({ name }) => name === "FireAnimationFrame")) continue;
    // Skip the first frame, because some of its work happened before the trace began.
    if (drawn) frames.push({ wallMs, cpuMs, activities });
    drawn = true;
    [wallMs, cpuMs] = [0, 0];
    activities = { ...ZERO_TIMES };
  }
  return frames;
}

/** Returns the mean milliseconds per frame for each activity, rounded to two decimals. */
export function meanByActivity(frames: readonly FrameCost[]): Record<Activity, number> {
  const sum = { ...ZERO_TIMES };
  for (const { activities } of frames) addActivities(sum, activities);
  for (const activity of Object.keys(sum) as Activity[]) {
    sum[activity] = Math.round((sum[activity] / Math.max(1, frames.length)) * 100) / 100;
  }
  return sum;
}

/** Returns the total rasterization time, which is spent off the main thread. */
export function rasterMs(events: readonly TraceEvent[]): number {
  return events
    .filter(({ name, ph }) => name === "RasterTask" && ph === "X")
    .reduce((sum, { tdur, dur }) => sum + (tdur ?? dur ?? 0) / 1000, 0);
}
