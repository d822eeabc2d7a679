/** Tests the walkthrough of a line on the static site, with the keyboard and on a phone. */
import type { Browser, Locator, Page } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { findAxeViolationsInThemes } from "./accessibility.ts";
import {
  ACTION_TIMEOUT_MS,
  collectConsoleErrors,
  launchBrowser,
  limitFrameRate,
} from "./recorded-page.ts";
import { buildSite, type Site } from "./static-site.ts";
import { newcomerUrl } from "./newcomer-url.ts";

let site: Site;
let browser: Browser;
let page: Page;
let consoleErrors: readonly string[];
const requested: string[] = [];

const button = (name: string | RegExp) => page.getByRole("button", { name, exact: true });
const walkthrough = () => page.getByRole("region", { name: "Walkthrough" });
const currentStep = () => walkthrough().locator('[aria-current="step"]').innerText();
const result = () => page.getByRole("region", { name: "Result" });

async function isInViewport(locator: Locator): Promise<boolean> {
  const { x, y, width, height } = (await locator.boundingBox())!;
  const viewport = page.viewportSize()!;
  return x >= 0 && y >= 0 && x + width <= viewport.width && y + height <= viewport.height;
}

async function expectMarksInView(): Promise<void> {
  await page.locator("pre mark").first().waitFor();
  const hidden = await page.evaluate(`[...document.querySelectorAll("pre mark")].filter((mark) =>
    [...mark.getClientRects()].some(({ x, y, height }) => document.elementFromPoint(x + 2, y + height / 2) !== mark),
  ).map((mark) => mark.textContent)`);
  expect(hidden).toEqual([]);
}

beforeAll(async () => {
  [site, browser] = await Promise.all([buildSite(), launchBrowser()]);
  const viewport = { width: 1280, height: 720 };
  const context = await browser.newContext({ viewport });
  await limitFrameRate(context);
  page = await context.newPage();
  page.setDefaultTimeout(ACTION_TIMEOUT_MS);
  consoleErrors = collectConsoleErrors(page);
  page.on("request", (request) => requested.push(request.url()));
  await page.goto(site.url + newcomerUrl());
  // The put is entry 3 only if the leader has already appended its own two entries.
  await page.getByTitle("Index 2").getByText("committed up to").waitFor();
  await button("Put").click();
  await result()
    .getByTitle(/revision/)
    .waitFor();
});
afterAll(async () => {
  await browser?.close();
  site?.close();
});

test("the keys move through the steps, reach no shortcut of the page, and return to the line", async () => {
  await result().getByRole("button", { name: "Replay" }).press("Enter");
  for (const [key, number] of [
    ["Shift", 1],
    ["Enter", 2],
    ["ArrowRight", 3],
    ["PageDown", 4],
    ["PageUp", 3],
    ["ArrowLeft", 2],
    ["k", 2],
  ] as const) {
    await page.keyboard.press(key);
    expect(parseInt(await currentStep(), 10)).toBe(number);
  }
  expect(await page.getByText("Click a node to crash it").count()).toBe(0);
  await page.keyboard.press("Escape");
  expect(await result().locator(":focus").innerText()).toBe("Replay");
});

