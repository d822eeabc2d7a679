/**
 * Takes screenshots of every state of the web UI, at several sizes and in both themes, for manual
 * review.
 * Usage: `node test/e2e/browser/screenshots.ts [DIRECTORY] [NAME...]`. The SIZE and THEME
 * environment variables select one size or theme.
 */
import { mkdir, mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Page } from "playwright-core";
import {
  crashedAndPaused,
  evening,
  healthy,
  isolated,
  lostDirectory,
  partition,
  slowLink,
  splitVote,
} from "../../support/fixtures/scenarios.ts";
import type { Scene } from "../../support/fixtures/scene.ts";
import { buildPage, launchBrowser, openRecording, waitForAnimations } from "./recorded-page.ts";

const SIZES = [
  { name: "1280x720", width: 1280, height: 720 },
  { name: "1440x900", width: 1440, height: 900 },
  { name: "1920x1080", width: 1920, height: 1080 },
  { name: "768x1024", width: 768, height: 1024 },
  { name: "390x844", width: 390, height: 844 },
];
const THEMES = ["dark", "light"] as const;

interface Screenshot {
  readonly scenario: () => Scene;
  /** An action to perform before the screenshot is taken. */
  readonly act?: (page: Page) => Promise<void>;
}

async function openMenu(page: Page): Promise<void> {
  await page.getByRole("button", { name: /^Node 1,/ }).click();
}

async function openHelp(page: Page): Promise<void> {
  await page.keyboard.press("?");
  await page.getByRole("dialog").waitFor();
}

async function openLink(page: Page): Promise<void> {
  await page.getByRole("button", { name: /^Link between 1 and 2/ }).focus();
  await page.keyboard.press("Enter");
  await page.getByRole("dialog").waitFor();
}

const SCREENSHOTS: Record<string, Screenshot> = {
  healthy: { scenario: healthy },
  "split-vote": { scenario: splitVote },
  partition: { scenario: partition },
  isolated: { scenario: isolated },
  "crashed-and-paused": { scenario: crashedAndPaused },
  "slow-link": { scenario: slowLink },
  "lost-directory": { scenario: lostDirectory },
  evening: { scenario: evening },
  "nine-nodes": { scenario: () => healthy({ nodeCount: 9, seed: 4 }) },
  "three-nodes": { scenario: () => healthy({ nodeCount: 3, seed: 4 }) },
  menu: { scenario: healthy, act: openMenu },
  link: { scenario: slowLink, act: openLink },
  help: { scenario: healthy, act: openHelp },
};

const [directoryArgument, ...selectedNames] = process.argv.slice(2);
const directory = directoryArgument ?? (await mkdtemp(join(tmpdir(), "raftarium-shots-")));
await mkdir(directory, { recursive: true });
const sizes = SIZES.filter((size) => !process.env["SIZE"] || size.name === process.env["SIZE"]);
const themes = THEMES.filter((theme) => !process.env["THEME"] || theme === process.env["THEME"]);

using built = buildPage();
const browser = await launchBrowser();
try {
  for (const [name, screenshot] of Object.entries(SCREENSHOTS)) {
    if (selectedNames.length > 0 && !selectedNames.includes(name)) continue;
    const { observations } = screenshot.scenario();
    for (const { name: sizeName, width, height } of sizes) {
      for (const colorScheme of themes) {
        const viewport = { width, height };
        const { page, consoleErrors } = await openRecording(
          browser,
          built,
          observations,
          "&at=end",
          {
            viewport,
            colorScheme,
            deviceScaleFactor: width < 500 ? 2 : 1,
          },
        );
        await screenshot.act?.(page);
        await waitForAnimations(page);
        const path = join(directory, `${name}-${sizeName}-${colorScheme}.png`);
        await page.screenshot({ path });
        for (const error of consoleErrors) process.stderr.write(`${name}: ${error}\n`);
        await page.context().close();
      }
    }
  }
} finally {
  await browser.close();
}
process.stdout.write(`${directory}\n`);
