/**
 * Tests that the static site recognizes the output of a third-party Raft implementation by its
 * content and explains it.
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { findAxeViolationsInThemes } from "./accessibility.ts";
import { ACTION_TIMEOUT_MS, collectConsoleErrors, waitForAnimations } from "./recorded-page.ts";
import { frozenUrl } from "./simulated-page.ts";
import { setUpSitePages } from "./site-pages.ts";

const EXAMPLE = join(import.meta.dirname, "../../../examples/your-own-raft/typescript/run.ts");

const openPage = setUpSitePages();

async function visit(query: string) {
  const page = await openPage({ viewport: { width: 1440, height: 900 } });
  const consoleErrors = collectConsoleErrors(page);
  await page.goto(query);
  return { page, consoleErrors };
}

function runExample(...options: string[]): string {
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

/** Resizes the time diagram's canvas after the animation loop has gone idle. */
async function expectRepaintAfterResize(page: Page): Promise<void> {
  const canvas = `document.querySelector(".time-field canvas")`;
  // Read a copy, because Chromium warns of repeated reads from the page's canvas.
  const isPainted = `${canvas}?.width > 0 && ((copy) => {
    copy.drawImage(${canvas}, 0, 0);
    return copy.getImageData(0, 0, 2000, 500).data.some(Boolean);
  })(new OffscreenCanvas(2000, 500).getContext("2d"))`;
  const until = (condition: string) =>
    expect.poll(() => page.evaluate(condition), { timeout: ACTION_TIMEOUT_MS }).toBe(true);
  await until(isPainted);
  await page.evaluate(`${canvas}.style.width = "0"`);
  await until(`${canvas}.width === 0`);
  // A jump of the clock makes the animation loop idle in its next frame.
  await page.evaluate(
    `{ const now = performance.now.bind(performance); performance.now = () => now() + 5000; }`,
  );
  await waitForAnimations(page);
  await page.evaluate(`${canvas}.style.width = "600px"`);
  await until(`${canvas}.width === 600 && ${isPainted}`);
}

test("a dropped third-party log opens at the invariant violation, explains it and draws its time diagram", async () => {
  const { page, consoleErrors } = await visit(frozenUrl(5));
  await page.getByRole("button", { name: /^Node 1,/ }).waitFor();
  await drop(page, runExample("--bug", "votes-blindly"));
  await page.locator(".output-sentence.broken", { hasText: /is broken at \d/ }).waitFor();
  // Nodes keep the ids that the third-party program uses, and the web UI offers no actions on them.
  await page.getByRole("button", { name: /^Node 0, / }).waitFor();
  expect(await page.getByRole("button", { name: /^Node 3, / }).count()).toBe(0);
  expect(await page.getByRole("button", { name: /^Link between 0 and 2,/ }).count()).toBe(1);
  for (const word of ["process", "disk", "Crash", "Freeze", "Put"]) {
    expect(await page.getByText(word, { exact: false }).count(), word).toBe(0);
  }
  expect(await findAxeViolationsInThemes(page)).toEqual([]);
  await expectRepaintAfterResize(page);
  // Select a later run from the same log and inspect its events.
  const runs = page.getByRole("navigation", { name: /^Runs/ }).getByRole("button");
  await runs.filter({ hasText: "pass" }).last().click();
  await page.getByRole("button", { name: "All that happened" }).click();
  await page
    .getByText(/^Node \d leads term \d+$/)
    .first()
    .waitFor();
  await page.getByRole("tab", { name: "Log" }).click();
  await page.getByRole("grid", { name: "Logs of all nodes" }).waitFor();
  expect(consoleErrors).toEqual([]);
});

test("a third-party log can be pasted or chosen as files, and unrelated text is rejected with an error", async () => {
  const { page, consoleErrors } = await visit("?output");
  const log = runExample("--runs", "1");
  const field = page.getByLabel("What your Raft printed");
  await field.fill("Dear diary\ntoday it rained\n");
  await page.getByRole("button", { name: "Read it" }).click();
  await page.getByText(/^Cannot open pasted text: expected .* got other text/).waitFor();
  await field.fill(log);
  await page.getByRole("button", { name: "Read it" }).click();
  await page.getByText(/^No Raft invariant was violated/).waitFor();
  await page.goto("?output");
  const fileChooser = page.waitForEvent("filechooser");
  await page.getByRole("button", { name: "Choose a file" }).click();
  // Only the second file has a run, so the verdict shows that every file is read.
  const files = ["a banner\n", log].map((text, at) => ({
    name: `node-${at}.log`,
    mimeType: "text/plain",
    buffer: Buffer.from(text),
  }));
  await (await fileChooser).setFiles(files);
  await page.getByText(/^No Raft invariant was violated/).waitFor();
  expect(consoleErrors).toEqual([]);
});
