/** Tests the web UI's client faults on a simulated cluster, and the link to a drill's finding. */
import { expect, test } from "vitest";
import { programs } from "../../support/fixtures/scenarios.ts";
import { findAxeViolationsInThemes } from "./accessibility.ts";
import { button, page } from "./current-page.ts";
import { useRecordings, withScenario } from "./shared-recordings.ts";
import { frozenUrl, useSimulatedPage } from "./simulated-page.ts";
import { advanceUntil } from "./simulation-clock.ts";

const visit = useSimulatedPage();
useRecordings();

test("a client can be named, cut off and restored by keyboard, and its outage is listed", async () => {
  await visit(frozenUrl(3));
  const choose = (name: string) => page.getByRole("menuitem", { name }).press("Enter");
  const inspector = page.getByRole("region", { name: "Inspector" });
  await button("Faults and settings").click();
  await button("add a watcher").click();
  await advanceUntil(button("Client: watcher-1"));
  await button("Client: watcher-1").press("Enter");
  await inspector.getByText(/^fruit on node \d/).waitFor();
  await choose("Rename");
  await page.keyboard.type("<b>cache");
  await page.keyboard.press("Enter");
  await button("Client: <b>cache").press("Enter");
  await choose("Cut off");
  await button("Client: <b>cache, cut off").waitFor();
  expect(await page.locator(".client-wall").count()).toBe(1);
  await advanceUntil(inspector.getByText("cut off, ongoing"));
  await button("Heal all").click();
  await advanceUntil(inspector.getByText(/cut off, [\d.]+\sm?s/));
  expect(await page.locator(".client-wall").count()).toBe(0);

  // A client whose connections are refused is still running, so it can be stopped.
  await button("Client: <b>cache").press("Enter");
  await choose("Refuse connections");
  await inspector.getByText("Fault: connections refused.").waitFor();
  await button("stop them").click();
  await expect.poll(() => button("stop them").getAttribute("aria-disabled")).toBe("true");
  await advanceUntil(button("Client: <b>cache, connections refused"), { state: "detached" });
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
  const options = { viewport: { width: 1440, height: 900 }, query: "&finding=1" };
  await withScenario(
    () => scene,
    options,
    async (tab) => {
      const findings = tab.getByRole("region", { name: "Findings" });
      await findings.getByText("Evidence of registration-lost").waitFor();
      await findings.getByText("Retry.").waitFor();
      const lines = tab.getByRole("list", { name: "Printed lines" }).locator("p, .shown-moment");
      await expect
        .poll(() => lines.allTextContents())
        .toEqual(["registered", "this moment", "renewal failed"]);
      await tab.getByRole("button", { name: "Faults and settings" }).click();
      await tab.getByRole("region", { name: "Faults and settings" }).waitFor();
      expect(await findings.isVisible()).toBe(true);
      expect(await findAxeViolationsInThemes(tab, ["dark"])).toEqual([]);
    },
  );
});
