/** Follows long lessons on the static site by their checklists, in the layouts with the least room. */
import { expect, test } from "vitest";
import { boxesOf, findOverlaps } from "./bounding-boxes.ts";
import { followLesson } from "./lesson-page.ts";
import { collectConsoleErrors } from "./recorded-page.ts";
import { setUpSitePages } from "./site-pages.ts";

const openPage = setUpSitePages();

/** Returns the result of each step, and asserts that no console errors were logged. */
async function follow(query: string, width: number, height: number): Promise<readonly string[]> {
  const page = await openPage({ viewport: { width, height }, serviceWorkers: "allow" });
  const consoleErrors = collectConsoleErrors(page);
  await page.goto(query);
  await page.getByRole("list", { name: "Checklist" }).waitFor();
  await page.getByLabel("Speed").selectOption("1");
  const results = await followLesson(page);
  expect(consoleErrors).toEqual([]);
  return results;
}

test("on a phone, the Figure 8 lesson completes by following its checklist, with each control in view", async () => {
  const results = await follow("?lesson=figure-8", 390, 844);
  expect(results[4]).toContain("overwrote the pear");
  expect(results[4]).toMatch(/You predicted: “No, because every quorum.*last entries/su);
});

test("presentation mode shows every control that a checklist names", async () => {
  // This lesson needs the toolbar, the settings, the nodes' menus and the options of the form.
  expect(await follow("?lesson=a-snapshot&lecture", 1280, 720)).toHaveLength(4);
});

test.each(["log-matching", "a-snapshot"])(
  "on a tablet, the power buttons cover nothing in the logs of the lesson %s",
  async (lesson) => {
    const page = await openPage({ hasTouch: true, isMobile: true });
    await page.goto(`?lesson=${lesson}`);
    await page.locator(".large-log .power").first().waitFor();
    const findCovered = async () =>
      findOverlaps(await boxesOf(page, ".large-log :is(.power, .role, .slot)"));
    for (const viewport of [
      { width: 1180, height: 820 },
      { width: 820, height: 1180 },
      { width: 1024, height: 768 },
    ]) {
      await page.setViewportSize(viewport);
      await expect.poll(findCovered, { message: `at ${viewport.width}` }).toEqual([]);
    }
  },
);
