/**
 * `node test/tools/bench/public.ts [--json]`: how soon the public page is alive on a processor that is four
 * times slower, and how many seconds of five nodes its worker simulates in one.
 */
import { parseArgs } from "node:util";
import type { Browser, Page } from "playwright-core";
import { buildSite } from "../../e2e/browser/public-page.ts";
import { launch } from "../../e2e/browser/recorded-page.ts";
import { quantile } from "./load.ts";

const { values } = parseArgs({ options: { json: { type: "boolean", default: false } } });
const SLOWER = 4;
const VISITS = 3;
/** Long enough that the way to the first picture hardly counts. */
const SIMULATED_SECONDS = 2000;

async function visit(browser: Browser, url: string, slower: number): Promise<Page> {
  const context = await browser.newContext({ viewport: { width: 1440, height: 900 } });
  const page = await context.newPage();
  const devTools = await context.newCDPSession(page);
  await devTools.send("Emulation.setCPUThrottlingRate", { rate: slower });
  await page.goto(url, { waitUntil: "commit" });
  return page;
}

/** Milliseconds from the click on the link until somebody leads, as the page counts them. */
async function aliveMs(browser: Browser, url: string): Promise<number> {
  const page = await visit(browser, url, SLOWER);
  await page.getByRole("button", { name: /^Node \d, leader/ }).waitFor();
  const found = await page.evaluate(() => performance.now());
  await page.context().close();
  return Math.round(found);
}

async function simulatedPerSecond(browser: Browser, url: string): Promise<number> {
  const page = await visit(browser, `${url}?simulate=42&at=${SIMULATED_SECONDS}`, 1);
  await page.getByText("on its way there").waitFor();
  const startedMs = await page.evaluate(() => performance.now());
  await page.getByText("on its way there").waitFor({ state: "detached", timeout: 60_000 });
  const ms = (await page.evaluate(() => performance.now())) - startedMs;
  await page.context().close();
  return Math.round(SIMULATED_SECONDS / (ms / 1000));
}

const site = await buildSite();
const browser = await launch();
try {
  const visits: number[] = [];
  for (let count = 0; count < VISITS; count += 1) visits.push(await aliveMs(browser, site.url));
  const figures = {
    aliveMs: quantile(visits, 0.5),
    visits,
    simulatedPerSecond: await simulatedPerSecond(browser, site.url),
  };
  process.stdout.write(
    values.json
      ? `${JSON.stringify(figures)}\n`
      : `Alive after ${figures.aliveMs} ms on a processor ${SLOWER} times slower (goal: 2000), of ` +
          `${VISITS} visits.\nFive nodes: ${figures.simulatedPerSecond} simulated seconds a second ` +
          "(goal: 500).\n",
  );
} finally {
  await browser.close();
  site.close();
}
