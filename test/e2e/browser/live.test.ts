/**
 * The page on a real cluster: five processes, started as the README says, seen and broken from a
 * browser.
 */
import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { barriersInThemes } from "./barriers.ts";
import {
  choose,
  form,
  leaderShown,
  node,
  page,
  playground,
  result,
  useLivePage,
} from "./live-page.ts";

useLivePage(["--speed", "0.5"], { width: 1280, height: 720 });

const LEADER = /^Node \d+, leader, term \d+, running$/;

async function put(key: string, value: string): Promise<void> {
  await form().getByLabel("Key", { exact: true }).fill(key);
  await form().getByLabel("Value", { exact: true }).fill(value);
  await form().getByRole("button", { name: "Put" }).click();
  await result().getByText("revision").waitFor();
}

/** Asks once, and reads the answer to that (or why there is none). */
async function get(key: string): Promise<string> {
  await form().getByLabel("Key", { exact: true }).fill(key);
  await form().getByRole("button", { name: "Get" }).click();
  await result().getByText(`get ${key}`).waitFor();
  await result().getByRole("button", { name: "Stop waiting" }).waitFor({ state: "detached" });
  return (await result().textContent()) ?? "";
}

test("five nodes, one leader, no barrier in either theme", async () => {
  await leaderShown();
  expect(await page.getByRole("button", { name: /^Node / }).count()).toBe(5);
  expect(await barriersInThemes(page)).toEqual([]);
});

test("a write outlives the leader that took it", async () => {
  const first = await leaderShown();
  await put("fruit", "pear");
  await choose(first, "Crash");
  await node(first, "crashed").waitFor();
  await expect.poll(leaderShown).not.toBe(first);
  await expect.poll(() => get("fruit")).toContain("pear");
  const crashed = (await playground.nodes()).find((node) => node.id === first);
  expect(crashed?.health).toBe("HEALTH_CRASHED");

  await choose(first, "Restart");
  await node(first, "follower, term \\d+, running").waitFor();
  const applied = async () => (await playground.nodes()).map(({ appliedIndex }) => appliedIndex);
  await expect.poll(async () => new Set(await applied()).size).toBe(1);
});

test("the hammer: one click crashes, one more restarts", async () => {
  const leader = await leaderShown();
  const victim = leader === "1" ? "2" : "1";
  await page.getByRole("button", { name: /^Hammer/ }).click();
  await node(victim).click();
  await node(victim, "crashed").waitFor();
  await node(victim).click();
  await node(victim, "running").waitFor();
  await page.keyboard.press("Escape");
  await node(victim).click();
  await page.getByRole("menu").waitFor();
  await page.keyboard.press("Escape");
});

test("a leader that is cut off is replaced, and joins again when all is healed", async () => {
  const old = await leaderShown();
  await choose(old, "Isolate");
  await page.locator(".wall-label", { hasText: "cut off" }).waitFor();
  await node(`[^${old}]`, "leader, .*running").waitFor();
  await page.getByRole("button", { name: "Heal all" }).click();
  await page.locator(".wall").first().waitFor({ state: "detached" });
  await node(old, "follower, term \\d+, running").waitFor();
  await put("fruit", "plum");
});

test("a paused process keeps its place, and goes on when it is resumed", async () => {
  const leader = await leaderShown();
  const victim = leader === "1" ? "2" : "1";
  await choose(victim, "Pause");
  await node(victim, "paused").waitFor();
  await choose(victim, "Resume");
  await node(victim, "running").waitFor();
});

test("what is refused is said in words", async () => {
  await node(await leaderShown()).click();
  const item = page.getByRole("menuitem", { name: "Transfer leadership here" });
  expect(await item.getAttribute("aria-disabled")).toBe("true");
  expect(await item.getAttribute("aria-description")).toBe("it leads");
  await page.keyboard.press("Escape");
});

test("seven tabs of one browser all work, each up to date", async () => {
  const context = page.context();
  const tabs: Page[] = [];
  // With this one more than the connections that a browser opens to one host.
  while (tabs.length < 6) {
    const tab = await context.newPage();
    await tab.setViewportSize({ width: 390, height: 600 });
    await tab.goto(playground.url);
    await tab.getByRole("button", { name: LEADER }).waitFor();
    tabs.push(tab);
  }
  await put("fruit", "fig");
  const old = await leaderShown();
  await choose(old, "Crash");
  await expect.poll(leaderShown).not.toBe(old);
  const leaderIn = (tab: Page) =>
    tab.getByRole("button", { name: LEADER }).getAttribute("aria-label");
  for (const tab of tabs) {
    await expect
      .poll(async () => [await leaderIn(tab), await leaderIn(page)])
      .toSatisfy(([there, here]) => there === here);
    await tab.close();
  }
  await choose(old, "Restart");
  await node(old, "follower, term \\d+, running").waitFor();
});

test("a lesson happens on real processes, too", async () => {
  await page.goto(`${playground.url}/?lesson=a-write&real`);
  const lesson = page.getByRole("region", { name: "Lesson" });
  const button = (name: string) => lesson.getByRole("button", { name, exact: true });
  for (let isOver = false; !isOver;) {
    await button("Do it for me").click();
    await lesson.getByText("Seen.").waitFor();
    isOver = (await button("Next").count()) === 0;
    if (!isOver) await button("Next").click();
  }
  expect(await lesson.innerText()).toContain("To a client, no answer means neither yes nor no.");
  expect(await page.getByText("Real processes").count()).toBe(1);
});
