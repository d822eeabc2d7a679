/** A fixture that shares one real cluster among the tests of a file. */
import { beforeAll, expect } from "vitest";
import { launchBrowser, openPage } from "./recorded-page.ts";
import { startStablePlayground, type StablePlayground } from "../processes/stable-playground.ts";
import { setCurrentPage } from "./current-page.ts";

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
