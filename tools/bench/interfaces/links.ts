/** Measures how long the built page takes to open links to long simulated runs. */
import { deflateRawSync } from "node:zlib";
import type { Browser } from "playwright-core";
import { findBrowser } from "../../../test/e2e/browser/find-browser.ts";
import { newcomerUrl } from "../../../test/e2e/browser/newcomer-url.ts";
import { launchBrowser } from "../../../test/e2e/browser/recorded-page.ts";
import { buildSite } from "../../../test/e2e/browser/static-site.ts";
import { median } from "../combine.ts";
import { MissingProgramError } from "./row.ts";

const ROUNDS = 3;
const TIMEOUT_MS = 300_000;
const STEADY_WRITES = [{ atUs: 2_000_000, action: { kind: "steady-writes", running: true } }];
const LINKS: Readonly<Record<string, Record<string, string>>> = {
  "5 idle minutes": { at: "300" },
  "30 idle minutes": { at: "1800" },
  "60 idle minutes": { at: "3600" },
  "5 minutes of steady writes": {
    at: "300",
    actions: deflateRawSync(JSON.stringify(STEADY_WRITES)).toString("base64url"),
  },
};

/** Returns the seconds from the navigation, with an empty cache, until the link's moment appears. */
async function timeOpening(browser: Browser, url: string): Promise<number> {
  await using page = await browser.newPage({ serviceWorkers: "block", bypassCSP: true });
  const startMs = performance.now();
  await page.goto(url);
  // A locator would poll at growing intervals, which end at half a second.
  const isOpen = `document.querySelector(".tape-clock")?.textContent === "frozen"`;
  await page.waitForFunction(isOpen, null, { polling: 20, timeout: TIMEOUT_MS });
  return (performance.now() - startMs) / 1000;
}

export async function measureLinks(): Promise<string> {
  if (findBrowser() === null) throw new MissingProgramError("Chromium is not installed");
  const site = await buildSite();
  try {
    await using browser = await launchBrowser();
    const results: string[] = [];
    for (const [name, parameters] of Object.entries(LINKS)) {
      const seconds: number[] = [];
      for (let round = 0; round < ROUNDS; round += 1)
        seconds.push(await timeOpening(browser, site.url + newcomerUrl(5, parameters)));
      results.push(`${name} ${median(seconds).toFixed(1)} s`);
    }
    return results.join(", ");
  } finally {
    site.close();
  }
}
