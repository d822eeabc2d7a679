/**
 * Tests the static site (`pnpm build:static`), served from a subdirectory of a plain file server
 * with no backend.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { gzipSync } from "node:zlib";
import type { BrowserContextOptions } from "playwright-core";
import { expect, onTestFinished, test } from "vitest";
import { findAxeViolations } from "./accessibility.ts";
import {
  button,
  clickNodeMenuItem,
  clientResult,
  displayedLeaderId,
  nodeButton,
  page,
  setCurrentPage,
  showAllEvents,
  story,
} from "./current-page.ts";
import { collectConsoleErrors } from "./recorded-page.ts";
import { frozenUrl } from "./simulated-page.ts";
import { advanceUntil, installSimulationClock } from "./simulation-clock.ts";
import { setUpSitePages, site } from "./site-pages.ts";
import { BASE_PATH } from "./static-site.ts";

const openPage = setUpSitePages();

const DESKTOP = { viewport: { width: 1440, height: 900 } };

/** Opens a link as the current page. The test fails if the browser logs an error or a warning. */
async function visit(link: string, options?: BrowserContextOptions): Promise<void> {
  setCurrentPage(await openPage({ ...DESKTOP, reducedMotion: "reduce", ...options }));
  const consoleErrors = collectConsoleErrors(page);
  onTestFinished(() => expect(consoleErrors).toEqual([]));
  await installSimulationClock(page);
  await page.goto(link);
}

const leader = () => nodeButton("\\d", "leader, .*running");
const lesson = () => page.getByRole("region", { name: "Lesson" });
const nodeLabels = () =>
  nodeButton("\\d").evaluateAll((nodes) => nodes.map((node) => node.getAttribute("aria-label")));

/** Seeks to the latest event feed entry that contains `text`. */
async function goBackTo(text: string): Promise<void> {
  await showAllEvents(page);
  const lines = story().getByRole("listitem");
  await lines.filter({ hasText: text }).first().getByTitle("Show this moment").click();
}

async function crash(id: string): Promise<void> {
  await clickNodeMenuItem(id, "Crash");
  await nodeButton(id, "crashed").waitFor();
}

test("a first visit loads under 360 kB of gzipped code before it shows a leader, and a reload restores its run offline", async () => {
  await visit("about:blank", { serviceWorkers: "allow", reducedMotion: "no-preference" });
  const names = new Set<string>();
  page.on("request", (request) =>
    names.add(new URL(request.url()).pathname.slice(BASE_PATH.length)),
  );
  await page.goto(site.url);
  const leaderId = await displayedLeaderId();
  const loaded = [...names].filter((name) => /\.(js|css)$/.test(name));
  expect(loaded.some((name) => name.includes("worker"))).toBe(true);
  const sizes = loaded.map((name) => gzipSync(readFileSync(join(site.directory, name))).length);
  expect(sizes.reduce((sum, bytes) => sum + bytes, 0)).toBeLessThan(360_000);
  // Only a translated page needs the workaround that replaces methods of its elements.
  const isPatched = `[...document.querySelectorAll("*")].some((each) => !String(each.removeChild).includes("[native code]"))`;
  expect(await page.evaluate(isPatched)).toBe(false);

  await button("Freeze").click();
  await button("Unfreeze").waitFor();
  await button("Crash the leader").click();
  await nodeButton(leaderId, "crashed").waitFor();
  const before = await nodeLabels();
  // The simulation is saved to sessionStorage once per second.
  await expect
    .poll(() => page.evaluate(() => sessionStorage.getItem("raftarium.simulated")))
    .toContain('"crash"');
  await page.evaluate("navigator.serviceWorker.ready.then(() => true)");
  await page.context().setOffline(true);
  await page.reload();
  await button("Unfreeze").waitFor();
  expect(await nodeLabels()).toEqual(before);
  await advanceUntil(leader());
});

test("a link to a seed's run says so if another version made it", async () => {
  await visit("?life=1&nodes=1&seconds=3&trace=0");
  await page.getByText("Another version made this link").waitFor();
  await expect.poll(() => nodeButton(1, "leader").count()).toBe(1);
});

