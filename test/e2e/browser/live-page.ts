/**
 * Fixtures that share one cluster, real or simulated, and one browser page among the tests of a
 * file, with common web UI actions.
 */
import { beforeAll, expect } from "vitest";
import { buildPage, launchBrowser, openBuiltPage, openPage } from "./recorded-page.ts";
import { startStablePlayground, type StablePlayground } from "../processes/stable-playground.ts";
import { newcomerUrl } from "./newcomer-url.ts";
import { nodeButton, page, setCurrentPage } from "./current-page.ts";

export * from "./current-page.ts";

export let playground: StablePlayground;

/**
 * Starts the playground and opens its web UI before the tests. After the tests, asserts that no
 * invariant was violated and that the browser logged no errors or warnings.
 */
export function useLivePage(
  args: readonly string[],
  viewport = { width: 1440, height: 900 },
): void {
  beforeAll(async () => {
    const [started, browser] = await Promise.all([startStablePlayground(args), launchBrowser()]);
    playground = started;
    const opened = await openPage(browser, playground.url, viewport);
    setCurrentPage(opened.page);
    return async () => {
      const violations = await playground.violations();
      await browser.close();
      await playground.close();
      expect(violations, "invariant violations").toEqual([]);
      expect(opened.consoleErrors, "browser console errors").toEqual([]);
    };
  });
}

/**
 * Opens the web UI on a simulated cluster, whose clock does not depend on the host's speed. Prefer
 * it to `useLivePage`, unless the test needs something that only real processes have.
 */
export function useSimulatedPage(nodeCount: number): void {
  beforeAll(async () => {
    const built = buildPage();
    const browser = await launchBrowser();
    const opened = await openBuiltPage(browser, built, { viewport: { width: 1440, height: 900 } });
    setCurrentPage(opened.page);
    await opened.visit(newcomerUrl(nodeCount));
    await page.getByLabel("Speed").selectOption("0.5");
    await nodeButton("\\d+", "leader").waitFor();
    return async () => {
      await browser.close();
      built[Symbol.dispose]();
      expect(opened.consoleErrors, "browser console errors").toEqual([]);
    };
  });
}
