/** A user's steps in the web UI, for any engine. */
import { expect } from "vitest";
import { eventually } from "../../processes/spawn.ts";
import { ACTION_TIMEOUT_MS } from "../recorded-page.ts";
import type { Tab } from "./drivers.ts";

/** Waits until the page shows a text, and asserts that it reports no failure. */
export async function waitForText(tab: Tab, expected: string | RegExp): Promise<void> {
  const text = () => tab.evaluate("document.body.innerText");
  await expect.poll(text, { timeout: ACTION_TIMEOUT_MS, interval: 200 }).toMatch(expected);
  expect(await text()).not.toMatch(/Reload the page|browser is too old/);
}

/** Clicks the first visible and enabled control with this text, as soon as there is one. */
export async function click(tab: Tab, name: string): Promise<void> {
  const script = `(() => {
    const control = [...document.querySelectorAll("button:enabled, summary")].find((each) =>
      each.checkVisibility() && each.ariaDisabled !== "true" && each.innerText.trim() === ${JSON.stringify(name)});
    control?.click();
    return control !== undefined;
  })()`;
  await eventually(`the control "${name}"`, () => tab.evaluate(script), ACTION_TIMEOUT_MS);
}

/** Commits a put, and opens the source code in its walkthrough. */
export async function putAndReplay(tab: Tab, url: string): Promise<void> {
  await tab.goto(url);
  await waitForText(tab, /Node \d leads/);
  await click(tab, "Put");
  await waitForText(tab, /Committed\s+fruit = pear/);
  for (const name of ["Replay", "Next", "Code"]) await click(tab, name);
  await waitForText(tab, "packages/raft/src/");
}

export async function showSolution(tab: Tab, url: string, challenge: string): Promise<void> {
  await tab.goto(`${url}?challenge=${challenge}`);
  await click(tab, "Show a solution");
  await waitForText(tab, "Goal reached");
}
