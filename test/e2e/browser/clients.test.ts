/** Tests the web UI's client faults on a simulated cluster, and the link to a drill's finding. */
import type { Browser } from "playwright-core";
import { beforeAll, expect, test } from "vitest";
import { programs } from "../../support/fixtures/scenarios.ts";
import { findAxeViolationsInThemes } from "./accessibility.ts";
import { buildPage, launchBrowser, openBuiltPage, openRecording } from "./recorded-page.ts";
import type { BuiltPage } from "./recorded-page.ts";
import { newcomerUrl } from "./newcomer-url.ts";

const DESKTOP = { viewport: { width: 1440, height: 900 } };

let browser: Browser;
let built: BuiltPage;
beforeAll(async () => {
  built = buildPage();
  browser = await launchBrowser();
  return async () => {
    await browser.close();
    built[Symbol.dispose]();
  };
});

test("a client can be named, cut off and restored by keyboard, and its outage is listed", async () => {
  const { page, visit, consoleErrors } = await openBuiltPage(browser, built, DESKTOP);
  await visit(newcomerUrl(3));
  const button = (name: string) => page.getByRole("button", { name, exact: true });
  const choose = (name: string) => page.getByRole("menuitem", { name }).press("Enter");
  const inspector = page.getByRole("region", { name: "Inspector" });
  await page.getByLabel("Speed").selectOption("0.5");
  await button("Faults and settings").click();
  await button("add a watcher").click();
  await button("Client: watcher-1").press("Enter");
  await inspector.getByText(/^fruit on node \d/).waitFor();
  await choose("Rename");
  await page.keyboard.type("<b>cache");
  await page.keyboard.press("Enter");
  await button("Client: <b>cache").press("Enter");
  await choose("Cut off");
  await button("Client: <b>cache, cut off").waitFor();
  expect(await page.locator(".client-wall").count()).toBe(1);
  await inspector.getByText("cut off, ongoing").waitFor();
  await button("Heal all").click();
  await inspector.getByText(/cut off, [\d.]+\sm?s/).waitFor();
  expect(await page.locator(".client-wall").count()).toBe(0);

  // A client whose connections are refused is still running, so it can be stopped.
  await button("Client: <b>cache").press("Enter");
  await choose("Refuse connections");
  await inspector.getByText("Fault: connections refused.").waitFor();
  await button("stop them").click();
  await expect.poll(() => button("stop them").getAttribute("aria-disabled")).toBe("true");
  await button("Client: <b>cache, connections refused").waitFor({ state: "detached" });
  expect(consoleErrors).toEqual([]);
  await page.context().close();
});

test("a link to a finding opens its moment, with evidence, fix and the output around it", async () => {
  const scene = programs();
  const clientId = "pid-7";
  const print = (text: string) =>
    scene.run(500).emit(0, { kind: "program-output", clientId, stream: "stdout", text }, 1);
  const report = (kind: string, atUs: number) => {
    const texts = {
      summary: `Summary of ${kind}`,
      evidence: [`Evidence of ${kind}`],
      fix: "Retry.",
    };
    const finding = { kind, severity: "failure", clientId, waitedUs: 1e6, atUs, ...texts } as const;
    scene.emit(0, { kind: "client-finding", finding }, 1);
  };
  print("registered");
  const momentUs = scene.run(500).observations.at(-1)!.timeUs;
  print("renewal failed");
  report("registration-lost", momentUs);
  report("busy-loop", momentUs + 1e6);
  const opened = await openRecording(browser, built, scene.observations, "&finding=1", DESKTOP);
  const { page, consoleErrors } = opened;
  const findings = page.getByRole("region", { name: "Findings" });
  await findings.getByText("Evidence of registration-lost").waitFor();
  await findings.getByText("Retry.").waitFor();
  const lines = page.getByRole("list", { name: "Printed lines" }).locator("p, .shown-moment");
  await expect
    .poll(() => lines.allTextContents())
    .toEqual(["registered", "this moment", "renewal failed"]);
  await page.getByRole("button", { name: "Faults and settings" }).click();
  await page.getByRole("region", { name: "Faults and settings" }).waitFor();
  expect(await findings.isVisible()).toBe(true);
  expect(await findAxeViolationsInThemes(page, ["dark"])).toEqual([]);
  expect(consoleErrors).toEqual([]);
  await page.context().close();
});
