/** A playground and its page, as all tests of a file see them, and what people do there. */
import type { Locator, Page } from "playwright-core";
import { beforeAll, expect } from "vitest";
import { startPlayground, type Playground } from "../processes/playground.ts";
import { launch, openPage } from "./recorded-page.ts";

export let playground: Playground;
export let page: Page;

/**
 * Both are there for the tests that follow. At the end no promise may be broken, and the console must have
 * been quiet.
 */
export function useLivePage(
  args: readonly string[],
  viewport = { width: 1440, height: 900 },
): void {
  beforeAll(async () => {
    const [started, browser] = await Promise.all([startPlayground(args), launch()]);
    playground = started;
    const opened = await openPage(browser, playground.url, viewport);
    page = opened.page;
    return async () => {
      const violations = await playground.violations();
      await browser.close();
      await playground.close();
      expect(violations, "broken promises").toEqual([]);
      expect(opened.complaints, "on the console").toEqual([]);
    };
  });
}

/** The button of a node, or of any in whose label `rest` is found. */
export const node = (id: string | number, rest = ""): Locator =>
  page.getByRole("button", { name: new RegExp(`^Node ${id}, .*${rest}`) });

/** The id of the node that the page shows as the one running leader. */
export async function leaderShown(): Promise<string> {
  const leader = node("\\d+", "leader, term \\d+, running");
  await expect.poll(() => leader.count()).toBe(1);
  return /\d+/.exec((await leader.getAttribute("aria-label")) ?? "")?.[0] ?? "";
}

/** From the menu of a node. */
export async function choose(id: string, item: string): Promise<void> {
  await node(id).click();
  await page.getByRole("menuitem", { name: item, exact: true }).click();
}

export const form = (): Locator => page.getByRole("form", { name: "Client" });
export const result = (): Locator => page.getByRole("region", { name: "Result" });
