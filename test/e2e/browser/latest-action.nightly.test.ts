/** Tests that a laptop's screen shows the result of the latest action, on a simulated cluster. */
import type { Locator, Page, Route } from "playwright-core";
import { expect, test } from "vitest";
import { isInView } from "./bounding-boxes.ts";
import { buttonOf, leaderOf, setUpSitePages } from "./site-pages.ts";
import { newcomerUrl } from "./newcomer-url.ts";

const openPage = setUpSitePages();
let page: Page;

const press = (name: string) => buttonOf(page, name).click();
const setSpeed = (speed: string) => page.getByLabel("Speed").selectOption(speed);
const line = (hasText: string | RegExp): Locator =>
  page.locator(".story-line", { has: page.locator(".story-title", { hasText }) }).first();
const expectReplayInView = (title: string | RegExp) =>
  expect.poll(() => isInView(line(title).getByRole("button", { name: "Replay" }))).toBe(true);

async function startWithPut(): Promise<void> {
  page = await openPage({ viewport: { width: 1280, height: 720 } });
  await page.goto(newcomerUrl(5, { simulate: "7" }));
  await setSpeed("0.5");
  await leaderOf(page).waitFor();
  await press("Put");
  await expectReplayInView("Committed");
}

test("the guide leads through a failover, and old requests make room for the next one", async () => {
  await startWithPut();
  const guide = page.getByRole("region", { name: "Guide" });
  await guide.filter({ hasText: "Press Crash the leader" }).waitFor();
  await press("Freeze");
  await press("Crash the leader");
  await guide.filter({ hasText: "There is no leader" }).waitFor();
  await press("Unfreeze");
  await guide.filter({ hasText: "Press Get" }).waitFor();
  const list = page.getByRole("region", { name: "What happened" }).getByRole("listitem");
  expect(await list.allInnerTexts()).toEqual(
    [/won term 2/, /crashed/, /^✓ Committed fruit = pear\s+\d+ ms$/, /won term 1/].map((text) =>
      expect.stringMatching(text),
    ),
  );
  const result = page.getByRole("form", { name: "Client" }).getByRole("region", { name: "Result" });
  expect(await result.innerText()).toMatch(/^✓ Committed fruit = pear.*Replay/s);
  await press("Get");
  await guide.filter({ hasText: "Press Freeze" }).waitFor();
  await expectReplayInView("Read");
  await expectReplayInView("won term");
  const titles = await page.locator(".story-title").allInnerTexts();
  expect(titles.join()).toMatch(/Read.*won term.*crashed.*Committed.*won term 1/s);
  await press("Partition");
  await line("without a majority").waitFor();
  await expect.poll(() => page.locator('[data-topic="election"]').count()).toBe(3);
  await expectReplayInView("won term");
  expect(await page.locator(".story-line .steps").count()).toBe(0);
});

test("a write's line ignores a later node, and stays open once the user has expanded it", async () => {
  await startWithPut();
  const steps = line("Committed").locator(".steps");
  const text = await steps.innerText();
  await press("Add node");
  await expectReplayInView("became a voter");
  await line("Committed").getByRole("button", { name: "Details", expanded: false }).click();
  await press("Get");
  await expectReplayInView("Read");
  expect(await steps.allInnerTexts()).toEqual([text]);
});

test("a waiting read stays in view, and a double click sends one command", async () => {
  await startWithPut();
  await press("Freeze");
  // The read waits at a follower, and the write ends with the crash of node 1, the leader.
  await page.getByLabel("Endpoint").selectOption("2");
  await press("Get");
  await page.getByLabel("Endpoint").selectOption("1");
  await press("Put");
  await buttonOf(page, "Crash the leader").dblclick();
  await line("crashed").waitFor();
  await buttonOf(page, "Heal all").evaluate((button) => {
    button.click();
    button.click();
  });
  await line("restarted").waitFor();
  expect(await page.locator(".notice").allInnerTexts()).toEqual([]);
  expect(await isInView(line(/Waiting get/))).toBe(true);
});

test("the form, the nodes, the result and the newest event are in view beside Faults and settings", async () => {
  await startWithPut();
  await press("Faults and settings");
  await page.getByLabel("Disk of node 2").selectOption({ label: "full" });
  await page.locator("[name=value]").fill("kiwi");
  await press("Put");
  await expectReplayInView(/Committed.*kiwi/);
  await page.locator(".node .outcome", { hasText: "in reserved space" }).waitFor();
  await press("add a watcher");
  const nodes = await page.locator(".node-button").all();
  for (const part of [
    buttonOf(page, "Client: watcher-1"),
    buttonOf(page, "Put"),
    line("is full"),
    ...nodes,
  ])
    await expect.poll(() => isInView(part)).toBe(true);
});

test("the walkthrough's code loads before the first Replay, which responds meanwhile", async () => {
  page = await openPage();
  const downloads: Route[] = [];
  await page.route("**/assets/walkthrough-*.js", (route) => downloads.push(route), { times: 1 });
  await page.goto(newcomerUrl(5, { simulate: "7" }));
  await press("Put");
  await expect.poll(() => downloads.length).toBe(1);
  await press("Replay");
  await buttonOf(page, "Opening…").waitFor();
  await downloads[0]!.continue();
  await page.getByRole("region", { name: "Walkthrough" }).waitFor();
});
