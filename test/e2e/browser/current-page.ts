/** The page that a fixture has opened for the running test, with common web UI actions. */
import type { Locator, Page } from "playwright-core";
import { expect } from "vitest";

export let page: Page;

export function setCurrentPage(opened: Page): void {
  page = opened;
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

export const button = (name: string | RegExp): Locator =>
  page.getByRole("button", { name, exact: true });
export const story = (): Locator => page.getByRole("region", { name: "What happened" });
export const guide = (): Locator => page.getByRole("region", { name: "Guide" });
export const clientForm = (): Locator => page.getByRole("form", { name: "Client" });
export const clientResult = (): Locator => page.getByRole("region", { name: "Result" });

/** Locates the Result region while its text matches. */
export const resultWith = (hasText: string | RegExp): Locator => clientResult().filter({ hasText });

/** Replaces the story with the detailed events, unless they are shown already. */
export async function showAllEvents(tab: Page): Promise<void> {
  const link = tab.getByRole("button", { name: /^(All events|Summary)$/ });
  if ((await link.textContent()) === "All events") await link.click();
}
