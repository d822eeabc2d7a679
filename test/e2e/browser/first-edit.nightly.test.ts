/** Follows the first experiment of "Change the algorithm" on real processes. */
import { readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import {
  beginExperiment,
  button,
  checkout,
  choose,
  CORE,
  EDITS,
  expectCause,
  page,
  playground,
  put,
  region,
  save,
  startOverWithEdit,
  useEditedCheckout,
} from "./edited-checkout.ts";

useEditedCheckout();

test("after an edit that grants votes to any log, Why? shows the vote and the edit", async () => {
  const { line, leaderId } = await beginExperiment(1);
  const followerId = leaderId === "1" ? "2" : "1";
  await choose(followerId, "Isolate");
  await put();
  await button("Freeze").click();
  await button("Unfreeze").waitFor();
  await choose(followerId, "Reconnect");
  const term = async () => (await playground.nodes()).find(({ id }) => id === followerId)?.term;
  const termBefore = await term();
  await choose(followerId, "More actions", "Time out now");
  await expect.poll(term).not.toBe(termBefore);
  await button("Unfreeze").click();
  await expectCause("leader completeness", /vote/, line);
});

test("a page on the real cluster follows a further edit and its undo without a reload", async () => {
  await page.evaluate("window.isSameLoad = true");
  const listings = page.waitForResponse(/virtual:rule-code/u);
  save(CORE, EDITS[0]![1], "return Boolean(12345);");
  expect(await (await listings).text()).toContain("Boolean(12345)");
  await button("Start over with your edit").waitFor();
  save(CORE);
  await startOverWithEdit("Start over");
  await button(/^Node \d, leader/u).waitFor();
  expect(await region("Result").getByText("Committed").count()).toBe(0);
  expect(await page.getByText("edited code").count()).toBe(0);
  await put();
  expect(await page.evaluate("window.isSameLoad")).toBe(true);
});

test("a page with a simulation is reloaded after an edit", async () => {
  await page.goto(`${playground.url}/?simulate`);
  await button(/^Node 1,/u).waitFor();
  save(CORE, EDITS[0]![1], EDITS[0]![2]);
  await page.getByText("The nodes run edited code").waitFor();
});

test("the page gets each version of a file that Git or an editor replaces", async () => {
  await page.goto("about:blank");
  const path = join(checkout, CORE);
  const original = readFileSync(path, "utf8");
  const served = async () => (await fetch(`${playground.url}/@fs${path}`)).text();
  const inPlace = (text: string): void => writeFileSync(path, text);
  const likeGit = (text: string): void => {
    rmSync(path);
    writeFileSync(path, text);
  };
  const atomically = (text: string): void => {
    writeFileSync(`${path}.new`, text);
    renameSync(`${path}.new`, path);
  };
  const saves = [likeGit, inPlace, likeGit, inPlace, atomically, inPlace];
  for (const [version, write] of [...saves, ...saves].entries()) {
    write(`${original}export const VERSION = ${version};`);
    await expect.poll(served).toContain(`VERSION = ${version};`);
  }
});
