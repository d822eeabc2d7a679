/**
 * Tests the static site (`pnpm build:static`), served from a subdirectory of a plain file server
 * with no backend.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { gzipSync } from "node:zlib";
import type { Browser, BrowserContext, Page } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { showAllEvents } from "./live-page.ts";
import { findAxeViolations } from "./accessibility.ts";
import { BASE_PATH, buildSite, type Site } from "./static-site.ts";
import {
  ACTION_TIMEOUT_MS,
  collectConsoleErrors,
  launchBrowser,
  limitFrameRate,
} from "./recorded-page.ts";
import { newcomerUrl } from "./newcomer-url.ts";

let site: Site;
let directory: string;
let browser: Browser;
let url: string;
beforeAll(async () => {
  site = await buildSite();
  ({ directory, url } = site);
  browser = await launchBrowser();
});
afterAll(async () => {
  await browser?.close();
  site?.close();
});

/**
 * Runs `act` on the site in a fresh browser context, and asserts that no console errors were
 * logged.
 */
async function visit<Result>(
  act: (page: Page, context: BrowserContext) => Promise<Result>,
  address = url,
): Promise<Result> {
  const context = await browser.newContext({ viewport: { width: 1440, height: 900 } });
  await limitFrameRate(context);
  await context.grantPermissions(["clipboard-read", "clipboard-write"]);
  const page = await context.newPage();
  page.setDefaultTimeout(ACTION_TIMEOUT_MS);
  const consoleErrors = collectConsoleErrors(page);
  await page.goto(address);
  try {
    const result = await act(page, context);
    expect(consoleErrors).toEqual([]);
    return result;
  } finally {
    await context.close();
  }
}

const crashed = (page: Page) => page.getByRole("button", { name: /^Node \d, .*crashed/ });
const leader = (page: Page) => page.getByRole("button", { name: /^Node \d, leader/ });

/** Returns the leader's name, such as "Node 3", or an empty string if there is no leader. */
async function leaderName(page: Page): Promise<string> {
  const labels = await leader(page).evaluateAll((nodes) =>
    nodes.map((node) => node.getAttribute("aria-label") ?? ""),
  );
  return labels[0]?.split(",")[0] ?? "";
}

/** Seeks to the latest event feed entry that contains `text`. */
async function goBackTo(page: Page, text: string): Promise<void> {
  await showAllEvents(page);
  const lines = page.getByRole("region", { name: "What happened" }).getByRole("listitem");
  await lines.filter({ hasText: text }).first().getByTitle("Show this moment").click();
}

async function clickNodeMenuItem(page: Page, node: string, ...items: string[]): Promise<void> {
  await page.getByRole("button", { name: new RegExp(`^${node},`) }).click();
  for (const name of items) await page.getByRole("menuitem", { name }).click();
}

test("the static site loads under 335 kB of gzipped code, simulator included, before it shows a leader", async () => {
  const loaded = await visit(async (page) => {
    const names = new Set<string>();
    page.on("request", (request) =>
      names.add(new URL(request.url()).pathname.slice(BASE_PATH.length)),
    );
    await page.reload();
    await leader(page).first().waitFor();
    return [...names].filter((name) => /\.(js|css)$/.test(name));
  });
  expect(loaded.some((name) => name.includes("worker"))).toBe(true);
  const gzippedSizes = loaded.map((name) => gzipSync(readFileSync(join(directory, name))).length);
  expect(gzippedSizes.reduce((sum, bytes) => sum + bytes, 0)).toBeLessThan(335_000);
});

test("a link to a seed's run says so if another version made it", async () => {
  await visit(async (page) => {
    await page.getByText("Another version made this link").waitFor();
    await expect.poll(() => leader(page).count()).toBe(1);
  }, `${url}?life=1&nodes=1&seconds=3&trace=0`);
});

