/**
 * Tests adding and removing nodes in the web UI. processes/membership.test.ts covers membership
 * changes with concurrent writes.
 */
import { expect, test } from "vitest";
import { choose, leaderShown, node, page, useLivePage } from "./live-page.ts";

useLivePage(["--nodes", "1", "--speed", "1"]);

async function idsShown(): Promise<string[]> {
  const labels = await page
    .getByRole("button", { name: /^Node / })
    .evaluateAll((buttons) => buttons.map((button) => button.getAttribute("aria-label") ?? ""));
  return labels.map((label) => /\d+/.exec(label)?.[0] ?? "").toSorted();
}

test("a one-node cluster grows to four nodes and elects a new leader when its leader is removed", async () => {
  await node("1", "leader").waitFor();
  for (const id of ["2", "3", "4"]) {
    await page.getByRole("button", { name: "Add node" }).click();
    await node(id, "follower, term \\d+, running").waitFor();
  }
  expect(await idsShown()).toEqual(["1", "2", "3", "4"]);
  const first = await leaderShown();
  await choose(first, "Remove from the cluster");
  await node(first).waitFor({ state: "detached" });
  await leaderShown();
  expect(await idsShown()).toEqual(["1", "2", "3", "4"].filter((id) => id !== first));
});

test("a node whose disk is wiped rejoins with a new id", async () => {
  const before = await idsShown();
  const leader = await leaderShown();
  const victim = before.find((id) => id !== leader) ?? "";
  await choose(victim, "Wipe its disk");
  await node(victim).waitFor({ state: "detached" });
  await node("5", "follower, term \\d+, running").waitFor();
  expect(await idsShown()).toEqual([...before.filter((id) => id !== victim), "5"]);
});

test("the menu disables removal of the last voter and gives the reason", async () => {
  for (let left = 3; left > 1; left -= 1) {
    const leader = await leaderShown();
    const victim = (await idsShown()).find((id) => id !== leader) ?? "";
    await choose(victim, "Remove from the cluster");
    await node(victim).waitFor({ state: "detached" });
  }
  await node(await leaderShown()).click();
  const item = page.getByRole("menuitem", { name: "Remove from the cluster" });
  await expect.poll(() => item.getAttribute("aria-disabled")).toBe("true");
  expect(await item.getAttribute("aria-description")).toBe("no other node votes");
  await page.keyboard.press("Escape");
});
