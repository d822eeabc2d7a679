/** Tests the settings, labels and menus of sites on a simulated cluster. */
import { expect, test } from "vitest";
import { boxesOf, findOverlaps } from "./bounding-boxes.ts";
import { button, clientResult, displayedLeaderId, page } from "./current-page.ts";
import { frozenUrl, useSimulatedPage } from "./simulated-page.ts";
import { advanceUntil } from "./simulation-clock.ts";

const open = useSimulatedPage();

const select = (name: string, label: string) =>
  page.getByRole("combobox", { name }).selectOption({ label });
const siteButton = (name: string) => page.getByRole("button", { name: `Site ${name}, node` });
const headline = (hasText: string) => page.locator(".sentence", { hasText });
const labeled = (name: string, text: string) =>
  siteButton(name).and(page.locator(`[aria-description="${text}"]`));

async function chooseForSite(name: string, item: string): Promise<void> {
  await siteButton(name).press("Enter");
  await page.getByRole("menuitem", { name: item }).click();
}

test("a put confirms a site's prediction, and the site's menu acts on all of its nodes", async () => {
  await open(frozenUrl(5, [], { speed: "0.5" }));
  expect(["1", "2", "3"]).toContain(await displayedLeaderId());
  await button("Faults and settings").click();
  await select("Round trip between sites", "30 ms");
  await select("Layout", "3 + 2");
  await headline("Writes succeed, but stop if site A fails.").waitFor();
  await labeled("A", "a put here takes a few ms").waitFor();
  await chooseForSite("B", "Move the leader here");
  await advanceUntil(labeled("A", "a put here takes 60 ms"));
  await labeled("B", "a put here takes 30 ms").waitFor();
  await page.getByText("Round trip between sites: 30 ms").waitFor();
  expect(await page.getByLabel("Endpoint").textContent()).toContain("node 5, site B");
  await page.getByRole("textbox", { name: "Key" }).fill("db/primary");
  await page.getByRole("textbox", { name: "Value" }).fill("10.0.1.5");
  // A duration is shown in cluster time only if the speed was steady.
  await button("Unfreeze").click();
  await button("Put").click();
  await clientResult()
    .getByText(/took 3\d ms \(\d+ ms at 0\.5×\)/)
    .waitFor();
  await button("Freeze").click();

  await select("Layout", "2 + 2 + 1");
  await headline("Writes succeed, even if any one site fails.").waitFor();
  await chooseForSite("A", "Crash site");
  await labeled("A", "crashed").waitFor();
  await page.getByRole("listitem").getByText("Site A crashed: nodes 1 and 2").waitFor();
  await headline("Writes succeed, but stop if site B or C fails.").waitFor();
  await chooseForSite("A", "Restart site");
  await advanceUntil(headline("Writes succeed, even if any one site fails."));
  await chooseForSite("A", "Cut off site");
  await labeled("A", "cut off").waitFor();
  await chooseForSite("A", "Reconnect site");
  await advanceUntil(headline("Writes succeed, even if any one site fails."));

  await button("Partition").click();
  await labeled("B", "cut off").waitFor();
  await page.setViewportSize({ width: 375, height: 667 });
  await page.locator('.stage > svg[viewBox="0 0 375 420"]').waitFor();
  const parts = ".site-button, .node-button, .stage-corner, .node :is(.word, .value, .outcome)";
  expect(findOverlaps(await boxesOf(page, parts))).toEqual([]);
  await select("Layout", "one site");
  await siteButton("A").waitFor({ state: "detached" });
});
