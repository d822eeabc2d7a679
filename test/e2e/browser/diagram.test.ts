/** Tests navigation in the web UI's space-time diagram, using a recording. */
import { expect, test } from "vitest";
import { crashedAndPaused } from "../../support/fixtures/scenarios.ts";
import { barriersOn } from "./barriers.ts";
import { buildPage, launch, openRecording } from "./recorded-page.ts";

test("the space-time diagram navigates between events and messages by keyboard and mouse", async () => {
  using built = buildPage();
  const browser = await launch();
  try {
    const { observations } = crashedAndPaused();
    const viewport = { width: 1440, height: 900 };
    const opened = await openRecording(browser, built, observations, "&at=end", { viewport });
    const { page, consoleErrors } = opened;
    await page.getByRole("tab", { name: "Time" }).click();
    const diagram = page.getByRole("application", { name: "Diagram of time" });
    await diagram.focus();
    const moment = page.getByRole("slider", { name: "Moment shown" });
    const atFirst = await moment.getAttribute("aria-valuetext");
    const said = page.getByRole("status").filter({ hasText: "was paused" });
    await diagram.press("ArrowLeft");
    await said.waitFor({ state: "attached" });
    await page.getByRole("button", { name: /^Node \d, .*paused/ }).waitFor();
    await expect.poll(() => moment.getAttribute("aria-valuetext")).not.toBe(atFirst);
    const atPause = await moment.getAttribute("aria-valuetext");

    await page.locator(".time-field[aria-busy=false]").waitFor();
    await diagram.press("ArrowDown");
    await page
      .getByRole("tooltip")
      .getByText(/^From node \d to node \d$/)
      .waitFor();
    expect(await barriersOn(page)).toEqual([]);
    // The diagram must not add buttons whose names start with "Node".
    expect(await page.getByRole("button", { name: /^Node / }).count()).toBe(5);

    const find = page.getByRole("searchbox", { name: "Find messages" });
    await find.fill("index 3");
    await find.press("Enter");
    const carried = page
      .getByRole("status")
      .filter({ hasText: /Append, term 1: 1 entry after 2:1/ });
    await carried.waitFor({ state: "attached" });
    await expect.poll(() => moment.getAttribute("aria-valuetext")).not.toBe(atPause);
    await find.fill("");

    const box = await diagram.boundingBox();
    if (box === null) throw new Error("expected a diagram");
    await page.mouse.click(box.x + 30, box.y + box.height - 30);
    await expect.poll(() => moment.getAttribute("aria-valuetext")).not.toBe(atPause);

    // Selecting an entry in the event feed also seeks to that event.
    await moment.press("End");
    const events = page.getByRole("list", { name: "What happened" });
    await events
      .getByRole("listitem")
      .filter({ hasText: "was paused" })
      .getByRole("button")
      .click();
    await expect.poll(() => moment.getAttribute("aria-valuetext")).toBe(atPause);
    await events.press("ArrowDown");
    await page.getByRole("button", { name: /^Node \d, .*paused/ }).waitFor({ state: "detached" });
    await events.press("ArrowUp");
    await expect.poll(() => moment.getAttribute("aria-valuetext")).toBe(atPause);
    expect(consoleErrors).toEqual([]);
  } finally {
    await browser.close();
  }
});