test("a step shows its rule, values and challenge, and its code loads on demand and stays open", async () => {
  await result().getByRole("button", { name: "Replay" }).click();
  await button(/commits entry 3/).click();
  await walkthrough().getByText("Commit on a majority section 5.3").waitFor();
  expect(await walkthrough().getByRole("link").getAttribute("href")).toContain("impatient-leader");
  const hasLoadedCode = () => requested.some((url) => url.includes("code-listing"));
  expect(hasLoadedCode()).toBe(false);
  await button("Code").click();
  expect(await page.locator("pre").first().innerText()).toMatch(
    /Advances commitIndex.*function maybeCommit\(/s,
  );
  expect((await page.locator("pre mark").allInnerTexts()).join()).toMatch(
    /matchIndex.*voters.length \/ 2/,
  );
  expect(hasLoadedCode()).toBe(true);
  await walkthrough()
    .getByText(/^packages\/raft\/src\/replication.ts:\d+$/)
    .waitFor();
  expect(await isInViewport(page.getByRole("row", { name: /known copies.*3 = 3/ }))).toBe(true);
  expect(await findAxeViolationsInThemes(page)).toEqual([]);
  await button("Play").click();
  await expect.poll(currentStep).toContain("learn that entry 3 is committed");
  expect(await page.locator("pre mark").first().innerText()).toContain("leaderCommit");
  await walkthrough()
    .getByRole("listitem")
    .filter({ hasText: /stores? entry 3/ })
    .first()
    .click();
  await button("Whole function").click();
  expect(await page.locator("pre").first().innerText()).toContain("isWellFormed");
  await button("Back to live").click();
});

test("every step of a write has marked lines, and all of them are in view", async () => {
  await result().getByRole("button", { name: "Replay" }).click();
  await currentStep();
  for (const step of await walkthrough().getByRole("listitem").all()) {
    await step.click();
    await expectMarksInView();
  }
  await button("Back to live").click();
});

test("a node shows its state at each step, and Escape closes a definition and the state first", async () => {
  await result().getByRole("button", { name: "Replay" }).click();
  await button(/cannot commit/).click();
  await button(/^Node \d, leader/).click();
  const state = page.getByRole("region", { name: /^State of node/ });
  const copies = () => state.getByRole("row", { name: /^\d 3 4$/ }).count();
  expect([await state.innerText(), await copies()]).toEqual([
    expect.stringContaining("commitIndex 2"),
    1,
  ]);
  await button("Next").click();
  expect([await state.innerText(), await copies()]).toEqual([
    expect.stringContaining("commitIndex 3"),
    2,
  ]);
  expect(await walkthrough().locator('[data-index="3"]').getByText("matchIndex").count()).toBe(2);
  expect(await findAxeViolationsInThemes(page)).toEqual([]);
  await walkthrough().locator("dfn", { hasText: "matchIndex" }).first().focus();
  for (const part of [page.getByRole("tooltip"), state, walkthrough()]) {
    await part.waitFor();
    await page.keyboard.press("Escape");
    await part.waitFor({ state: "detached" });
  }
});

test("the browser's Back button closes the walkthrough without a reload, and no entries pile up", async () => {
  const originMs = await page.evaluate("performance.timeOrigin");
  await result().getByRole("button", { name: "Replay" }).click();
  await page.waitForFunction("history.state?.isWalkthrough");
  await page.goBack();
  expect(await result().locator(":focus").innerText()).toBe("Replay");
  expect(await page.evaluate("[performance.timeOrigin, history.state]")).toEqual([originMs, null]);
});

test("a window at 200% zoom fits the controls and the values, and a closed state returns the focus", async () => {
  await result().getByRole("button", { name: "Replay" }).click();
  await button(/commits entry 3/).click();
  await page.setViewportSize({ width: 640, height: 360 });
  for (const part of [".step-controls", ".step-side"])
    expect(await page.locator(part).evaluate((box) => box.scrollWidth - box.clientWidth)).toBe(0);
  await button(/^Node 2,/).click();
  await button("Close the node's state").press("Enter");
  expect(
    await button(/^Node 2,/)
      .and(page.locator(":focus"))
      .count(),
  ).toBe(1);
  await button("Back to live").click();
});

test("a phone shows the stage, the sentence, the terms, the marked code and the controls together", async () => {
  await page.setViewportSize({ width: 390, height: 664 });
  await result().getByRole("button", { name: "Replay" }).click();
  const stage = page.getByRole("img", { name: /^The cluster/ });
  for (const part of [stage, walkthrough().locator(".step-sentence"), button("Back to live")])
    expect(await isInViewport(part)).toBe(true);
  await expectMarksInView();
  expect(await stage.getByText("term 1").first().isVisible()).toBe(true);
  expect(consoleErrors).toEqual([]);
});

test("Why? opens the step that broke a removed rule, and gets the focus back", async () => {
  await page.goto(`${site.url}?simulate=42&without=commit-majority`);
  await button(/^Node \d, leader/).waitFor();
  expect(await button("Why?").count()).toBe(0);
  await button("Put").click();
  await button("Why?").press("Enter");
  expect(await currentStep()).toContain("commits entry 3. This breaks a rule.");
  await walkthrough().getByText("This step led to a violation: commit durability.").waitFor();
  await page.keyboard.press("Escape");
  expect(await page.locator(":focus").innerText()).toBe("Why?");
  await page.waitForFunction("history.state === null");
});

test("Why? shows the moment of a violation that no step explains", async () => {
  await page.goto(`${site.url}?simulate=42&without=persist-vote`);
  await button("Why?").click();
  await page.getByText("No recorded step that broke a rule").waitFor();
  await page.locator(".past-mark").waitFor();
  expect(consoleErrors).toEqual([]);
});

test("a granted vote names both of its rules", async () => {
  await page.setViewportSize({ width: 1280, height: 720 });
  await page.goto(site.url + newcomerUrl());
  await button(/^Node \d, leader/).waitFor();
  await button("Crash the leader").click();
  await button(/^Node \d, leader, term [2-9]/).waitFor();
  await button("Replay").first().click();
  await button(/votes? for node \d in term/)
    .first()
    .click();
  await walkthrough().getByText("One vote per term, and the up-to-date check").waitFor();
  await button("Code").click();
  await expectMarksInView();
});
