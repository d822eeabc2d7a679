/** Takes the picture of the Outages tab. It uses a simulation, whose figures a busy host cannot distort. */
import type { Browser } from "playwright-core";
import { buildPage, openBuiltPage } from "../../test/e2e/browser/recorded-page.ts";
import { saveScreenshot } from "./screenshot.ts";

export async function takeOutagesPicture(browser: Browser): Promise<void> {
  using built = buildPage();
  const viewport = { width: 1440, height: 900 };
  const { page, visit } = await openBuiltPage(browser, built, { viewport, colorScheme: "dark" });
  const button = (name: string) => page.getByRole("button", { name, exact: true });
  await visit("?simulate");
  await page.getByRole("button", { name: /^Node \d, leader/ }).waitFor();
  await page.getByLabel("Speed").selectOption("0.1");
  await button("Freeze").click();
  await page.getByRole("tab", { name: "Outages" }).click();
  await button("Faults and settings").click();
  for (const [label, rules] of [
    ["without PreVote", "without"],
    ["default", "with"],
  ] as const) {
    await page.getByRole("combobox", { name: "Elections" }).selectOption({ label });
    await page.getByText(`Elections now run ${rules} PreVote`).first().waitFor();
    await button("Simulate 200 leader crashes").click();
    await button("Stop simulating").waitFor();
    await button("Stop simulating").waitFor({ state: "detached" });
  }
  await button("Faults and settings").click();
  await button("Start steady writes").click();
  await button("Unfreeze").click();
  await page.locator("[data-put]").nth(18).waitFor();
  await button("Crash the leader").click();
  await page.locator("[data-put]").nth(35).waitFor();
  await saveScreenshot(page, "outages");
  await page.close();
}
