/**
 * Tests that the simulator is deterministic across runtimes: a seed produces the same trace in
 * Chromium as in Node.js. This holds because the simulator uses only integers and exactly rounded
 * operations.
 */
import type { TimedAction } from "@raftarium/faults";
import { simulate } from "@raftarium/simulator";
import { momentOf } from "@raftarium/sim-cluster";
import { build } from "esbuild";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { launchBrowser } from "./recorded-page.ts";

const CONFIGS = [
  { seed: 1, nodeCount: 3, seconds: 10 },
  { seed: 2, nodeCount: 5, seconds: 10 },
  { seed: 43, nodeCount: 5, seconds: 10 },
  { seed: -7, nodeCount: 5, seconds: 10 },
  { seed: 2 ** 40 + 3, nodeCount: 7, seconds: 10 },
  { seed: 100, nodeCount: 5, seconds: 30 },
];

let browser: Browser;
let bundle: string;
beforeAll(async () => {
  const [built, launched] = await Promise.all([
    build({
      stdin: {
        contents: `import { simulate } from "@raftarium/simulator";
          import { momentOf } from "@raftarium/sim-cluster";
          globalThis.momentOf = momentOf;
          globalThis.traceOf = (config) => {
            const { traceHash, eventCount } = simulate(config);
            return { traceHash, eventCount };
          };`,
        resolveDir: import.meta.dirname,
        loader: "ts",
      },
      bundle: true,
      format: "iife",
      platform: "browser",
      target: "es2022",
      minify: true,
      write: false,
    }),
    launchBrowser(),
  ]);
  bundle = built.outputFiles[0]!.text;
  browser = launched;
});
afterAll(async () => {
  await browser?.close();
});

test("a seed produces the same trace in Node.js and in Chromium", async () => {
  const page = await browser.newPage();
  await page.addScriptTag({ content: bundle });
  for (const config of CONFIGS) {
    const inBrowser = await page.evaluate(
      (options) =>
        (
          globalThis as unknown as {
            traceOf(config: object): { traceHash: string; eventCount: number };
          }
        ).traceOf(options),
      config,
    );
    const { traceHash, eventCount } = simulate(config);
    expect(inBrowser, `seed ${config.seed}`).toEqual({ traceHash, eventCount });
    expect(eventCount).toBeGreaterThan(1000);
  }
  await page.close();
});

const ACTIONS: readonly TimedAction[] = [
  { atUs: 1_000_000, action: { kind: "load", requestsPerSecond: 40 } },
  { atUs: 2_000_000, action: { kind: "crash", nodeId: 2 } },
  { atUs: 3_500_000, action: { kind: "partition", groups: [[1], [3, 4, 5]] } },
  { atUs: 5_000_000, action: { kind: "heal" } },
  { atUs: 5_500_000, action: { kind: "restart", nodeId: 2 } },
];

test("a list of timed actions produces the same trace in Node.js and in Chromium", async () => {
  const page = await browser.newPage();
  await page.addScriptTag({ content: bundle });
  const run = { seed: 42, nodeCount: 5, actions: ACTIONS };
  const inBrowser = await page.evaluate(
    (options) =>
      (globalThis as unknown as { momentOf: typeof momentOf }).momentOf(options, 8_000_000)
        .traceHash,
    run,
  );
  expect(inBrowser).toBe(momentOf(run, 8_000_000).traceHash);
  expect(inBrowser).not.toBe(momentOf({ ...run, actions: [] }, 8_000_000).traceHash);
  await page.close();
});
