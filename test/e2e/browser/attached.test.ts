/** Tests the web UI on nodes that it did not start. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { bundledCommand } from "../processes/bundled-command.ts";
import { CONTROL_TOKEN } from "../processes/elections.ts";
import { playgroundOf } from "../processes/playground.ts";
import { startChildProcess } from "../processes/spawn.ts";
import { startStableCluster } from "../processes/stable-cluster.ts";
import { button, guide, page, resultWith, setCurrentPage } from "./current-page.ts";
import { launchBrowser, openPage } from "./recorded-page.ts";

test("the page marks a get on attached nodes, and invites no crash", async () => {
  const [cluster, browser] = await Promise.all([startStableCluster(3), launchBrowser()]);
  onTestFinished(() => cluster.close());
  await cluster.leader();
  const tokenFile = join(mkdtempSync(join(tmpdir(), "raftarium-attach-")), "token");
  writeFileSync(tokenFile, CONTROL_TOKEN);
  const flags = ["--port", "0", "--token-file", tokenFile];
  const args = [await bundledCommand(), "attach", cluster.member(1).address, ...flags];
  const webUi = await playgroundOf(startChildProcess(process.execPath, args));
  onTestFinished(() => webUi.close());
  onTestFinished(() => browser.close());
  setCurrentPage((await openPage(browser, webUi.url, { width: 1440, height: 900 })).page);

  await guide().filter({ hasText: "Press Put" }).waitFor();
  await button("Put").click();
  await resultWith(/^✓ Committed/).waitFor();
  await button("Get").click();
  await page.locator("text.outcome", { hasText: "read pear" }).waitFor();
  await guide().filter({ hasText: "promises to keep it. Continue with the lessons" }).waitFor();

  await page.getByRole("tab", { name: "Outages" }).click();
  await page.getByRole("heading", { name: "No outage has been observed." }).waitFor();
  await button("Connect your program").click();
  await page.getByRole("radio").last().check();
  await page.getByText("Save it as").waitFor();
  expect(await button("Now crash the leader here").count()).toBe(0);
});
