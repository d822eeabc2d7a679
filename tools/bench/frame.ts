/**
 * `node tools/bench/frame.ts [--nodes N] [--messages N] [--seconds S] [--diagram] [--steady]
 * [--trace FILE] [--json]`
 *
 * Measures the cost of a frame of the web UI's stage for a given number of nodes and messages per
 * second. With `--diagram` it measures the time diagram while panning over 100,000 observations.
 * The built UI plays a recording, so no cluster competes for the CPU. Main-thread times come from
 * Chromium's trace, which `--trace` saves for DevTools. Rasterization on other threads is reported
 * separately.
 */
import { writeFileSync } from "node:fs";
import { cpus } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { busy } from "../../test/support/fixtures/scenarios.ts";
import { buildPage, launch, openRecording } from "../../test/e2e/browser/recorded-page.ts";
import { moveDiagram, openDiagram } from "./diagram.ts";
import { CATEGORIES, framesOf, meanByActivity, rasterMs, type TraceEvent } from "./frame-trace.ts";
import { quantile } from "./load.ts";

const GOAL_MS = 8;

/**
 * A browser script that advances the clock by 1/60 s per frame, however long the frame took. Each
 * frame then does as much work as on an idle host, which makes CPU times comparable.
 */
const STEADY_CLOCK_SCRIPT = `(() => {
  const clock = performance.now.bind(performance);
  const request = requestAnimationFrame.bind(window);
  let count = 0;
  let begunMs = clock();
  performance.now = () => (count * 1000) / 60 + Math.min(clock() - begunMs, 16);
  const tick = () => {
    count += 1;
    begunMs = clock();
    request(tick);
  };
  request(tick);
})()`;

/**
 * The length of the recording for `--diagram`. At 1,000 messages per second it has over 100,000
 * observations.
 */
const DIAGRAM_SECONDS = 40;

const { values } = parseArgs({
  options: {
    nodes: { type: "string", default: "5" },
    messages: { type: "string", default: "1000" },
    seconds: { type: "string", default: "8" },
    trace: { type: "string" },
    diagram: { type: "boolean", default: false },
    /**
     * Makes each frame do the same amount of work, even on a busy host. With this option, compare
     * CPU times instead of wall-clock times.
     */
    steady: { type: "boolean", default: false },
    json: { type: "boolean", default: false },
  },
});
const messagesPerSecond = Number(values.messages);
const seconds = Number(values.seconds);
if (!(messagesPerSecond > 0) || !(seconds > 0)) {
  process.stderr.write("expected --messages and --seconds to be numbers above 0\n");
  process.exit(64);
}

function rounded(value: number): number {
  return Math.round(value * 100) / 100;
}

function formatTimes(kinds: Readonly<Record<string, number>>): string {
  return Object.entries(kinds)
    .map(([kind, ms]) => `${kind} ${ms}`)
    .join(", ");
}

using built = buildPage();
const browser = await launch();
try {
  const { diagram } = values;
  const recordingSeconds = diagram ? DIAGRAM_SECONDS : seconds + 6;
  const { observations } = busy(recordingSeconds, messagesPerSecond, Number(values.nodes));
  const query = diagram ? "&at=end" : "&from=1.2&live";
  const newContext: typeof browser.newContext = async (options) => {
    const context = await browser.newContext(options);
    if (values.steady) await context.addInitScript(STEADY_CLOCK_SCRIPT);
    return context;
  };
  const { page, consoleErrors } = await openRecording({ newContext }, built, observations, query, {
    viewport: { width: 1440, height: 900 },
    colorScheme: "dark",
  });
  if (diagram) {
    await openDiagram(page);
    process.stderr.write(`${observations.length} observations\n`);
    await moveDiagram(page);
  }
  // Warm up: the first seconds are spent compiling code and filling caches.
  await sleep(2000);
  await browser.startTracing(page, { categories: CATEGORIES });
  await sleep(seconds * 1000);
  const trace = await browser.stopTracing();
  if (values.trace !== undefined) writeFileSync(values.trace, trace);
  const { traceEvents } = JSON.parse(trace.toString()) as { traceEvents: TraceEvent[] };
  const frames = framesOf(traceEvents);
  const wallTimes = frames.map((frame) => frame.wallMs);
  const cpuTimes = frames.map((frame) => frame.cpuMs);
  const worst = frames
    .toSorted((a, b) => b.wallMs - a.wallMs)
    .slice(0, Math.ceil(frames.length / 10));
  const result = {
    messagesPerSecond,
    cpus: cpus().length,
    frames: frames.length,
    framesPerSecond: Math.round(frames.length / seconds),
    p50Ms: rounded(quantile(wallTimes, 0.5)),
    p95Ms: rounded(quantile(wallTimes, 0.95)),
    maxMs: rounded(quantile(wallTimes, 1)),
    cpuP50Ms: rounded(quantile(cpuTimes, 0.5)),
    cpuP95Ms: rounded(quantile(cpuTimes, 0.95)),
    goalMs: GOAL_MS,
    overGoal: wallTimes.filter((ms) => ms >= GOAL_MS).length,
    meanMs: meanByActivity(frames),
    worstTenthMs: meanByActivity(worst),
    rasterMs: rounded(rasterMs(traceEvents) / Math.max(1, frames.length)),
    complaints: consoleErrors,
  };
  if (values.json) process.stdout.write(`${JSON.stringify(result)}\n`);
  else {
    process.stdout.write(
      `${messagesPerSecond} messages/s, ${result.cpus} CPUs: ${result.frames} frames ` +
        `(${result.framesPerSecond} per second), main thread per frame ` +
        `p50 ${result.p50Ms} ms, p95 ${result.p95Ms} ms, max ${result.maxMs} ms ` +
        `(goal: p95 under ${GOAL_MS} ms; ${result.overGoal} frames took longer)\n` +
        `  CPU time: p50 ${result.cpuP50Ms} ms, p95 ${result.cpuP95Ms} ms\n` +
        `  mean per frame: ${formatTimes(result.meanMs)} ms; other threads: raster ` +
        `${result.rasterMs} ms\n` +
        `  mean of the slowest 10 %: ${formatTimes(result.worstTenthMs)} ms\n`,
    );
  }
  if (frames.length === 0 || consoleErrors.length > 0) {
    process.stderr.write(
      `expected at least one frame and no console errors: ${consoleErrors.join("; ")}\n`,
    );
    process.exitCode = 1;
  }
} finally {
  await browser.close();
}
