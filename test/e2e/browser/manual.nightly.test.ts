/** Tests the manual that `pnpm build:static` adds to the static site. */
import { expect, onTestFinished, test } from "vitest";
import { expectLicenseNotices } from "../package/license-notices.ts";
import { launchBrowser, openPage } from "./recorded-page.ts";
import { buildSite } from "./static-site.ts";

test("the help links to the manual, which has navigation, search and a link back under any base path", async () => {
  const site = await buildSite({ manual: true });
  onTestFinished(() => site.close());
  expectLicenseNotices(site.directory, ["vitepress", "@vue/runtime-core", "minisearch"]);
  const browser = await launchBrowser();
  onTestFinished(() => browser.close());
  const { page, consoleErrors } = await openPage(browser, site.url, { width: 1440, height: 900 });
  await page.getByRole("button", { name: /^Node 1,/ }).waitFor();
  await page.keyboard.press("?");
  await page.getByRole("link", { name: "Manual" }).click();

  await page.getByRole("complementary").getByRole("link", { name: "Tutorial" }).click();
  // Links between pages use the anchors that GitHub generates.
  await page.locator('h2[id="3-crash-the-leader"]').waitFor();
  await page.getByRole("main").getByRole("link", { name: "etcd v3 API" }).click();
  await page.waitForURL(`${site.url}manual/reference/api.html`);

  await page.getByRole("complementary").getByRole("link", { name: "Commands" }).click();
  await page.getByRole("cell", { name: "--probe-key <key>" }).waitFor();
  expect(await page.getByRole("main").textContent()).not.toContain("<!--");

  await page.getByRole("button", { name: /Search/ }).click();
  await page.getByRole("searchbox").fill("Jepsen histories");
  await page.getByRole("link", { name: /> Jepsen histories$/ }).click();
  await page.waitForURL(`${site.url}manual/reference/file-formats.html#jepsen-histories`);

  await page.getByRole("link", { name: "Playground", exact: true }).click();
  await page.getByRole("button", { name: /^Node 1,/ }).waitFor();
  expect(consoleErrors).toEqual([]);
}, 300_000);
