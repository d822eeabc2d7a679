/** Whoever opens the page, whenever, sees the same past: what was done, and how it looked then. */
import { isDeepStrictEqual } from "node:util";
import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { page, playground, useLivePage } from "./live-page.ts";
import { openPage } from "./recorded-page.ts";

const SIZE = { width: 1280, height: 720 };
useLivePage(["--nodes", "3", "--speed", "0.5"], SIZE);

const tapeOf = (of: Page) => of.getByRole("slider", { name: "Moment shown" });
const clockOf = (of: Page) => of.locator(".tape-clock").textContent();
const seconds = (clock: string | null) =>
  (clock ?? "").split(":").reduce((sum, part) => sum * 60 + Number(part), 0);

/** Presses a key on the tape, and waits until another moment is shown. */
async function scrub(of: Page, key: string): Promise<void> {
  const before = await tapeOf(of).getAttribute("aria-valuetext");
  await tapeOf(of).press(key);
  await expect.poll(() => tapeOf(of).getAttribute("aria-valuetext")).not.toBe(before);
}

/** The lines of the feed, with their times. */
function feedOf(of: Page): Promise<string[]> {
  return of.getByRole("region", { name: "What happened" }).locator("li").allTextContents();
}

/** When this happened, as the feed has it: in seconds, as the tape's clock counts them. */
async function timeOf(of: Page, words: string): Promise<number> {
  const feed = of.getByRole("region", { name: "What happened" });
  const line = feed.getByRole("listitem").filter({ hasText: words });
  return seconds(await line.first().locator("time").textContent());
}

test("a reload forgets nothing, and a stranger sees the same", async () => {
  const leader = await playground.leader();
  await playground.put("fruit", "pear");
  await page.getByRole("gridcell", { name: "fruit" }).first().waitFor();
  // A while after the write all nodes have it.
  const pearAt = (await timeOf(page, "put fruit = pear")) + 2;
  // The tape goes in steps of a second.
  await expect.poll(async () => seconds(await clockOf(page))).toBeGreaterThan(pearAt + 2);

  await playground.call("CrashNode", { nodeId: leader.id });
  await playground.leader([leader.id]);
  await playground.call("RestartNode", { nodeId: leader.id });
  await playground.put("fruit", "plum");
  await page.getByRole("button", { name: `Node ${leader.id}, follower` }).waitFor();

  const browser = page.context().browser()!;
  const { page: stranger, complaints } = await openPage(browser, "about:blank", SIZE);
  await Promise.all([page.reload(), stranger.goto(playground.url)]);
  // The clock is right from the first picture on.
  await stranger
    .getByRole("button", { name: /^Node \d/ })
    .first()
    .waitFor();
  expect(seconds(await clockOf(stranger))).toBeGreaterThan(pearAt);
  for (const reader of [page, stranger]) {
    await expect
      .poll(async () => (await feedOf(reader)).join("\n"))
      .toMatch(/put fruit = plum[^]*SIGKILL[^]*put fruit = pear/);
  }
  // One of them may hear a moment later what has just happened.
  await expect
    .poll(async () => [await feedOf(stranger), await feedOf(page)])
    .toSatisfy(([one, other]) => isDeepStrictEqual(one, other));

  for (const reader of [page, stranger]) {
    await scrub(reader, "Home");
    while (seconds(await clockOf(reader)) < pearAt) await scrub(reader, "ArrowRight");
    await reader.getByRole("button", { name: `Node ${leader.id}, leader` }).waitFor();
    await reader.getByRole("tab", { name: "Store" }).click();
    const store = reader.getByRole("row", { name: /fruit/ });
    await expect.poll(() => store.textContent()).toContain("pear");
    expect(await store.textContent()).not.toContain("plum");
    // And back to now.
    await scrub(reader, "End");
    await expect.poll(() => store.textContent()).toContain("plum");
  }
  expect(complaints).toEqual([]);
});
