/** A fixture that shares one real cluster among the tests of a file. */
import type { Browser } from "playwright-core";
import { beforeAll, expect, onTestFinished } from "vitest";
import { startStablePlayground, type StablePlayground } from "../processes/stable-playground.ts";
import { nodeButton, setCurrentPage } from "./current-page.ts";
import { launchBrowser, openPage } from "./recorded-page.ts";

export let playground: StablePlayground;

/**
 * Starts one playground for the file, and returns a function that opens it as the current page.
 * After each test, the cluster is healthy again, but keeps its keys and history. A test fails if
 * the browser logs an error or a warning.
 */
export function useLivePage(
  args: readonly string[],
  viewport = { width: 1440, height: 900 },
): (url?: string) => Promise<void> {
  let browser: Browser;
  beforeAll(async () => {
    [playground, browser] = await Promise.all([startStablePlayground(args), launchBrowser()]);
    return async () => {
      const violations = await playground.violations();
      await browser.close();
      await playground.close();
      expect(violations, "invariant violations").toEqual([]);
    };
  });
  return async (url = playground.url) => {
    const opened = await openPage(browser, url, viewport);
    onTestFinished(async () => {
      await opened.page.context().close();
      await restoreCluster();
      expect(opened.consoleErrors, "browser console errors").toEqual([]);
    });
    // Animations and transitions take half of a page's CPU time.
    await opened.page.emulateMedia({ reducedMotion: "reduce" });
    setCurrentPage(opened.page);
    await nodeButton(1).waitFor();
  };
}

/** Ends what a test has left behind, and waits until all nodes have applied the same entries. */
async function restoreCluster(): Promise<void> {
  for (const method of ["SetLoad", "SetTiming", "Heal", "Thaw"]) await playground.call(method);
  for (const { id: nodeId, health } of await playground.nodes()) {
    if (health === "HEALTH_CRASHED") await playground.call("RestartNode", { nodeId });
    if (health === "HEALTH_PAUSED") await playground.call("ResumeNode", { nodeId });
  }
  // An unexpected election fails this test, but not the following ones.
  await playground.leader().finally(() => playground.electLeader());
  const indexes = async () =>
    (await playground.nodes()).flatMap(({ lastIndex, appliedIndex }) => [lastIndex, appliedIndex]);
  await expect.poll(async () => new Set(await indexes()).size).toBe(1);
}
