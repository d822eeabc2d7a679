/** Runs `pnpm dev` in a copy of the sources without Git, and follows "Change the algorithm" in it. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Locator, Page } from "playwright-core";
import { beforeAll, expect } from "vitest";
import { root } from "../docs/markdown.ts";
import { playgroundOf, type Playground } from "../processes/playground.ts";
import { startChildProcess } from "../processes/spawn.ts";
import { copySources } from "./copy-sources.ts";
import { launchBrowser, openPage } from "./recorded-page.ts";

export const CORE = "packages/raft/src/core.ts";
export const GUIDE = readFileSync(join(root, "docs/guides/change-the-algorithm.md"), "utf8");
export const EDITS = [...GUIDE.matchAll(/^```diff\n-(.*)\n\+(.*)\n```$/gm)];

export let checkout: string;
export let playground: Playground;
export let page: Page;

export function useEditedCheckout(): void {
  beforeAll(async () => {
    checkout = copySources();
    const args = ["apps/playground/src/main.ts", "--dev", "--nodes=3", "--port=0"];
    // The test runner's NODE_ENV would select React's development build.
    const { NODE_ENV: _mode, ...env } = process.env;
    playground = await playgroundOf(startChildProcess(process.execPath, args, checkout, env, true));
    return () => playground.close();
  });
  beforeAll(async () => {
    const browser = await launchBrowser();
    ({ page } = await openPage(browser, playground.url, { width: 1280, height: 720 }));
    page.on("dialog", (dialog) => void dialog.accept());
    await button("Faults and settings").click();
    await page.getByRole("combobox", { name: "Elections" }).selectOption("as in the paper");
    await button("Faults and settings").click();
    await region("What happened").getByText("as in the paper").waitFor();
    return () => browser.close();
  });
}

export const button = (name: string | RegExp): Locator =>
  page.getByRole("button", { name, exact: true }).first();
export const region = (name: string): Locator => page.getByRole("region", { name, exact: true });

/** Saves the original file with one replacement, or without any. */
export function save(file: string, before = "", after = ""): void {
  const original = readFileSync(join(root, file), "utf8");
  expect(original).toContain(before);
  writeFileSync(join(checkout, file), original.replace(before, after));
}

export async function startOverWithEdit(label = "Start over with your edit"): Promise<void> {
  const offer = button(label);
  await offer.waitFor();
  // The new cluster is rendered in new elements.
  await page.evaluate('document.querySelector(".page").dataset.isOld = ""');
  await offer.click();
  await page.locator("[data-is-old]").waitFor({ state: "detached" });
}

/** Runs the edit of one of the guide's experiments, and returns the new line and the leader's id. */
export async function beginExperiment(number: number): Promise<{ line: string; leaderId: string }> {
  const [, before = "", line = ""] = EDITS[number - 1]!;
  save(CORE, before, line);
  await startOverWithEdit();
  await page.getByText("The nodes run edited code").waitFor();
  const lastIndexes = async () =>
    (await playground.nodes()).map(({ lastIndex = 0 }) => Number(lastIndex));
  await expect.poll(async () => Math.min(...(await lastIndexes()))).toBeGreaterThanOrEqual(2);
  return { line: line.trim(), leaderId: (await playground.leader()).id };
}

export async function choose(nodeId: string, ...items: readonly string[]): Promise<void> {
  await button(new RegExp(`^Node ${nodeId},`)).click();
  for (const name of items) await page.getByRole("menuitem", { name, exact: true }).click();
}

export async function put(): Promise<void> {
  await button("Put").click();
  await region("Result").getByText("Committed", { exact: true }).waitFor();
}

/** Expects the violation that the guide names, and that "Why?" leads to the step and the edit. */
export async function expectCause(invariant: string, step: RegExp, line: string): Promise<void> {
  expect(GUIDE).toContain(`**${invariant}**`);
  await region("What happened").getByText(`Invariant violated: ${invariant}`).first().waitFor();
  await button("Why?").click();
  const walkthrough = region("Walkthrough");
  await walkthrough.getByText("Broken rule").first().waitFor();
  expect(await walkthrough.locator("[aria-current=step]").textContent()).toMatch(step);
  const code = walkthrough.getByRole("button", { name: "Code", exact: true });
  await code.click();
  const listing = walkthrough.locator("pre").filter({ hasText: line });
  await listing.getByText(line).waitFor();
  expect(await listing.locator("mark").count()).toBe(0);
  // The next walkthrough would begin with its code open.
  await code.click();
  await button("Back to live").click();
}