test("an action in the past starts a branch, whose link opens the same state in another browser, and a damaged link is reported", async () => {
  await visit(frozenUrl(5), { permissions: ["clipboard-read", "clipboard-write"] });
  const first = await displayedLeaderId();
  await button("Put").click();
  await advanceUntil(clientResult().getByTitle(/^revision 2, /));
  expect(await clientResult().innerText()).toMatch(/Committed fruit = pear[^]*took/);
  await crash(first);
  await advanceUntil(leader());

  // Seek to a time before the crash, when the original leader still leads. Crashing another node
  // at that time starts a branch of the simulation in which the first crash never happens.
  await goBackTo("fruit");
  await expect.poll(displayedLeaderId).toBe(first);
  await crash(first === "1" ? "2" : "1");
  expect(await displayedLeaderId()).toBe(first);
  expect(await findAxeViolations(page)).toEqual([]);

  await button("Share").click();
  await page.getByRole("menuitem", { name: "Copy link" }).click();
  await page.getByText(/^The link is copied.* It omits the other branches/).waitFor();
  const link = await page.evaluate<string>("navigator.clipboard.readText()");
  const shown = await nodeLabels();
  expect(link).toContain("actions=");
  await page.close();

  // Course websites often HTML-escape the ampersands in a link.
  await visit(link.replaceAll("&", "&amp;"));
  await expect.poll(nodeLabels).toEqual(shown);
  // The simulation opens frozen at the linked time.
  await button("Unfreeze").waitFor();
  expect(await page.getByText("it may differ").count()).toBe(0);
  await page.goto(link.replace(/actions=[^&]{9}/, "actions="));
  await page.getByText("This link is damaged").first().waitFor();
});

test("replaying an election with the winner's pre-vote requests dropped elects another node", async () => {
  await visit(frozenUrl(5));
  const due = page.getByRole("region", { name: "Pending events" });
  const dead = await displayedLeaderId();
  await crash(dead);
  await due.getByLabel("Run until").selectOption({ label: "another node leads" });
  const winner = await displayedLeaderId();

  await goBackTo(`Node ${dead} was killed`);
  await leader().waitFor({ state: "detached" });
  const requests = due.getByRole("button", { name: `PreVote ${winner} →` });
  // Two quick clicks on Step must create only one branch of the simulation: the first click
  // creates the branch and the second continues it.
  const branches = page.getByRole("list", { name: "Branches" }).getByRole("listitem");
  await button("Step").dblclick();
  await expect.poll(() => branches.count()).toBeGreaterThan(1);
  // Wait for each step to render before the next, because one extra step would deliver the first
  // pre-vote request.
  for (let shown = await due.innerText(); (await requests.count()) === 0;) {
    await button("Step").click();
    await expect.poll(() => due.innerText()).not.toBe(shown);
    shown = await due.innerText();
  }
  const other = ["1", "2", "3"].find((id) => id !== dead && id !== winner)!;
  await clickNodeMenuItem(other, "More actions", "Time out now");
  for (let remaining = await requests.count(); remaining > 0; remaining -= 1) {
    await requests.first().click();
    await due.getByRole("button", { name: "drop", exact: true }).click();
    await expect.poll(() => requests.count()).toBe(remaining - 1);
  }
  await advanceUntil(leader());
  expect(await displayedLeaderId()).toBe(other);
  expect(await branches.count()).toBe(2);
});

// The tests in packages/lessons play every lesson, and the nightly tests do so in WebKit.
test("Next returns to the frozen moment after time has run on, also by way of a reload", async () => {
  await visit("?lesson=a-crashed-leader");
  await button("Do it for me").click();
  await lesson().getByText("✓ Done").waitFor();
  await button("Unfreeze").click();
  await advanceUntil(leader());
  await page.keyboard.press("f");
  await expect
    .poll(() => page.evaluate(() => sessionStorage.getItem("raftarium.simulated")))
    .toContain('"frozen":true');
  await page.reload();
  await button("Next").click();
  await lesson().getByRole("img", { name: "Step 2 of" }).waitFor();
  await leader().waitFor({ state: "detached" });
  await button("Unfreeze").waitFor();
  expect(await lesson().getByText("✓ Done").count()).toBe(0);
});

