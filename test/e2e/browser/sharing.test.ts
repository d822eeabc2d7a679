/** Tests that links, pictures and frames show a simulated run as its sender saw it. */
import { readFileSync } from "node:fs";
import { NO_LINK_FAULT, type ClusterAction } from "@raftarium/faults";
import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { buttonOf, leaderOf, setUpSitePages } from "./site-pages.ts";
import { frozenUrl } from "./simulated-page.ts";
import { advanceUntil, installSimulationClock } from "./simulation-clock.ts";

const openPage = setUpSitePages();

const NODE_IDS = [1, 2, 3, 4, 5];
const LOSS: ClusterAction = {
  kind: "links",
  links: NODE_IDS.flatMap((source) =>
    NODE_IDS.filter((target) => target !== source).map((target) => ({
      ...NO_LINK_FAULT,
      source,
      target,
      dropRate: 0.1,
    })),
  ),
};

/** Saves an SVG, and returns the text that an XML parser finds in it. */
async function savedText(page: Page): Promise<string> {
  const download = page.waitForEvent("download");
  await buttonOf(page, "Share").click();
  await page.getByRole("menuitem", { name: "Save as SVG" }).click();
  const svg = JSON.stringify(readFileSync(await (await download).path(), "utf8"));
  return page.evaluate(`[...new DOMParser().parseFromString(${svg}, "image/svg+xml")
    .querySelectorAll("text")].map((text) => text.textContent).join(" ")`);
}

test("a link's past has the default speed, and another speed keeps its later actions", async () => {
  const page = await openPage();
  await page.goto(frozenUrl(5, [{ kind: "crash", nodeId: 2 }]));
  const crashed = buttonOf(page, /^Node 2,.*crashed/);
  await page
    .getByText(/^Frozen/)
    .first()
    .waitFor();
  const history = page.getByRole("slider", { name: "Moment shown" });
  await history.press("Home");
  await history.press("PageUp");
  await crashed.waitFor({ state: "detached" });
  expect(await page.getByLabel("Speed").inputValue()).toBe("0.05");
  await page.getByLabel("Speed").selectOption("1");
  await buttonOf(page, "Play from here").click();
  await crashed.waitFor();
  expect(await page.locator(".branches").count()).toBe(0);
});

test("pictures of free play and of a walkthrough have the headline, shared faults and logs", async () => {
  const page = await openPage();
  await installSimulationClock(page);
  await page.goto(frozenUrl(5, [LOSS], { speed: "0.2" }));
  await leaderOf(page).waitFor();
  await page.locator("[name=value]").fill("]]><b>&");
  await buttonOf(page, "Put").click();
  await advanceUntil(page.getByTitle(/^revision/));
  expect(await savedText(page)).toMatch(
    /^Frozen\. Node \d leads.*All links: 10 % lost.*fruit=]]><b>&/,
  );
  await buttonOf(page, "Replay").click();
  await buttonOf(page, /stores? entry 3/).click();
  expect(await page.locator(".step-ring .reply").count()).toBeGreaterThan(0);
  expect(await savedText(page)).toMatch(/^Nodes? .* entry 3, because.*10 % lost.*fruit=]]><b>&/);
  await buttonOf(page, "Share").click();
  await page.getByRole("menuitem", { name: "Save picture" }).press("Escape");
  expect(
    await page.getByRole("region", { name: "Walkthrough" }).locator(":focus").innerText(),
  ).toBe("Share");
});

test("a small frame has its link's theme, and shows the fault that all links share", async () => {
  const page = await openPage({ colorScheme: "dark" });
  const body = `<iframe src="./${frozenUrl(5, [LOSS])}&theme=light" width="640" height="360"></iframe>`;
  await page.route("**/blog", (route) => route.fulfill({ body, contentType: "text/html" }));
  await page.goto("blog");
  const frame = page.frameLocator("iframe");
  await frame.getByRole("main").getByText("All links: 10 % lost").waitFor();
  expect(await frame.locator("html").getAttribute("data-theme")).toBe("light");
});

test("on a phone, an exercise shows its faults, and no power button covers a node", async () => {
  const page = await openPage({
    viewport: { width: 390, height: 844 },
    hasTouch: true,
    isMobile: true,
  });
  await page.goto(`${frozenUrl(5, [LOSS])}&editor`);
  await leaderOf(page).waitFor();
  await buttonOf(page, "Faults and settings").click();
  await page.getByLabel("Disk of node 2").selectOption({ index: 1 });
  await page.getByLabel("Title").fill("A lossy network");
  await page.getByLabel("Text").fill("Elect node 1.");
  await page.getByLabel("Start from").selectOption("moment");
  await buttonOf(page, "Create the link").click();
  await page.goto((await page.getByRole("link", { name: "Try it" }).getAttribute("href"))!);
  await page.getByText("All links: 10 % lost · Node 2: slow disk").waitFor();
  // A shorter window gives the ring its smallest size.
  await page.setViewportSize({ width: 390, height: 700 });
  await buttonOf(page, "Crash node 3").waitFor({ state: "detached" });
  await buttonOf(page, "Crash node 1").waitFor();
  const covering =
    await page.evaluate(`[...document.querySelectorAll(".node-controls")].flatMap((node) => {
    const { x, y, width } = node.getBoundingClientRect();
    const offsets = [0.2, 0.5, 0.8].map((fraction) => fraction * width);
    return offsets.flatMap((dx) => offsets.flatMap((dy) => document.elementsFromPoint(x + dx, y + dy)))
      .filter((hit) => hit.matches(".power") && !node.contains(hit)).map((hit) => hit.ariaLabel);
  })`);
  expect(covering).toEqual([]);
});

test("settings that are chosen before the cluster reports any of them all hold", async () => {
  const page = await openPage();
  await page.goto(frozenUrl(5));
  await leaderOf(page).waitFor();
  await buttonOf(page, "Faults and settings").click();
  await page.getByLabel("Jitter").waitFor();
  const choices = Object.entries({
    Delay: "20",
    Loss: "0.1",
    Elections: "0",
    "Election timeout": "1000",
    "Random range": "50",
  });
  await page.evaluate(`for (const [name, value] of ${JSON.stringify(choices)}) {
    const select = document.querySelector('[data-control="' + name + '"]');
    select.value = value;
    select.dispatchEvent(new Event("change", { bubbles: true }));
  }`);
  for (const [name, value] of choices.toReversed())
    await expect.poll(() => page.locator(`[data-control="${name}"]`).inputValue()).toBe(value);
});
