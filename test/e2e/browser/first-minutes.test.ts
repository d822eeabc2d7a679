/** Tests how a newcomer moves between the playground and the lessons, on a simulated cluster. */
import { expect, test } from "vitest";
import { isInView } from "./bounding-boxes.ts";
import { button, clientForm, guide, nodeButton, page, resultWith, story } from "./current-page.ts";
import { newcomerUrl } from "./newcomer-url.ts";
import { frozenUrl, useSimulatedPage } from "./simulated-page.ts";
import { advanceUntil, unfreezeAtLowestSpeed } from "./simulation-clock.ts";

const open = useSimulatedPage();

const guideWith = (hasText: string | RegExp) => guide().filter({ hasText });
const valueField = () => clientForm().getByLabel("Value", { exact: true });

/** Lists the words that a sighted visitor sees. */
const LIST_VISIBLE_WORDS = `[...document.body.querySelectorAll(":not(option, .visually-hidden, .visually-hidden *)")]
  .filter((element) => element.checkVisibility({ visibilityProperty: true }))
  .flatMap(({ childNodes }) => [...childNodes].filter(({ nodeType }) => nodeType === Node.TEXT_NODE))
  .flatMap(({ data }) => data.match(/\\S*\\w\\S*/g) ?? [])`;

test("the first screen has one message, and a phone's guide can be hidden for good", async () => {
  await open(newcomerUrl());
  await page.getByText("the list of members").waitFor();
  await guideWith(/^These servers/).waitFor();
  const words = await page.evaluate<string[]>(LIST_VISIBLE_WORDS);
  expect(words.join(" ")).not.toMatch(/voted|elected|won/);
  expect(words.length).toBeLessThanOrEqual(150);
  await page.getByRole("status").filter({ hasText: "These servers" }).waitFor();

  await page.setViewportSize({ width: 390, height: 664 });
  for (const part of [guide(), button("Put")]) await expect.poll(() => isInView(part)).toBe(true);
  await button("Hide the guide").press("Enter");
  expect(await page.evaluate("document.activeElement.textContent")).toBe("Put");
  await page.reload();
  await button("More").click();
  expect(await guide().count()).toBe(0);
  await page.getByRole("menuitem", { name: "Show the guide" }).click();
  await guideWith(/^These servers/).waitFor();
});

const pendingEvents = () => page.getByRole("region", { name: "Pending events" });

/** Reloads the page once the simulation, which is saved every second, has been saved again. */
async function reloadRun(): Promise<void> {
  // The first save may have begun before the last action.
  for (let save = 0; save < 2; save += 1) {
    await page.evaluate('sessionStorage.removeItem("raftarium.simulated")');
    await expect.poll(() => page.evaluate('"raftarium.simulated" in sessionStorage')).toBe(true);
  }
  await page.reload();
}

const GUIDED_BUTTONS = [
  "Put",
  "Crash the leader",
  "Get",
  "Freeze",
  "Partition",
  "Put",
  "Unfreeze",
  "Heal all",
];

/** Follows the guide to its end, and calls `beforePress` at each step that names a button. */
async function followGuide(beforePress: (name: string) => Promise<void>): Promise<void> {
  await open(frozenUrl(5), { viewport: { width: 1280, height: 720 } });
  await unfreezeAtLowestSpeed(page);
  for (const name of GUIDED_BUTTONS) {
    const highlighted = button(name).and(page.locator("[data-highlight]"));
    // The put must reach the leader that is cut off, so no time passes in the frozen steps.
    if (["Crash the leader", "Get", "Freeze", "Heal all"].includes(name))
      await advanceUntil(guideWith(`press ${name}`));
    await highlighted.waitFor();
    expect(await pendingEvents().or(button("Heal the partition")).count(), name).toBe(0);
    await beforePress(name);
    await highlighted.click();
  }
  await advanceUntil(guideWith(/fruit = pear was committed.*fruit = plum is lost/));
}

test("a reload during the guide changes neither its step nor the suggested value, and only Step opens the pending events", async () => {
  await followGuide(async (name) => {
    if (!["Freeze", "Unfreeze"].includes(name)) return;
    const [step, value] = [await guide().innerText(), await valueField().inputValue()];
    await reloadRun();
    await expect.poll(() => guide().innerText()).toBe(step);
    expect(await valueField().inputValue()).toBe(value);
    if (name !== "Unfreeze") return;
    expect(await pendingEvents().count()).toBe(0);
    await button("Step").click();
    await pendingEvents().waitFor();
  });
});

test("a newcomer who types nothing sees one write survive and another get lost, and a typed value stays", async () => {
  const positions = new Set<number | undefined>();
  await followGuide(async (name) => {
    positions.add((await button("Put").boundingBox())?.y);
    const isOverlap = ["Freeze", "Partition"].includes(name);
    expect(await page.locator(".group-key").count(), name).toBe(isOverlap ? 2 : 0);
    if (!isOverlap) return;
    const [, nodeId] = /Nodes? (\d)[^.]* in both/.exec(await guide().innerText())!;
    expect(await page.locator(`#node-description-${nodeId}`).textContent()).toContain("in both");
  });
  expect(positions.size).toBe(1);
  await story().getByRole("listitem").filter({ hasText: "Overwritten fruit = plum" }).waitFor();
  expect(await valueField().inputValue()).toBe("fig");

  await valueField().fill("");
  await valueField().fill("fig");
  await button("Put").click();
  await advanceUntil(resultWith("Committed fruit = fig"));
  expect(await valueField().inputValue()).toBe("fig");
  await button("Continue with the lessons").click();
  await page.getByRole("link", { name: "Log replication" }).waitFor();
});

