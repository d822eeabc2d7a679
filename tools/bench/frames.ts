/**
 * `node tools/bench/frames.ts [--nodes N] [--writes N] [--seconds S]`
 *
 * Measures the web UI's frame rate while real nodes on the same host compete with the browser for
 * the CPU. It also counts elections, which a starved node would start.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { launchBrowser } from "../../test/e2e/browser/recorded-page.ts";
import { startPlayground } from "../../test/e2e/processes/playground.ts";

const WARM_UP_MS = 5000;

const { values } = parseArgs({
  options: {
    nodes: { type: "string", default: "9" },
    writes: { type: "string", default: "100" },
    seconds: { type: "string", default: "10" },
  },
});
const [writes, seconds] = [Number(values.writes), Number(values.seconds)];
if (!(writes >= 0) || !(seconds > 0)) {
  process.stderr.write("expected --writes to be at least 0, and --seconds to be above 0\n");
  process.exit(64);
}

/** A browser script that resolves with the number of frames in the measured period. */
const COUNT_FRAMES = `new Promise((resolve) => {
  const untilMs = performance.now() + ${seconds * 1000};
  let count = 0;
  const frame = () => (performance.now() < untilMs ? (count++, requestAnimationFrame(frame)) : resolve(count));
  requestAnimationFrame(frame);
})`;

const playground = await startPlayground(["--nodes", values.nodes, "--speed", "1"]);
const browser = await launchBrowser();
try {
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
  await page.goto(playground.url);
  await playground.call("SetLoad", { requestsPerSecond: writes });
  await sleep(WARM_UP_MS);
  const before = await playground.leader();
  const frames = await page.evaluate<number>(COUNT_FRAMES);
  const after = await playground.leader();
  const committed = Number(after.commitIndex) - Number(before.commitIndex);
  process.stdout.write(
    `${values.nodes} nodes: ${Math.round(frames / seconds)} frames per second, ` +
      `${Math.round(committed / seconds)} writes per second, ` +
      `${Number(after.term) - Number(before.term)} elections\n`,
  );
} finally {
  await browser.close();
  await playground.close();
}
