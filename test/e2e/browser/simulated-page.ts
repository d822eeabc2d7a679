/** A fixture that gives each test its own page with a simulated cluster. */
import { deflateRawSync } from "node:zlib";
import type { ClusterAction, TimedAction } from "@raftarium/faults";
import type { Browser, BrowserContextOptions } from "playwright-core";
import { beforeAll, expect, onTestFinished } from "vitest";
import { setCurrentPage } from "./current-page.ts";
import { newcomerUrl } from "./newcomer-url.ts";
import { buildPage, launchBrowser, openBuiltPage, type BuiltPage } from "./recorded-page.ts";
import { installSimulationClock } from "./simulation-clock.ts";

/**
 * Returns the link to a frozen cluster that has a leader. The `actions` happen one simulated second
 * apart, and the page opens a second after the last one.
 */
export function frozenUrl(
  nodeCount: number,
  actions: readonly ClusterAction[] = [],
  parameters: Record<string, string> = {},
): string {
  const timed = actions.map((action, at): TimedAction => ({ atUs: (at + 1) * 1e6, action }));
  const encoded = deflateRawSync(JSON.stringify(timed)).toString("base64url");
  return newcomerUrl(nodeCount, {
    at: String(actions.length + 1),
    ...(actions.length > 0 && { actions: encoded }),
    ...parameters,
  });
}

/**
 * Returns a function that opens a link as the current page, until the test ends. The test fails if
 * the browser logs an error or a warning.
 */
export function useSimulatedPage(): (
  query: string,
  options?: BrowserContextOptions,
) => Promise<void> {
  let built: BuiltPage;
  let browser: Browser;
  beforeAll(async () => {
    built = buildPage();
    browser = await launchBrowser();
    return async () => {
      await browser.close();
      built[Symbol.dispose]();
    };
  });
  return async (query, options) => {
    const { page, consoleErrors, visit } = await openBuiltPage(browser, built, {
      viewport: { width: 1440, height: 900 },
      // Animations and transitions take half of a page's CPU time.
      reducedMotion: "reduce",
      ...options,
    });
    onTestFinished(async () => {
      await page.context().close();
      expect(consoleErrors, "browser console errors").toEqual([]);
    });
    setCurrentPage(page);
    await installSimulationClock(page);
    await visit(query);
  };
}