test("the simulated cluster serves a write, survives a leader crash and can start an alternative run from a past state", async () => {
  await visit(async (page) => {
    await leader(page).first().waitFor();
    const first = await leaderName(page);
    await page.getByLabel("Speed").selectOption("1");
    await page.getByRole("button", { name: "Put", exact: true }).click();
    await expect
      .poll(() => page.getByRole("region", { name: "Result" }).innerText())
      .toMatch(/Committed fruit = pear[^]*took/);
    await page
      .getByRole("region", { name: "Result" })
      .getByTitle(/^revision 2, /)
      .waitFor();
    await clickNodeMenuItem(page, first, "Crash");
    await page.getByRole("button", { name: new RegExp(`^${first}, .*crashed`) }).waitFor();
    await expect.poll(() => leaderName(page)).toMatch(new RegExp(`^(?!${first}$)Node`));

    // Seek to a time before the crash, when the original leader still leads. Crashing another node
    // at that time starts a branch of the simulation in which the first crash never happens.
    await goBackTo(page, "fruit");
    await expect.poll(() => leaderName(page)).toBe(first);
    const other = first === "Node 1" ? "Node 2" : "Node 1";
    await clickNodeMenuItem(page, other, "Crash");
    await page.getByRole("button", { name: new RegExp(`^${other}, .*crashed`) }).waitFor();
    expect(await leaderName(page)).toBe(first);
    expect(await findAxeViolations(page)).toEqual([]);
  });
});

test("a copied link opens the same simulation state in another browser, and a damaged link is reported", async () => {
  const { link, shown } = await visit(async (page) => {
    await leader(page).first().waitFor();
    await page.getByRole("button", { name: "Freeze" }).click();
    await page.getByRole("button", { name: "Unfreeze" }).waitFor();
    await page.getByRole("button", { name: "Put", exact: true }).click();
    await clickNodeMenuItem(page, await leaderName(page), "Crash");
    await crashed(page).waitFor();
    await page.getByRole("button", { name: "Share" }).click();
    await page.getByRole("menuitem", { name: "Copy link" }).click();
    await page.getByText("The link is copied").waitFor();
    const copied = await page.evaluate("navigator.clipboard.readText()");
    return { link: String(copied), shown: await nodeLabels(page) };
  });
  expect(link).toContain("actions=");
  await visit(
    async (page) => {
      await crashed(page).waitFor();
      await expect.poll(() => nodeLabels(page)).toEqual(shown);
      expect(await page.getByText("it may differ").count()).toBe(0);
      // The simulation opens frozen at the linked time.
      await page.getByRole("button", { name: "Unfreeze" }).waitFor();
      // Course websites often HTML-escape the ampersands in a link.
    },
    link.replaceAll("&", "&amp;"),
  );
  await visit(
    async (page) => {
      await page.getByText("This link is damaged").first().waitFor();
    },
    link.replace(/actions=[^&]{9}/, "actions="),
  );
});

test("replaying an election with the winner's pre-vote requests dropped elects another node", async () => {
  await visit(
    async (page) => {
      const due = page.getByRole("region", { name: "Pending events" });
      await due.waitFor();
      await leader(page).first().waitFor();
      const dead = await leaderName(page);
      await clickNodeMenuItem(page, dead, "Crash");
      await crashed(page).waitFor();
      await due.getByLabel("Run until").selectOption({ label: "another node leads" });
      await leader(page).first().waitFor();
      const winner = await leaderName(page);

      await goBackTo(page, `${dead} was killed`);
      await expect.poll(() => leaderName(page)).toBe("");
      const requests = due.getByRole("button", {
        name: `PreVote ${winner.replace("Node ", "")} →`,
      });
      // Two quick clicks on Step must create only one branch of the simulation: the first click
      // creates the branch and the second continues it.
      const branches = page.getByRole("list", { name: "Branches" }).getByRole("listitem");
      await page.getByRole("button", { name: "Step", exact: true }).dblclick();
      await expect.poll(() => branches.count()).toBeGreaterThan(1);
      // Wait for each step to render before the next, because one extra step would deliver the first
      // pre-vote request.
      for (let shown = await due.innerText(); (await requests.count()) === 0;) {
        await page.getByRole("button", { name: "Step", exact: true }).click();
        await expect.poll(() => due.innerText()).not.toBe(shown);
        shown = await due.innerText();
      }
      const other = ["Node 1", "Node 2", "Node 3"].find((node) => node !== dead && node !== winner);
      await clickNodeMenuItem(page, other ?? "", "More actions", "Time out now");
      for (let remaining = await requests.count(); remaining > 0; remaining -= 1) {
        await requests.first().click();
        await due.getByRole("button", { name: "drop", exact: true }).click();
        await expect.poll(() => requests.count()).toBe(remaining - 1);
      }
      await page.getByRole("button", { name: "Unfreeze" }).click();
      await page.getByRole("button", { name: new RegExp(`^${other}, leader`) }).waitFor();
      expect(await branches.count()).toBe(2);
      // The URL fixes the seed and the frozen start time, so the election is the same on every host.
    },
    url + newcomerUrl(5, { at: "1" }),
  );
});

