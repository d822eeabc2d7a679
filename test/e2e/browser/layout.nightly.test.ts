/** Tests the web UI's layout on the in-browser simulator, by comparing bounding boxes. */
import type { Locator, Page } from "playwright-core";
import { beforeAll, expect, test } from "vitest";
import { boxesOf, contains, findOverlaps, isInView, overlaps } from "./bounding-boxes.ts";
import { buildPage, launchBrowser, openBuiltPage, waitForAnimations } from "./recorded-page.ts";
import { newcomerUrl } from "./newcomer-url.ts";

const SMALLEST = { width: 1280, height: 720 };
const DESKTOPS = [{ width: 1920, height: 1080 }, { width: 1440, height: 900 }, SMALLEST];
const PHONE = { width: 390, height: 667 };

/** Everything in the cluster drawing that must not overlap. */
const MARKS = `.node-button, .node .word, .node .value, .node .outcome, .wall-label, .stage-corner,
  .stage-notes, .clients-title, .client-name, .client-state, .autopilot`;
const BARS = `.wordmark, .sentence, .controls > .button, .toolbar > *, .stage, .side, .log-area,
  .settings-area, .tape-area, .status-bar`;

let page: Page;
let visit: (query: string) => Promise<void>;
beforeAll(async () => {
  const built = buildPage();
  const browser = await launchBrowser();
  const opened = await openBuiltPage(browser, built, {
    viewport: SMALLEST,
    reducedMotion: "reduce",
  });
  ({ page, visit } = opened);
  return async () => {
    await browser.close();
    built[Symbol.dispose]();
    expect(opened.consoleErrors).toEqual([]);
  };
});

const button = (name: string): Locator => page.getByRole("button", { name, exact: true });

async function simulate(nodeCount: number): Promise<void> {
  await visit(newcomerUrl(nodeCount));
  await page.getByRole("button", { name: /^Node \d, leader/ }).waitFor();
}

async function put(key: string, value: string): Promise<void> {
  await page.getByRole("textbox", { name: "Key" }).fill(key);
  await page.getByRole("textbox", { name: "Value" }).fill(value);
  await button("Put").click();
  await page
    .getByRole("region", { name: "Result" })
    .getByText(`Committed ${key} = ${value}`)
    .waitFor();
}

/** Returns the text of each matching element that is too small for it. */
const findOverflows = (selector: string): Promise<string[]> =>
  page
    .locator(selector)
    .evaluateAll((all) =>
      all
        .filter(
          (each) =>
            each.scrollWidth > each.clientWidth || each.scrollHeight > each.clientHeight + 1,
        )
        .map((each) => each.textContent),
    );

async function resize(size: typeof SMALLEST): Promise<void> {
  await page.setViewportSize(size);
  await waitForAnimations(page);
}

/**
 * Returns the elements that overlap, leave the cluster drawing or are clipped at the current window
 * size.
 */
async function layoutProblems(): Promise<readonly string[]> {
  const [stage, ...marks] = await boxesOf(page, `.stage, ${MARKS}`);
  const isCutOff = await page
    .locator(".sentence")
    .evaluate((line) => line.scrollHeight > line.clientHeight + 4);
  return [
    ...findOverlaps(marks),
    ...findOverlaps(await boxesOf(page, BARS)),
    ...marks.filter((mark) => !contains(stage!, mark)).map(({ name }) => `${name} is outside`),
    ...(marks.some(({ name }) => name.includes("This page"))
      ? ["the page is listed as the only client"]
      : []),
    ...(isCutOff ? ["the summary is cut off"] : []),
  ];
}

async function expectCleanLayout(state: string): Promise<void> {
  for (const size of DESKTOPS) {
    await resize(size);
    await expect.poll(layoutProblems, { message: `${state} at ${size.width}` }).toEqual([]);
  }
}

test.each([1, 2, 3, 4, 5, 6, 7, 8, 9])(
  "with %d nodes, nothing overlaps or is cut off, whether or not they are partitioned",
  async (nodeCount) => {
    await simulate(nodeCount);
    await put("db/primary", "10.0.1.5");
    const descriptionId = await page
      .getByRole("button", { name: /^Node \d, leader/ })
      .getAttribute("aria-describedby");
    await expect
      .poll(() => page.locator(`#${descriptionId}`).textContent())
      .toBe(
        `db/primary = 10.0.1.5; "10.0.1.5" committed, acknowledged by ${nodeCount} node${nodeCount === 1 ? "" : "s"}`,
      );
    await button("Freeze").click();
    const ids = Array.from({ length: nodeCount }, (_, at) => String(at + 1));
    expect(await page.locator(".node .id").allTextContents()).toEqual(ids);
    await expectCleanLayout("healthy");
    if (nodeCount === 1) return;
    await button("Partition").click();
    await page
      .locator(".node .outcome", { hasText: /no heartbeat|reaches/ })
      .first()
      .waitFor();
    await expectCleanLayout("partitioned");
    await button("Faults and settings").click();
    await button("Autopilot").waitFor();
    await expect.poll(layoutProblems, { message: "beside the settings" }).toEqual([]);
  },
);

