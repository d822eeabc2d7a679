/** Tests more tabs than a browser has connections to one host. */
import type { Page } from "playwright-core";
import { test } from "vitest";
import { clickNodeMenuItem, displayedLeaderId, nodeButton, page } from "./current-page.ts";
import { playground, useLivePage } from "./live-page.ts";

const visit = useLivePage(["--nodes", "3", "--speed", "0.2"]);

const LEADER = /^Node \d+, leader, term \d+, running$/;

test("with seven tabs in one browser, a request gets through, and every tab shows its effect", async () => {
  await visit();
  const context = page.context();
  const tabs: Page[] = [];
  // Freeze time, so that the open tabs are idle while the others load.
  await playground.call("Freeze");
  // Open six more tabs. Seven tabs exceed the browser's limit of six connections per host.
  while (tabs.length < 6) {
    const tab = await context.newPage();
    await tab.setViewportSize({ width: 390, height: 600 });
    // A headless browser animates all tabs at the full frame rate, which starves a small host.
    await tab.addInitScript("window.requestAnimationFrame = (draw) => setTimeout(draw, 500)");
    await tab.emulateMedia({ reducedMotion: "reduce" });
    await tab.goto(playground.url);
    await tab.getByRole("button", { name: LEADER }).waitFor();
    tabs.push(tab);
  }
  // A request needs a connection that no tab's stream holds.
  const victim = (await displayedLeaderId()) === "1" ? "2" : "1";
  await clickNodeMenuItem(victim, "Pause");
  const name = new RegExp(`^Node ${victim},.*paused`);
  for (const tab of [page, ...tabs]) await tab.getByRole("button", { name }).waitFor();
  for (const tab of tabs) await tab.close();
  await clickNodeMenuItem(victim, "Resume");
  await nodeButton(victim, "running").waitFor();
});
