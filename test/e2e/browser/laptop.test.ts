/** Tests that no control overlaps another or is cut off on a laptop, in a newcomer's first states. */
import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { sampleInCi } from "../../support/repetitions.ts";
import { boxesOf, findOverlaps, isInView, type Box } from "./bounding-boxes.ts";
import { newcomerUrl } from "./newcomer-url.ts";
import { frozenUrl } from "./simulated-page.ts";
import { advanceUntil, installSimulationClock, unfreezeAtLowestSpeed } from "./simulation-clock.ts";
import { buttonOf, leaderOf, setUpSitePages } from "./site-pages.ts";

const openPage = setUpSitePages();

const NODE_COUNTS = sampleInCi([9, 5, 3], 3);
const LAPTOPS = [
  { width: 1440, height: 900 },
  { width: 1366, height: 768 },
  { width: 1280, height: 720 },
];
/** A window on a screen of 1366×768, one whose toolbar wraps, and one with fractional columns. */
const SMALL_WINDOWS = sampleInCi(
  [
    { width: 1366, height: 657 },
    { width: 1024, height: 768 },
    { width: 1280, height: 657 },
  ],
  3,
);

/** Measures the controls and the log's indexes, except those that a list has scrolled out of view. */
const MEASURE = `[...document.querySelectorAll(
  "button:not(.expand, .power), a, input, select, textarea, summary, .column-name:first-child"
)].flatMap((control) => {
  const { x, y, width, height, right, bottom } = control.getBoundingClientRect();
  if (width <= 1 || !control.checkVisibility({ visibilityProperty: true })) return [];
  let isClipped = false;
  for (let parent = control.parentElement; parent !== null; parent = parent.parentElement) {
    if (getComputedStyle(parent).overflow === "visible" && parent !== document.body) continue;
    const box = parent.getBoundingClientRect();
    const footer = control.closest("li") && parent.querySelector(":scope > .story-links");
    const end = footer?.getBoundingClientRect().top ?? box.bottom;
    if (x > box.x - 1 && y > box.y - 1 && right < box.right + 1 && bottom < end + 1) continue;
    if (parent.matches(".scrolls")) return [];
    isClipped = true;
  }
  return { name: control.ariaLabel ?? control.textContent, x, y, width, height, isClipped };
})`;

async function expectTidy(page: Page, state: string, viewports = LAPTOPS): Promise<void> {
  const findProblems = async (): Promise<string[]> => {
    const boxes = await page.evaluate<(Box & { isClipped: boolean })[]>(MEASURE);
    const clipped = boxes.filter(({ isClipped }) => isClipped);
    return [...findOverlaps(boxes), ...clipped.map(({ name }) => `${name} is cut off`)];
  };
  for (const viewport of viewports) {
    await page.setViewportSize(viewport);
    await expect.poll(findProblems, { message: `${state} at ${viewport.width}` }).toEqual([]);
  }
}

test.each(NODE_COUNTS)("with %i nodes, no control overlaps or is cut off", async (count) => {
  const page = await openPage({ reducedMotion: "reduce" });
  const click = (name: string | RegExp) => buttonOf(page, name).click();
  const openTab = (name: string) => page.getByRole("tab", { name }).click();
  const result = page.getByRole("region", { name: "Result" });
  await installSimulationClock(page);
  await page.goto(newcomerUrl(count));
  await leaderOf(page).waitFor();
  await expectTidy(page, "start");

  await click("Freeze");
  // "Run until" stops at any commit, so the leader's own two entries must be committed first.
  await advanceUntil(page.getByTitle("Index 2").getByText("committed up to"));
  await click("Put");
  await result.getByText("Time is frozen").waitFor();
  await expectTidy(page, "frozen put");
  await page.getByLabel("Run until").selectOption("commit");
  await result.getByText("Committed").first().waitFor();
  await expectTidy(page, "frozen commit");
  await unfreezeAtLowestSpeed(page);
  await click("Replay");
  await buttonOf(page, "Next").waitFor();
  await expectTidy(page, "replay");
  await click("Back to live");

  // The outage and the result are wordiest if they pass at a steady speed below real time.
  await page.getByLabel("Speed").selectOption("0.5");
  await click("Crash the leader");
  await openTab("Outages");
  await page.getByText("Writes stopped for").waitFor();
  await click("Get");
  await result.filter({ hasText: /Read.*took/ }).waitFor();
  await page.getByLabel("Speed").selectOption("0.001");
  await expectTidy(page, "outage");
  const [stage] = await boxesOf(page, ".stage-area");
  await openTab("Time");
  await page.locator(".time-field").waitFor();
  expect(await boxesOf(page, ".stage-area")).toMatchObject([{ height: stage!.height }]);
  await openTab("Log");
  await click("Heal all");
  await advanceUntil(buttonOf(page, /^Node \d.*crashed/), { state: "detached" });

  await page.getByLabel("Value", { exact: true }).fill("plum");
  for (const name of ["Partition", "Put"]) await click(name);
  await advanceUntil(result.getByText("can no longer commit"), { stepMs: 1000 });
  await expectTidy(page, "partition");
  await click("Faults and settings");
  for (const name of ["Delay", "Loss", "Disk of node 1"])
    expect(await isInView(page.getByRole("combobox", { name })), name).toBe(true);
  await expectTidy(page, "settings");
  await click("Faults and settings");

  await click("Crash the leader");
  await click("Put");
  await advanceUntil(result.getByText("Stop waiting"));
  await expectTidy(page, "no quorum");
});

test.each(SMALL_WINDOWS)(
  "at $width by $height, the newest event and a lock stay in view",
  async (viewport) => {
    const page = await openPage({ viewport, reducedMotion: "reduce" });
    const click = (name: string) => buttonOf(page, name).click();
    await installSimulationClock(page);
    await page.goto(frozenUrl(5));
    await leaderOf(page).waitFor();
    await click("Put");
    await advanceUntil(page.getByRole("region", { name: "Result" }).getByText("Committed"));
    await click("Crash the leader");
    const crash = page.locator(".story-panel .story-title", { hasText: "crashed" });
    await expect.poll(() => isInView(crash)).toBe(true);
    await expectTidy(page, "frozen crash", [viewport]);

    await unfreezeAtLowestSpeed(page);
    for (const name of ["Faults and settings", "add a lock contender", "Faults and settings"])
      await click(name);
    const holder = page.locator(".stage").getByText("worker-1 has the lock");
    await advanceUntil(holder);
    for (const [name, content] of Object.entries({ Time: ".time-field", Outages: ".outages" })) {
      await page.getByRole("tab", { name }).click();
      await page.locator(content).waitFor();
      await expectTidy(page, name, [viewport]);
      expect(await holder.isVisible(), name).toBe(true);
    }
  },
);