test("with sites, ordinary commands are whole in the log, and fit their cells in a walkthrough", async () => {
  await simulate(5);
  await page.getByLabel("Speed").selectOption("0.5");
  await button("Faults and settings").click();
  await page.getByLabel("Layout").selectOption({ label: "2 + 2 + 1" });
  await button("close").click();
  await put("城市", "北京市海淀区中关村大街");
  await put("db/primary", "10.20.30.40");
  await expect.poll(() => page.locator(".node .value", { hasText: "30.40" }).count()).toBe(5);
  await button("Site C, node 5").click();
  await page.getByRole("menuitem", { name: "Cut off site" }).click();
  await put("db/primary", "10.20.31.40");
  await page.locator(".node .value", { hasText: "10.20.30.40 (stale)" }).waitFor();
  await button("Freeze").click();
  await expectCleanLayout("stale");
  const cells = await page.locator('[data-node="1"] .cell').allTextContents();
  expect(cells.slice(-2)).toEqual(["db/primary=10.20.30.40", "db/primary=10.20.31.40"]);
  expect(await findOverflows(".cell")).toEqual([]);

  await page
    .getByRole("region", { name: "Result" })
    .getByRole("button", { name: "Replay" })
    .click();
  await page.locator(".log-entry", { hasText: "=10.20.31.40" }).waitFor();
  expect(await page.locator(".step-ring .site-outline").count()).toBe(3);
  for (const size of [PHONE, ...DESKTOPS]) {
    await resize(size);
    await expect.poll(() => findOverflows(".log-entry, .one-line")).toEqual([]);
  }
});

test("one control makes all tabs taller, and covers none of their controls", async () => {
  await simulate(5);
  await put("db/primary", "10.0.1.5");
  await button("Freeze").click();
  const height = async (): Promise<number> => (await boxesOf(page, ".log-area"))[0]!.height;
  const usualHeight = await height();
  await button("Taller").press("Enter");
  for (const name of ["Store", "Time"]) {
    await page.getByRole("tab", { name }).click();
    await page.locator(".tabpanel input").waitFor();
    expect(await height()).toBeGreaterThan(1.5 * usualHeight);
    const controls = ".tabs, .taller, :is(.store-find, .time-controls) :is(button, input)";
    expect(findOverlaps(await boxesOf(page, controls))).toEqual([]);
  }
  await button("Taller").click();
  await page.getByRole("tab", { name: "Log" }).click();
  expect(await height()).toBe(usualHeight);
});

test("among nine partitioned nodes, each pre-candidate shows its PreVotes, and no menu covers the inspector or a node", async () => {
  await simulate(9);
  await button("Partition").click();
  await page.getByLabel("Speed").selectOption("1");
  // The minority's nodes now have the longest status.
  await expect.poll(() => page.getByRole("button", { name: /pre-candidate/ }).count()).toBe(4);
  await button("Freeze").click();
  await expect
    .poll(() => page.locator(".node .outcome", { hasText: /^\d PreVote/ }).count())
    .toBe(4);
  await expectCleanLayout("campaigning");
  await page.locator(".node-button").first().click();
  await page.getByRole("menuitem", { name: "Inspect" }).click();
  await button("Close the inspector").waitFor();
  for (const [at, node] of (await page.locator(".node-button").all()).entries()) {
    await node.click();
    await page.getByRole("region", { name: new RegExp(`^Node ${at + 1}\\b`) }).waitFor();
    const [menu] = await boxesOf(page, ".menu");
    const others = await boxesOf(page, ".inspector, .node-button");
    expect(others.filter((other) => overlaps(menu!, other))).toEqual([]);
    await page.keyboard.press("Escape");
  }
});

