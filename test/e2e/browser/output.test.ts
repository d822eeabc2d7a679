/** What a Raft of somebody's own printed, dropped on the public page: known by its content, and explained. */
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { barriersInThemes } from "./barriers.ts";
import { buildSite, type Site } from "./public-page.ts";
import { launch, openPage } from "./recorded-page.ts";

const EXAMPLE = join(import.meta.dirname, "../../../examples/your-own-raft/typescript/run.ts");
const DESK = { width: 1440, height: 900 };

let site: Site;
let browser: Browser;
beforeAll(async () => {
  site = await buildSite();
  browser = await launch();
});
afterAll(async () => {
  await browser.close();
  site.close();
});

function printed(...options: string[]): string {
  const { stdout, status } = spawnSync(process.execPath, [EXAMPLE, ...options], {
    encoding: "utf8",
    maxBuffer: 2 ** 28,
  });
  expect(status).toBe(0);
  return stdout;
}

async function drop(page: Page, text: string): Promise<void> {
  const dropped = await page.evaluateHandle(`((text) => {
    const transfer = new DataTransfer();
    transfer.items.add(new File([text], "no-name-says-it.xyz"));
    return transfer;
  })(${JSON.stringify(text)})`);
  await page.dispatchEvent("body", "drop", { dataTransfer: dropped });
}

test("a dropped text opens at the moment at which a promise broke, and says why", async () => {
  const { page, complaints } = await openPage(browser, site.url, DESK);
  await page.getByRole("button", { name: /^Node 1,/ }).waitFor();
  await drop(page, printed("--bug", "votes-blindly"));
  await page.locator(".output-sentence.broken", { hasText: /is broken at \d/ }).waitFor();
  // Nodes are called as their program calls them, and nothing can be done to them.
  await page.getByRole("button", { name: /^Node 0, / }).waitFor();
  expect(await page.getByRole("button", { name: /^Node 3, / }).count()).toBe(0);
  for (const word of ["process", "disk", "Crash", "Freeze", "Put"]) {
    expect(await page.getByText(word, { exact: false }).count(), word).toBe(0);
  }
  expect(await barriersInThemes(page)).toEqual([]);
  // Another run, far down in the text, and what it did.
  const runs = page.getByRole("navigation", { name: /^Runs/ }).getByRole("button");
  await runs.filter({ hasText: "pass" }).last().click();
  await page.getByRole("button", { name: "All that happened" }).click();
  await page
    .getByText(/^Node \d leads term \d+$/)
    .first()
    .waitFor();
  await page.getByRole("tab", { name: "Log" }).click();
  await page.getByRole("grid", { name: "Logs of all nodes" }).waitFor();
  expect(complaints).toEqual([]);
  await page.context().close();
});

test("chosen and pasted, too; what is neither is refused with a sentence", async () => {
  const { page, complaints } = await openPage(browser, `${site.url}?output`, DESK);
  const field = page.getByLabel("What your Raft printed");
  await field.fill("Dear diary\ntoday nobody led\n");
  await page.getByRole("button", { name: "Read it" }).click();
  await page.getByText(/^Cannot open pasted text: expected .* got other text/).waitFor();
  await field.fill(printed("--runs", "1"));
  await page.getByRole("button", { name: "Read it" }).click();
  await page.getByText(/^No Raft invariant was violated/).waitFor();
  await page.goto(`${site.url}?output`);
  const path = join(site.directory, "chosen.txt");
  writeFileSync(path, printed("--runs", "1"));
  const asked = page.waitForEvent("filechooser");
  await page.getByRole("button", { name: "Choose a file" }).click();
  await (await asked).setFiles(path);
  await page.getByText(/^No Raft invariant was violated/).waitFor();
  expect(complaints).toEqual([]);
  await page.context().close();
});
