/** Tests the static site inside another page's frame, and printed to a PDF file. */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Browser, Page } from "playwright-core";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { missingCommand, testUnless } from "../../support/requirements.ts";
import { launchBrowser, openPage } from "./recorded-page.ts";
import { buildSite, type Site } from "./static-site.ts";
import { newcomerUrl } from "./newcomer-url.ts";

let site: Site;
let browser: Browser;
beforeAll(async () => {
  [site, browser] = await Promise.all([buildSite(), launchBrowser()]);
  return async () => {
    await browser.close();
    site.close();
  };
});

async function open(url: string): Promise<Page> {
  const { page } = await openPage(browser, url, { width: 1280, height: 720 });
  onTestFinished(() => page.context().close());
  return page;
}

/** Opens a page of another origin, which has the site in a frame far below its top. */
function openNotes(query: string): Promise<Page> {
  const path = join(tmpdir(), "notes.html");
  const frame = `<iframe src="${site.url}${query}" width="900" height="600"></iframe>`;
  writeFileSync(path, `<p style="height: 3000px">Notes</p>${frame}`);
  return open(pathToFileURL(path).href);
}

test.each([
  ["?lesson=a-write", "[data-highlight]"],
  ["?challenge=double-voter", "[data-control='Node 1']"],
  ["?editor", "text=Make an exercise"],
  ["?question=next-leader&logs=1.1.2_1.1_1", "[type=checkbox]"],
  ["?practice=7", "[aria-label=Question] input"],
  ["?simulate=42&rules", "text=Rules of Raft"],
])("a frame with %s neither takes the keyboard nor scrolls its host", async (query, loaded) => {
  const page = await openNotes(query);
  const element = page.frameLocator("iframe").locator(loaded).first();
  await element.waitFor({ state: "attached" });
  // The message follows the frame's effects, and whatever they have asked of the host.
  await page.evaluate(
    "void (window.settled = new Promise((resolve) => (onmessage = () => resolve())))",
  );
  await page.frames()[1]!.evaluate("requestAnimationFrame(() => parent.postMessage('', '*'))");
  await page.evaluate("settled");
  expect(await page.evaluate("[document.activeElement.tagName, scrollY]")).toEqual(["BODY", 0]);
});

test("a framed lesson keeps the keyboard once the user has entered it", async () => {
  const frame = (await openNotes("?lesson=a-write")).frameLocator("iframe");
  await frame.getByRole("button", { name: "Do it for me" }).click();
  await frame.getByRole("button", { name: "Try again" }).waitFor();
  await frame.locator(".lesson:focus-within").waitFor();
});

/** Prints the page, and counts the dark pixels of the first sheet. */
async function printedInk(page: Page): Promise<number> {
  const input = await page.pdf({ format: "A4" });
  const pixels = execFileSync("pdftoppm", ["-gray", "-r", "60", "-l", "1"], { input });
  return pixels.filter((gray) => gray < 140).length;
}

for (const query of [newcomerUrl(), "?lesson=a-write"]) {
  testUnless(missingCommand("pdftoppm", "-v"))(`a PDF of ${query} shows the nodes`, async () => {
    const page = await open(site.url + query);
    await page.getByRole("button", { name: /^Node \d, leader/ }).waitFor();
    await page.getByRole("button", { name: "Put", exact: true }).click();
    const setOpacity = (selector: string, opacity: number) =>
      page.evaluate(
        `for (const each of document.querySelectorAll("${selector}")) each.style.opacity = ${opacity}`,
      );
    const inkWithCanvas = async (opacity: number) => {
      await setOpacity(".stage > canvas", opacity);
      return printedInk(page);
    };
    await setOpacity(".top, .side, .log-area, .large-log", 0);
    // The write adds labels between two prints, so the reference is printed both before and after.
    const before = await inkWithCanvas(0);
    const whole = await inkWithCanvas(1);
    const nodesAlone = Math.min(before, await inkWithCanvas(0));
    expect(nodesAlone).toBeGreaterThan(300);
    expect(whole).toBeGreaterThan(0.8 * nodesAlone);
  });
}
