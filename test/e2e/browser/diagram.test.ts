/** Tests navigation in the web UI's space-time diagram, using a recording. */
import { expect, test } from "vitest";
import { crashedAndPaused } from "../../support/fixtures/scenarios.ts";
import { showAllEvents } from "./current-page.ts";
import { findAxeViolations } from "./accessibility.ts";
import { useRecordings, withScenario } from "./shared-recordings.ts";

useRecordings();

test("the space-time diagram navigates between events and messages by keyboard and mouse", async () => {
  await withScenario(crashedAndPaused, { viewport: { width: 1440, height: 900 } }, async (page) => {
    await page.getByRole("tab", { name: "Time" }).click();
    const diagram = page.getByRole("application", { name: "Diagram of time" });
    await diagram.focus();
    const slider = page.getByRole("slider", { name: "Moment shown" });
    const initialTime = await slider.getAttribute("aria-valuetext");
    const pauseAnnouncement = page.getByRole("status").filter({ hasText: "was paused" });
    await diagram.press("ArrowLeft");
    await pauseAnnouncement.waitFor({ state: "attached" });
    await page.getByRole("button", { name: /^Node \d, .*paused/ }).waitFor();
    await expect.poll(() => slider.getAttribute("aria-valuetext")).not.toBe(initialTime);
    const pauseTime = await slider.getAttribute("aria-valuetext");

    await page.locator(".time-field[aria-busy=false]").waitFor();
    await diagram.press("ArrowDown");
    await page
      .getByRole("tooltip")
      .getByText(/^From node \d to node \d$/)
      .waitFor();
    expect(await findAxeViolations(page)).toEqual([]);
    // Only the five node buttons may have names that start with "Node"; the space-time diagram must
    // not add more.
    expect(await page.getByRole("button", { name: /^Node / }).count()).toBe(5);

    const searchBox = page.getByRole("searchbox", { name: "Find messages" });
    await searchBox.fill("index 3");
    await searchBox.press("Enter");
    const messageAnnouncement = page
      .getByRole("status")
      .filter({ hasText: /AppendEntries, term 1: 1 entry after 2:1/ });
    await messageAnnouncement.waitFor({ state: "attached" });
    await expect.poll(() => slider.getAttribute("aria-valuetext")).not.toBe(pauseTime);
    await searchBox.fill("");

    const box = await diagram.boundingBox();
    if (box === null) throw new Error("expected a diagram");
    const messageTime = await slider.getAttribute("aria-valuetext");
    await page.mouse.click(box.x + 30, box.y + box.height - 30);
    await expect.poll(() => slider.getAttribute("aria-valuetext")).not.toBe(messageTime);

    // Selecting an entry in the event feed also seeks to that event.
    await slider.press("End");
    await showAllEvents(page);
    const events = page.getByRole("list", { name: "What happened" });
    await events
      .getByRole("listitem")
      .filter({ hasText: "was paused" })
      .getByRole("button")
      .click();
    await expect.poll(() => slider.getAttribute("aria-valuetext")).toBe(pauseTime);
    await events.press("ArrowDown");
    await page.getByRole("button", { name: /^Node \d, .*paused/ }).waitFor({ state: "detached" });
    await events.press("ArrowUp");
    await expect.poll(() => slider.getAttribute("aria-valuetext")).toBe(pauseTime);
  });
});