/** Plays the current lesson from its first step to its conclusion. */
async function playLesson(page: Page): Promise<void> {
  const lesson = page.getByRole("region", { name: "Lesson" });
  const button = (name: string) => lesson.getByRole("button", { name, exact: true });
  await button("Do it for me").waitFor();
  await page.getByLabel("Speed").selectOption("1");
  for (;;) {
    await button("Do it for me").click();
    const stepTitle = (await lesson.locator("h2, h3").allInnerTexts()).join(": ");
    await expect.poll(() => lesson.getByText("✓ Done").count(), { message: stepTitle }).toBe(1);
    if ((await button("Next").count()) === 0) return;
    await button("Next").click();
  }
}

/** Plays the current lesson in lecture mode, using only the keys of a presentation remote. */
async function giveLecture(page: Page): Promise<void> {
  const lesson = page.getByRole("region", { name: "Lesson" });
  const prediction = lesson.getByRole("group", { name: "Predict" });
  await lesson.getByRole("img", { name: /^Step 1 of/ }).waitFor();
  for (const key of ["Escape", "F5", "."]) await page.keyboard.press(key);
  for (let step = 2; ; step += 1) {
    if ((await prediction.count()) > 0) {
      await page.keyboard.press("PageDown");
      await prediction.waitFor({ state: "detached" });
    }
    await page.keyboard.press("PageDown");
    await lesson.getByText("✓ Done").waitFor();
    if ((await lesson.getByRole("link", { name: "Next lesson" }).count()) === 1) break;
    await page.keyboard.press("Enter");
    await lesson.getByRole("img", { name: new RegExp(`^Step ${step} of`) }).waitFor();
  }
  expect(await page.locator(":root[data-lecture]").count()).toBe(1);
}

// The tests in packages/lessons play every lesson, and the nightly tests do so in WebKit.
test("lessons run from the first step to the conclusion", { timeout: 600_000 }, async () => {
  await visit(async (page) => {
    const lesson = page.getByRole("region", { name: "Lesson" });
    const heading = lesson.getByRole("heading", { level: 2 });
    const nextLessonLink = lesson.getByRole("link", { name: "Next lesson" });
    await page.getByRole("button", { name: "Lessons" }).click();
    await page.getByRole("link", { name: "Why consensus" }).click();
    await heading.getByText("Why consensus").waitFor();
    await lesson.getByText("Lesson 1 of").waitFor();
    await lesson.getByRole("list", { name: "Checklist" }).waitFor();
    const controls = page.locator("button, a[href], input, textarea, select, summary");
    expect(await controls.filter({ visible: true }).count()).toBeLessThanOrEqual(14);
    await playLesson(page);
    expect(await findAxeViolations(page)).toEqual([]);
    await nextLessonLink.click();
    await lesson.getByText("Lesson 2 of").waitFor();
    await lesson.getByText("Write to any node").waitFor();

    await page.goto(`${url}?lesson=a-write&lecture`);
    await giveLecture(page);
  });
});

