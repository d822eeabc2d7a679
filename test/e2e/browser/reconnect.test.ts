/**
 * Tests that the web UI reports a lost connection to the playground and reconnects after a restart.
 */
import { expect, onTestFinished, test } from "vitest";
import { launchBrowser, openPage } from "./recorded-page.ts";
import { startStablePlayground } from "../processes/stable-playground.ts";

const ARGUMENTS = ["--nodes", "3", "--speed", "1"];

test("the web UI reports an unreachable playground, and reconnects to a new one without the old events and selections", async () => {
  const [first, browser] = await Promise.all([startStablePlayground(ARGUMENTS), launchBrowser()]);
  onTestFinished(() => first.close());
  onTestFinished(() => browser.close());
  const { page } = await openPage(browser, first.url, { width: 1280, height: 720 });
  const result = page.getByRole("region", { name: "Result" });
  const resultText = () => result.textContent();
  const firstNode = page.getByRole("button", { name: /^Node 1, / });
  const statusLine = () => page.locator(".sentence").textContent();
  // While the page is disconnected, the button is aria-disabled but still handles clicks.
  const put = () => page.getByRole("button", { name: "Put", exact: true }).click({ force: true });
  const putAndCommit = async (): Promise<void> => {
    await put();
    await expect.poll(resultText).toMatch(/took \d/);
    await result.getByTitle(/^revision \d+, /).waitFor();
  };
  await firstNode.waitFor();
  await putAndCommit();
  await firstNode.click();
  await page.getByRole("menuitem", { name: "Inspect" }).click();
  await page.getByText("Details", { exact: true }).waitFor();
  await first.close();
  await expect.poll(statusLine).toContain("The playground does not answer");
  await put();
  await expect.poll(resultText).toBe("The playground does not answer. Is it still running?");
  await page.getByRole("button", { name: "Freeze" }).click({ force: true });
  await page.locator(".notice", { hasText: "The playground does not answer" }).waitFor();

  await firstNode.click();
  const selections = page.locator(".stage .selected, [role=menu]");
  await expect.poll(() => selections.count()).toBe(2);
  const { port } = new URL(first.url);
  const second = await startStablePlayground([...ARGUMENTS, "--port", port]);
  onTestFinished(() => second.close());
  await expect
    .poll(statusLine)
    .toMatch(/^Node \d leads term \d+\. Writes succeed, even if one node fails/);
  expect(await selections.count()).toBe(0);
  const feed = page.getByRole("region", { name: "What happened" });
  expect(await feed.textContent()).not.toContain("Committed fruit = pear");
  await putAndCommit();
  await expect.poll(() => feed.textContent()).toContain("Committed fruit = plum");
  // The browser logs each refused connection, so only exceptions count.
  expect(await page.pageErrors()).toEqual([]);

  // After a reload, a read keeps its value, and stays above the earlier write.
  await page.getByRole("button", { name: "Get", exact: true }).click();
  await expect.poll(resultText).toContain("Read fruit = plum");
  await page.reload();
  await page.getByRole("listitem").filter({ hasText: "Read fruit = plum" }).waitFor();
  expect(await page.locator(".story-line").first().textContent()).toContain("Read");
});