test("the first screen has the main controls, and no toolbar button moves when the cluster changes", async () => {
  await simulate(5);
  const positions = async () =>
    (await boxesOf(page, ".toolbar .button, .controls > .button")).map(({ x, y }) => [x, y]);
  const before = await positions();
  for (const name of ["Step", "Heal all", "Add node", "Connect your program", "Share", "Lessons"])
    expect(await button(name).isVisible(), name).toBe(true);
  for (const name of ["Partition", "Crash the leader", "Faults and settings", "Freeze"])
    await button(name).click();
  await page.getByLabel("Speed").selectOption("1");
  await button("Unfreeze").waitFor();
  await page.getByRole("button", { name: "Heal all", disabled: false }).waitFor();
  expect(await positions()).toEqual(before);
});

test("the first screen has at most 21 controls, and the More menu reveals the others", async () => {
  await simulate(5);
  const controls = page
    .locator("button, a[href], input, select, summary, [role=slider]")
    .and(page.locator(":not(.node-button, time *)"))
    .filter({ visible: true });
  expect(await controls.count()).toBeLessThanOrEqual(21);
  await button("More").click();
  await page.getByRole("menuitem", { name: "Show all controls" }).click();
  await page.getByRole("tab", { name: "Store" }).waitFor();
  await page.getByRole("slider", { name: "Moment shown" }).waitFor();
  await page.getByText("Options", { exact: true }).waitFor();
});

test("the autopilot's button and the changed options cover no text", async () => {
  await simulate(3);
  await button("Put").click();
  await page.locator(".node .outcome", { hasText: "committed" }).waitFor();
  for (const name of ["Freeze", "Faults and settings", "Autopilot", "close"])
    await button(name).click();
  await page.getByText("Options", { exact: true }).click();
  await page.getByLabel("Reads").selectOption("local");
  await page.getByText("Options", { exact: true }).click();
  await page.getByText("Options: serializable").waitFor();
  expect(findOverlaps(await boxesOf(page, ".client label, .options + p"))).toEqual([]);
  await expectCleanLayout("autopilot");
});

test("the keyboard keeps its place in What happened, and opens a pending message's fields", async () => {
  await simulate(3);
  for (const name of ["Freeze", "Put", "Put"]) await button(name).click();
  const list = page.getByRole("list", { name: "What happened" });
  const request = list.locator("li", { has: page.getByText("Unknown", { exact: true }) });
  const election = list.locator("li").last();
  // The latest request has this button in the Result, so the list has only the earlier one's.
  await list.getByRole("button", { name: "Stop waiting" }).press("Enter");
  await request.waitFor();
  expect(await request.locator(":focus").count()).toBe(1);
  await page.keyboard.press("Tab");
  expect(await list.locator(":focus").count()).toBe(0);
  await page.keyboard.press("Shift+Tab");
  expect(await request.locator(":focus").count()).toBe(1);
  await page.keyboard.press("End");
  expect(await election.locator(":focus").count()).toBe(1);
  await page
    .getByRole("button", { name: /^Due: .*→/ })
    .first()
    .press("Enter");
  await page.locator(".due-details", { hasText: /term\s1, (prevLogIndex|success)/ }).waitFor();
});

test("below the clients in a short window, Time and Outages scroll instead of overlapping", async () => {
  await resize({ width: 1024, height: 640 });
  await simulate(9);
  for (const name of ["Put", "Faults and settings", "add a lock contender", "close"])
    await button(name).click();
  await page.locator(".clients-title").waitFor();
  await button("Freeze").click();
  await page.getByRole("tab", { name: "Time" }).click();
  const lanes = page.locator(".time-names > *");
  await lanes.first().hover();
  expect.soft((await lanes.first().boundingBox())!.height).toBeGreaterThan(10);
  await page.mouse.wheel(0, 200);
  await expect.poll(() => isInView(lanes.last())).toBe(true);

  await page.getByRole("tab", { name: "Outages" }).click();
  await page.locator(".outages").evaluate((tab) => tab.scrollTo(0, tab.scrollHeight));
  expect(findOverlaps(await boxesOf(page, ".outages section > *"))).toEqual([]);
});

test("on a phone, Put and a lesson's Next are on the first screen", async () => {
  const isOnFirstScreen = async (control: Locator) => {
    const box = await control.boundingBox();
    // A lesson has no bar at the bottom of the screen.
    const [sheetBar] = await boxesOf(page, ".tape-area");
    return box !== null && box.y >= 0 && box.y + box.height <= (sheetBar?.y ?? PHONE.height);
  };
  await resize(PHONE);
  await simulate(5);
  expect(await isOnFirstScreen(button("Put"))).toBe(true);
  await visit("?lesson=a-leader");
  await expect.poll(() => isOnFirstScreen(button("Next"))).toBe(true);
});