test("a lesson runs from the first step to the conclusion, which links to the next lesson", async () => {
  await visit(frozenUrl(3));
  await button("Lessons").click();
  await page.getByRole("link", { name: "Why consensus" }).click();
  await lesson().getByRole("heading", { level: 2 }).getByText("Why consensus").waitFor();
  await lesson().getByText("Lesson 1 of").waitFor();
  await lesson().getByRole("list", { name: "Checklist" }).waitFor();
  // The lesson's cluster is frozen while it starts, and has the buttons of a frozen cluster.
  await button("Unfreeze").waitFor({ state: "hidden" });
  const controls = page.locator("button, a[href], input, textarea, select, summary");
  expect(await controls.filter({ visible: true }).count()).toBeLessThanOrEqual(14);
  await button("Do it for me").waitFor();
  await page.getByLabel("Speed").selectOption("1");
  for (;;) {
    await button("Do it for me").click();
    const stepTitle = (await lesson().locator("h2, h3").allInnerTexts()).join(": ");
    await expect.poll(() => lesson().getByText("✓ Done").count(), { message: stepTitle }).toBe(1);
    if ((await button("Next").count()) === 0) break;
    await button("Next").click();
  }
  expect(await findAxeViolations(page)).toEqual([]);
  await lesson().getByRole("link", { name: "Next lesson" }).click();
  await lesson().getByText("Lesson 2 of").waitFor();
  await lesson().getByText("Write to any node").waitFor();
});

test("a lesson runs in lecture mode with only the keys of a presentation remote", async () => {
  await visit("?lesson=two-data-centers&lecture");
  const prediction = lesson().getByRole("group", { name: "Predict" });
  await lesson()
    .getByRole("img", { name: /^Step 1 of/ })
    .waitFor();
  await page.getByLabel("Speed").selectOption("1");
  for (const key of ["Escape", "F5", "."]) await page.keyboard.press(key);
  await prediction.waitFor();
  await page.keyboard.press("PageDown");
  await prediction.waitFor({ state: "detached" });
  await page.keyboard.press("PageDown");
  await lesson().getByText("✓ Done").waitFor();
  await page.keyboard.press("Enter");
  await lesson().getByRole("img", { name: "Step 2 of" }).waitFor();
  expect(await page.locator(":root[data-lecture]").count()).toBe(1);
});

test("a lesson explains a mistyped request and a crash of the wrong node, and continues after both", async () => {
  await visit("?lesson=a-write");
  await lesson().getByRole("list", { name: "Checklist" }).waitFor();
  await page.getByLabel("Key").fill("friut");
  await button("Put").click();
  await lesson().getByText("but this step needs").waitFor();
  await button("All controls").click();
  await button("Crash the leader").click();
  await lesson().getByRole("button", { name: "Rewind and try again" }).click();
  await leader().waitFor();
  await page.getByLabel("Key").fill("fruit");
  await button("Put").click();
  await lesson().getByText("✓ Done").waitFor();
});

test("the static site explains that it cannot run from a file URL or in a sandboxed iframe", async () => {
  const tab = await openPage();
  await tab.goto(pathToFileURL(join(site.directory, "index.html")).href);
  await tab.getByText("can't run from a file").waitFor();
  const body = `<iframe sandbox="allow-scripts" src="${site.url}"></iframe>`;
  await tab.route("**/blog", (route) => route.fulfill({ body, contentType: "text/html" }));
  await tab.goto("blog");
  await tab.frameLocator("iframe").getByText("can't run in this frame").waitFor();
});

test("no chunk imports a worker's entry, which WebKit would evaluate a second time", () => {
  const assets = join(site.directory, "assets");
  const importers = readdirSync(assets).filter((name) =>
    /(from|import)\s*"\.\/\w+-worker-/.test(readFileSync(join(assets, name), "utf8")),
  );
  expect(importers).toEqual([]);
});
