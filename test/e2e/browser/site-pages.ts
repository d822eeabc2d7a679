/** Gives each test of a file its own Chromium page on the static site. */
import type { Browser, BrowserContextOptions, Locator, Page } from "playwright-core";
import { afterAll, beforeAll, onTestFinished } from "vitest";
import { ACTION_TIMEOUT_MS, launchBrowser, limitFrameRate } from "./recorded-page.ts";
import { buildSite, type Site } from "./static-site.ts";

export let site: Site;

/** Returns a function that opens an empty page, whose URLs are relative to the site. */
export function setUpSitePages(): (options?: BrowserContextOptions) => Promise<Page> {
  let browser: Browser;
  beforeAll(async () => {
    [site, browser] = await Promise.all([buildSite(), launchBrowser()]);
  });
  afterAll(async () => {
    await browser?.close();
    site?.close();
  });
  return async (options) => {
    // The service worker would answer requests that a test intercepts.
    const context = await browser.newContext({
      baseURL: site.url,
      serviceWorkers: "block",
      ...options,
    });
    onTestFinished(() => context.close());
    context.setDefaultTimeout(ACTION_TIMEOUT_MS);
    await limitFrameRate(context);
    return context.newPage();
  };
}

export const buttonOf = (page: Page, name: string | RegExp): Locator =>
  page.getByRole("button", { name, exact: true }).first();

export const leaderOf = (page: Page): Locator => buttonOf(page, /^Node \d, leader.*running/);
