/** Opens pages at the size of the manual's pictures, and saves them in docs/images. */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Browser, Page } from "playwright-core";
import { ACTION_TIMEOUT_MS, waitForAnimations } from "../../test/e2e/browser/recorded-page.ts";

export const ROOT = join(import.meta.dirname, "../..");
export const IMAGE_DIRECTORY = join(ROOT, "docs/images");
const VIEWPORT = { width: 1280, height: 800 };

export async function openPage(browser: Browser, url: string): Promise<Page> {
  const page = await browser.newPage({ viewport: VIEWPORT, colorScheme: "dark", bypassCSP: true });
  page.setDefaultTimeout(ACTION_TIMEOUT_MS);
  await page.goto(url);
  return page;
}

/** Converts PNG files to one WebP image, which is animated if there are several. */
export async function encodeWebp(
  name: string,
  frames: readonly string[],
  options: readonly string[],
): Promise<void> {
  const file = join(IMAGE_DIRECTORY, `${name}.webp`);
  await promisify(execFile)("img2webp", [...options, ...frames, "-o", file]);
}

export async function saveScreenshot(page: Page, name: string): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-picture-"));
  try {
    const path = join(directory, `${name}.png`);
    await page.locator('[aria-busy="true"]').waitFor({ state: "hidden" });
    await page.evaluate("document.fonts.ready.then(() => true)");
    await waitForAnimations(page);
    await page.screenshot({ path });
    await encodeWebp(name, [path], ["-lossy", "-q", "88"]);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
