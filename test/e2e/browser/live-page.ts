/**
 * Fixtures that share one cluster, real or simulated, and one browser page among the tests of a
 * file, with common web UI actions.
 */
import type { Locator, Page } from "playwright-core";
import { beforeAll, expect } from "vitest";
import { buildPage, launchBrowser, openBuiltPage, openPage } from "./recorded-page.ts";
import { startStablePlayground, type StablePlayground } from "../processes/stable-playground.ts";
import { newcomerUrl } from "./newcomer-url.ts";

export let playground: StablePlayground;
export let page: Page;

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
    page = opened.page;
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
    page = opened.page;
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

/**
 * Locates the button of a node. Both `id` and `rest` are regular expression fragments that match
 * its label.
 */
export const nodeButton = (id: string | number, rest = ""): Locator =>
  page.getByRole("button", { name: new RegExp(`^Node ${id}, .*${rest}`) });

/** Waits until the web UI shows exactly one running leader, and returns its id. */
export async function displayedLeaderId(): Promise<string> {
  const leader = nodeButton("\\d+", "leader, term \\d+, running");
  await expect.poll(() => leader.count()).toBe(1);
  return /\d+/.exec((await leader.getAttribute("aria-label")) ?? "")?.[0] ?? "";
}

/** Opens a node's menu and clicks the items in turn. */
export async function clickNodeMenuItem(id: string, ...items: readonly string[]): Promise<void> {
  await nodeButton(id).click();
  for (const name of items) await page.getByRole("menuitem", { name, exact: true }).click();
}

export const clientForm = (): Locator => page.getByRole("form", { name: "Client" });
export const clientResult = (): Locator => page.getByRole("region", { name: "Result" });

/** Replaces the story with the detailed events, unless they are shown already. */
export async function showAllEvents(tab: Page): Promise<void> {
  const link = tab.getByRole("button", { name: /^(All events|Summary)$/ });
  if ((await link.textContent()) === "All events") await link.click();
}
