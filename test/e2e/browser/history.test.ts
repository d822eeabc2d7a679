/**
 * Tests that every client of the web UI sees the same event history and past states, regardless of
 * when it connects.
 */
import { isDeepStrictEqual } from "node:util";
import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { page } from "./current-page.ts";
import { playground, useLivePage } from "./live-page.ts";
import { openPage } from "./recorded-page.ts";

const SIZE = { width: 1280, height: 720 };
const visit = useLivePage(["--nodes", "3", "--speed", "0.5"], SIZE);

const timelineOf = (tab: Page) => tab.getByRole("slider", { name: "Moment shown" });
const clockOf = (tab: Page) => tab.locator(".tape-clock").textContent();
const seconds = (clock: string | null) =>
  (clock ?? "").split(":").reduce((sum, part) => sum * 60 + Number(part), 0);

/** Presses a key on the timeline slider and waits until the displayed time changes. */
async function scrub(tab: Page, key: string): Promise<void> {
  const before = await timelineOf(tab).getAttribute("aria-valuetext");
  await timelineOf(tab).press(key);
  await expect.poll(() => timelineOf(tab).getAttribute("aria-valuetext")).not.toBe(before);
}

/** Returns the entries of the event feed. */
function feedOf(tab: Page): Promise<string[]> {
  return tab.getByRole("region", { name: "What happened" }).locator("li").allTextContents();
}

/**
 * Returns the time, in seconds on the timeline's clock, of the first event feed entry that contains
 * `text`.
 */
async function timeOf(tab: Page, text: string): Promise<number> {
  const feed = tab.getByRole("region", { name: "What happened" });
  const line = feed.getByRole("listitem").filter({ hasText: text });
  // Only a line that the user has expanded shows its time.
  const details = line.first().getByRole("button", { name: "Details" });
  if ((await details.getAttribute("aria-expanded")) === "true") await details.click();
  await details.click();
  const time = await line.first().locator("time").textContent();
  await details.click();
  return seconds(time);
}

test("a reloaded page and a new visitor both see the complete history", async () => {
  await visit();
  const leader = await playground.leader();
  await playground.put("fruit", "pear");
  await page.getByRole("gridcell", { name: "fruit" }).first().waitFor();
  // Two seconds after the write, every node has applied it.
  const pearWrittenSeconds = (await timeOf(page, "Committed fruit = pear")) + 2;
  // Leave a margin before the next event, because the timeline moves in one-second steps.
  await expect
    .poll(async () => seconds(await clockOf(page)))
    .toBeGreaterThan(pearWrittenSeconds + 2);

  await playground.call("CrashNode", { nodeId: leader.id });
  await playground.electLeader([leader.id]);
  await playground.call("RestartNode", { nodeId: leader.id });
  await playground.put("fruit", "plum");
  await page.getByRole("button", { name: `Node ${leader.id}, follower` }).waitFor();

  const browser = page.context().browser()!;
  const { page: newVisitor, consoleErrors } = await openPage(browser, "about:blank", SIZE);
  await Promise.all([page.reload(), newVisitor.goto(playground.url)]);
  // The displayed clock must be correct as soon as the page first renders.
  await newVisitor
    .getByRole("button", { name: /^Node \d/ })
    .first()
    .waitFor();
  expect(seconds(await clockOf(newVisitor))).toBeGreaterThan(pearWrittenSeconds);
  for (const viewer of [page, newVisitor]) {
    await expect
      .poll(async () => (await feedOf(viewer)).join("\n"))
      .toMatch(/Committed fruit = plum[^]*crashed as the leader[^]*Committed fruit = pear/);
  }
  // Poll, because the two pages may receive the latest event at slightly different times.
  await expect
    .poll(async () => [await feedOf(newVisitor), await feedOf(page)])
    .toSatisfy(([one, other]) => isDeepStrictEqual(one, other));

  for (const viewer of [page, newVisitor]) {
    await scrub(viewer, "Home");
    while (seconds(await clockOf(viewer)) < pearWrittenSeconds) await scrub(viewer, "ArrowRight");
    await viewer.getByRole("button", { name: `Node ${leader.id}, leader` }).waitFor();
    await viewer.getByRole("tab", { name: "Store" }).click();
    const store = viewer.getByRole("row", { name: /fruit/ });
    await expect.poll(() => store.textContent()).toContain("pear");
    expect(await store.textContent()).not.toContain("plum");
    // Return to the live view.
    await scrub(viewer, "End");
    await expect.poll(() => store.textContent()).toContain("plum");
  }
  expect(consoleErrors).toEqual([]);
});