test("a lesson explains a mistyped request and a crash of the wrong node, and continues after both", async () => {
  await visit(async (page) => {
    const lesson = page.getByRole("region", { name: "Lesson" });
    await lesson.getByRole("list", { name: "Checklist" }).waitFor();
    await page.getByLabel("Key").fill("friut");
    await page.getByRole("button", { name: "Put", exact: true }).click();
    await lesson.getByText("but this step needs").waitFor();
    await page.getByRole("button", { name: "All controls" }).click();
    await page.getByRole("button", { name: "Crash the leader" }).click();
    await lesson.getByRole("button", { name: "Rewind and try again" }).click();
    await leader(page).waitFor();
    await page.getByLabel("Key").fill("fruit");
    await page.getByRole("button", { name: "Put", exact: true }).click();
    await lesson.getByText("✓ Done").waitFor();
  }, `${url}?lesson=a-write`);
});

function nodeLabels(page: Page): Promise<(string | null)[]> {
  return page
    .getByRole("button", { name: /^Node / })
    .evaluateAll((nodes) => nodes.map((node) => node.getAttribute("aria-label")));
}

test("the static site works offline after the first visit", async () => {
  await visit(async (page, context) => {
    await leader(page).first().waitFor();
    await page.evaluate("navigator.serviceWorker.ready.then(() => true)");
    await context.setOffline(true);
    await page.reload();
    await leader(page).first().waitFor();
    await context.setOffline(false);
  });
});

test("a reload restores the simulated cluster, the injected faults and the current time", async () => {
  await visit(async (page) => {
    await leader(page).first().waitFor();
    await page.getByRole("button", { name: "Crash the leader" }).click();
    await crashed(page).waitFor();
    await page.getByRole("button", { name: "Freeze" }).click();
    const nodes = () =>
      page
        .getByRole("button", { name: /^Node \d/ })
        .evaluateAll((all) => all.map((node) => node.getAttribute("aria-label")));
    await page.getByRole("button", { name: "Unfreeze" }).waitFor();
    const before = await nodes();
    // The simulation is saved to sessionStorage once per second.
    await expect
      .poll(() => page.evaluate(() => sessionStorage.getItem("raftarium.simulated")))
      .toContain('"frozen":true');
    await page.reload();
    await crashed(page).waitFor();
    expect(await nodes()).toEqual(before);
  });
});

test("a panel whose code fails to load shows an error and can be retried while the rest keeps working", async () => {
  // Once the service worker has filled its cache, no request can fail.
  const context = await browser.newContext({
    viewport: { width: 1440, height: 900 },
    serviceWorkers: "block",
  });
  await limitFrameRate(context);
  const page = await context.newPage();
  page.setDefaultTimeout(ACTION_TIMEOUT_MS);
  await page.goto(url);
  await leader(page).first().waitFor();
  await page.getByRole("button", { name: "Put", exact: true }).click();
  await page.getByRole("tab", { name: "Time" }).waitFor();
  await page.route("**/*", (route) => route.abort());
  await page.getByRole("tab", { name: "Time" }).click();
  const failed = page.getByRole("alert").filter({ hasText: "could not be loaded" });
  await failed.waitFor();
  await leader(page).first().waitFor();
  await page.unroute("**/*");
  await failed.getByRole("button", { name: "Try again" }).click();
  await page.getByRole("application", { name: "Diagram of time" }).waitFor();
  await context.close();
});

test("the static site explains that it cannot run from a file URL or in a sandboxed iframe", async () => {
  const page = await browser.newPage();
  await page.goto(pathToFileURL(join(directory, "index.html")).href);
  await page.getByText("can't run from a file").waitFor();
  await page.goto(url);
  await page.setContent(`<iframe sandbox="allow-scripts" src="${url}"></iframe>`);
  await page.frameLocator("iframe").getByText("can't run in this frame").waitFor();
  await page.close();
});

test("no chunk imports a worker's entry, which WebKit would evaluate a second time", () => {
  const assets = join(directory, "assets");
  const importers = readdirSync(assets).filter((name) =>
    /(from|import)\s*"\.\/\w+-worker-/.test(readFileSync(join(assets, name), "utf8")),
  );
  expect(importers).toEqual([]);
});
