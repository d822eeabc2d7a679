/**
 * Tests that the web UI reports a lost connection to the playground and reconnects after a restart.
 */
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { ACTION_TIMEOUT_MS, launchBrowser, limitFrameRate } from "./recorded-page.ts";
import { startStablePlayground, type StablePlayground } from "../processes/stable-playground.ts";

const ARGUMENTS = ["--nodes", "3", "--speed", "1"];

let playground: StablePlayground;
let browser: Browser;
let page: Page;
const errors: string[] = [];

beforeAll(async () => {
  [playground, browser] = await Promise.all([startStablePlayground(ARGUMENTS), launchBrowser()]);
  const context = await browser.newContext({ viewport: { width: 1280, height: 720 } });
  await limitFrameRate(context);
  page = await context.newPage();
  page.setDefaultTimeout(ACTION_TIMEOUT_MS);
  page.on("pageerror", (error) => errors.push(error.message));
  await page.goto(playground.url);
});
afterAll(async () => {
  await browser?.close();
  await playground?.close();
});

/**
 * Clicks Put. The click is forced because the button is aria-disabled while disconnected but still
 * handles clicks.
 */
const put = () =>
  page
    .getByRole("form", { name: "Client" })
    .getByRole("button", { name: "Put" })
    .click({ force: true });
const result = () => page.getByRole("region", { name: "Result" }).textContent();
const firstNode = () => page.getByRole("button", { name: /^Node 1, / });
const statusLine = () => page.locator(".sentence").textContent();

test("the web UI reports that the playground is unreachable and rejects actions", async () => {
  await put();
  await expect.poll(result).toMatch(/took \d/);
  await page
    .getByRole("region", { name: "Result" })
    .getByTitle(/^revision \d+, /)
    .waitFor();
  // The next test expects this selection to end with the cluster.
  await firstNode().click();
  await page.getByRole("menuitem", { name: "Inspect" }).click();
  await page.getByText("Details", { exact: true }).waitFor();
  await playground.close();
  await expect.poll(statusLine).toContain("The playground does not answer");
  await put();
  await expect.poll(result).toBe("The playground does not answer. Is it still running?");
  await page.getByRole("button", { name: "Freeze" }).click({ force: true });
  await page.locator(".notice", { hasText: "The playground does not answer" }).waitFor();
});

test("the web UI reconnects to a new playground on the same port and discards the old events and selections", async () => {
  await firstNode().click();
  const selections = page.locator(".stage .selected, [role=menu]");
  await expect.poll(() => selections.count()).toBe(2);
  const { port } = new URL(playground.url);
  playground = await startStablePlayground([...ARGUMENTS, "--port", port]);
  await expect
    .poll(statusLine)
    .toMatch(/^Node \d leads term \d+\. Writes succeed, even if one node fails/);
  expect(await selections.count()).toBe(0);
  const feed = page.getByRole("region", { name: "What happened" });
  expect(await feed.textContent()).not.toContain("Committed fruit = pear");
  await put();
  await expect.poll(result).toMatch(/took \d/);
  await page
    .getByRole("region", { name: "Result" })
    .getByTitle(/^revision \d+, /)
    .waitFor();
  await expect.poll(() => feed.textContent()).toContain("Committed fruit = pear");
  expect(errors).toEqual([]);
});

test("after a reload, a read keeps its value, and stays above the earlier write", async () => {
  await page.getByRole("button", { name: "Get", exact: true }).click();
  await expect.poll(result).toContain("Read fruit = pear");
  await page.reload();
  await page.getByRole("listitem").filter({ hasText: "Read fruit = pear" }).waitFor();
  expect(await page.locator(".story-line").first().textContent()).toContain("Read");
});
