/**
 * Tests the web UI on a real five-process cluster, started as the README describes, with faults
 * injected from the browser.
 */
import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { findAxeViolationsInThemes } from "./accessibility.ts";
import {
  clickNodeMenuItem,
  clientForm,
  displayedLeaderId,
  nodeButton,
  page,
  playground,
  clientResult,
  useLivePage,
} from "./live-page.ts";
import { ACTION_TIMEOUT_MS } from "./recorded-page.ts";

useLivePage(["--speed", "0.5"], { width: 1280, height: 720 });

const LEADER = /^Node \d+, leader, term \d+, running$/;

/** Puts a key, and sends the request again if an election interrupts it. */
async function put(key: string, value: string): Promise<void> {
  await clientForm().getByLabel("Key", { exact: true }).fill(key);
  await clientForm().getByLabel("Value", { exact: true }).fill(value);
  const send = () => clientForm().getByRole("button", { name: "Put" }).click();
  await send();
  await expect
    .poll(
      async () => {
        const result = (await clientResult().textContent()) ?? "";
        if (/(failed|unknown): /.test(result)) await send();
        return result;
      },
      { timeout: ACTION_TIMEOUT_MS },
    )
    .toContain("revision");
}

/** Sends one get request and returns the displayed result or error. */
async function get(key: string): Promise<string> {
  await clientForm().getByLabel("Key", { exact: true }).fill(key);
  await clientForm().getByRole("button", { name: "Get" }).click();
  await clientResult().getByText(`get ${key}`).waitFor();
  await clientResult().getByRole("button", { name: "Stop waiting" }).waitFor({ state: "detached" });
  return (await clientResult().textContent()) ?? "";
}

test("the web UI shows five nodes and one leader, with no accessibility violations in either theme", async () => {
  await displayedLeaderId();
  expect(await page.getByRole("button", { name: /^Node / }).count()).toBe(5);
  expect(await findAxeViolationsInThemes(page)).toEqual([]);
});

test("a write survives a crash of the leader that accepted it", async () => {
  const first = await displayedLeaderId();
  await put("fruit", "pear");
  await clickNodeMenuItem(first, "Crash");
  await nodeButton(first, "crashed").waitFor();
  await expect.poll(displayedLeaderId).not.toBe(first);
  await expect.poll(() => get("fruit")).toContain("pear");
  const crashed = (await playground.nodes()).find((node) => node.id === first);
  expect(crashed?.health).toBe("HEALTH_CRASHED");

  await clickNodeMenuItem(first, "Restart");
  await nodeButton(first, "follower, term \\d+, running").waitFor();
  const applied = async () => (await playground.nodes()).map(({ appliedIndex }) => appliedIndex);
  await expect.poll(async () => new Set(await applied()).size).toBe(1);
});

test("with the hammer tool, one click crashes a node and a second click restarts it", async () => {
  const leader = await displayedLeaderId();
  const victim = leader === "1" ? "2" : "1";
  await page.getByRole("button", { name: "More", exact: true }).click();
  await page.getByRole("menuitem", { name: "Click to crash" }).click();
  await nodeButton(victim).click();
  await nodeButton(victim, "crashed").waitFor();
  await nodeButton(victim).click();
  await nodeButton(victim, "running").waitFor();
  await page.keyboard.press("Escape");
  await nodeButton(victim).click();
  await page.getByRole("menu").waitFor();
  await page.keyboard.press("Escape");
});

test("an isolated leader is replaced and rejoins as a follower when the partition heals", async () => {
  const oldLeader = await displayedLeaderId();
  await clickNodeMenuItem(oldLeader, "Isolate");
  await page.locator(".wall-label", { hasText: "cut off" }).waitFor();
  await nodeButton(`[^${oldLeader}]`, "leader, .*running").waitFor();
  await page.getByRole("button", { name: "Heal all" }).click();
  await page.locator(".wall").first().waitFor({ state: "detached" });
  await nodeButton(oldLeader, "follower, term \\d+, running").waitFor();
  await put("fruit", "plum");
});

test("a node is shown as paused after Pause and as running after Resume", async () => {
  const leader = await displayedLeaderId();
  const victim = leader === "1" ? "2" : "1";
  await clickNodeMenuItem(victim, "Pause");
  await nodeButton(victim, "paused").waitFor();
  await clickNodeMenuItem(victim, "Resume");
  await nodeButton(victim, "running").waitFor();
});

test("the leader's own menu disables 'Transfer leadership here' and gives the reason", async () => {
  await nodeButton(await displayedLeaderId()).click();
  const item = page.getByRole("menuitem", { name: "Transfer leadership here" });
  expect(await item.getAttribute("aria-disabled")).toBe("true");
  expect(await item.getAttribute("aria-description")).toBe("it leads");
  await page.keyboard.press("Escape");
});

test("seven tabs of one browser all show the new leader after a failover", async () => {
  const context = page.context();
  const tabs: Page[] = [];
  // Open six more tabs. Seven tabs exceed the browser's limit of six connections per host.
  while (tabs.length < 6) {
    const tab = await context.newPage();
    await tab.setViewportSize({ width: 390, height: 600 });
    // A headless browser animates all tabs at the full frame rate, which starves a small host.
    await tab.addInitScript("window.requestAnimationFrame = (draw) => setTimeout(draw, 500)");
    await tab.goto(playground.url);
    await tab.getByRole("button", { name: LEADER }).waitFor();
    tabs.push(tab);
  }
  await put("fruit", "fig");
  const oldLeader = await displayedLeaderId();
  await clickNodeMenuItem(oldLeader, "Crash");
  await expect.poll(displayedLeaderId).not.toBe(oldLeader);
  const leaderIn = (tab: Page) =>
    tab.getByRole("button", { name: LEADER }).getAttribute("aria-label");
  for (const tab of tabs) {
    await expect
      .poll(async () => [await leaderIn(tab), await leaderIn(page)])
      .toSatisfy(([inTab, inFirstTab]) => inTab === inFirstTab);
    await tab.close();
  }
  await clickNodeMenuItem(oldLeader, "Restart");
  await nodeButton(oldLeader, "follower, term \\d+, running").waitFor();
});

test("a lesson runs to completion on real processes", async () => {
  await page.goto(`${playground.url}/?lesson=a-write&real`);
  const lesson = page.getByRole("region", { name: "Lesson" });
  const button = (name: string) => lesson.getByRole("button", { name, exact: true });
  for (let isOver = false; !isOver;) {
    await button("Do it for me").click();
    await lesson.getByText("✓ Done").waitFor();
    isOver = (await button("Next").count()) === 0;
    if (!isOver) await button("Next").click();
  }
  expect(await lesson.innerText()).toContain("To a client, no response means neither yes nor no.");
  expect(await page.getByText("Real processes").count()).toBe(1);
});