// The clock runs, because the autopilot and the throttling of the panels follow it.
test("a crash appears in all panels at once, a drag cuts links, and the autopilot runs until it is stopped", async () => {
  await open(newcomerUrl());
  const waitForHealAll = (disabled: boolean) =>
    page.getByRole("button", { name: "Heal all", disabled }).waitFor();
  // The tabs and the options appear with the first request.
  await button("Put").click();
  await page.getByRole("tab", { name: "Store" }).waitFor();
  await page.getByText("Options", { exact: true }).waitFor();

  await page.evaluate(`{
    const shows = (selector) => document.querySelector(selector).textContent.includes("crashed");
    window.firstRender = new Promise((resolve) => {
      new MutationObserver(() => {
        const shown = [".stage", ".log-scroll", ".story-panel"].map(shows);
        if (shown.includes(true)) resolve(shown);
      }).observe(document.body, { subtree: true, childList: true, characterData: true });
    });
    undefined;
  }`);
  await button("Crash the leader").click();
  expect(await page.evaluate("firstRender")).toEqual([true, true, true]);
  await button("Heal all").click();
  await waitForHealAll(true);

  // The drag ends below the stage.
  const [stage, top] = [
    await page.locator(".stage").boundingBox(),
    await nodeButton(1).boundingBox(),
  ];
  const x = top!.x + top!.width + 20;
  await page.mouse.move(x, stage!.y + 2);
  await page.mouse.down();
  await page.mouse.move(x, stage!.y + stage!.height + 40, { steps: 4 });
  await page.mouse.up();
  await waitForHealAll(false);
  await button("Heal all").click();
  await waitForHealAll(true);

  // The autopilot waits while time is frozen, so its first fault comes after the panel has closed.
  for (const name of ["Freeze", "Faults and settings", "Autopilot", "close", "Unfreeze"])
    await button(name).click();
  await waitForHealAll(false);
  await button("Autopilot is on · Stop").click();
  await button("Autopilot is on · Stop").waitFor({ state: "detached" });
  for (const name of ["Faults and settings", "Autopilot", "close"]) await button(name).click();
  await button("Autopilot is on · Stop").waitFor();
  await button("Heal all").click();
  await button("Autopilot is on · Stop").waitFor({ state: "detached" });
});

test("a lesson replaces the playground at once, has a link, Back shows each earlier step even after a reload, and the list marks it as finished", async () => {
  await open(newcomerUrl(), { permissions: ["clipboard-read", "clipboard-write"] });
  await button("Lessons").click();
  const link = page.getByRole("link", { name: "Log replication" });
  await link.waitFor();
  let finishDownload = (): void => {};
  const download = new Promise<void>((resolve) => {
    finishDownload = resolve;
  });
  await page.route("**/*.js", (route) => download.then(() => route.fallback()));
  await link.click();
  await nodeButton(5).waitFor({ state: "detached" });
  finishDownload();
  await page.getByText(/Lesson \d+ of/).waitFor();
  expect(await page.getByRole("link", { name: "Exit lesson" }).getAttribute("href")).toBe(".");
  await button("Share").click();
  await page.getByRole("menuitem", { name: "Copy link" }).click();
  await page.getByText("it opens this lesson").waitFor();
  expect(await page.evaluate("navigator.clipboard.readText()")).toMatch(/\/\?lesson=a-write$/);

  const marks = () => page.locator(".scene .mark").allInnerTexts();
  await button("Do it for me").waitFor();
  await page.getByLabel("Speed").selectOption("1");
  for (let step = 1; step <= 5; step += 1) {
    if (step > 1) await button("Next").click();
    await button("Do it for me").click();
    await button("Try again").waitFor();
  }
  // The question has rewound the cluster, so the earlier steps are on another branch.
  await button("Back").click();
  await nodeButton(2, "crashed").waitFor();
  await button("Back").click();
  await expect.poll(marks).toContain("pear on 5 of 5 disks: committed");
  await page.reload();
  await page.getByTitle("Send a write").click();
  await expect.poll(marks).toContain("pear on 1 of 5 disks: not committed");
  await nodeButton(2, "leader.*running").waitFor();

  const position = await button("Lessons").boundingBox();
  await button("Lessons").click();
  const finished = page.getByRole("listitem").filter({ hasText: "✓ Finished" });
  expect(await finished.innerText()).toContain("Log replication");
  expect(await button("Lessons").boundingBox()).toEqual(position);
});

test("a put in frozen time offers to let time run only on a narrow screen, and five stores fit a laptop's", async () => {
  const laptop = { width: 1280, height: 720 };
  const phone = { width: 390, height: 844 };
  await open(frozenUrl(5), { viewport: phone });
  await button("Put").click();
  await button("Let time run").waitFor();
  await page.setViewportSize(laptop);
  await button("Let time run").waitFor({ state: "detached" });
  await page.setViewportSize(phone);
  await button("Let time run").click();
  await resultWith("Committed").waitFor();
  await page.setViewportSize(laptop);
  await page.getByRole("tab", { name: "Store" }).click();
  const stores = page.getByRole("region", { name: "Stores of all nodes" });
  expect(await stores.evaluate((box) => box.scrollWidth - box.clientWidth)).toBe(0);
});
