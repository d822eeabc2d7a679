/**
 * Tests adding and removing nodes in the web UI. processes/membership.test.ts covers membership
 * changes of real processes, with concurrent writes.
 */
import { expect, test } from "vitest";
import {
  clickNodeMenuItem,
  clientForm,
  clientResult,
  displayedLeaderId,
  nodeButton,
  page,
  useSimulatedPage,
} from "./live-page.ts";

useSimulatedPage(1);

async function displayedNodeIds(): Promise<string[]> {
  const labels = await page
    .getByRole("button", { name: /^Node / })
    .evaluateAll((buttons) => buttons.map((button) => button.getAttribute("aria-label") ?? ""));
  return labels.map((label) => /\d+/.exec(label)?.[0] ?? "").toSorted();
}

test("a one-node cluster grows to four nodes and elects a new leader when its leader is removed", async () => {
  await nodeButton("1", "leader").waitFor();
  for (const id of ["2", "3", "4"]) {
    await page.getByRole("button", { name: "Add node" }).click();
    await nodeButton(id, "follower, term \\d+, running").waitFor();
  }
  expect(await displayedNodeIds()).toEqual(["1", "2", "3", "4"]);
  const first = await displayedLeaderId();
  await clientForm().getByLabel("Endpoint").selectOption(first);
  await clickNodeMenuItem(first, "More actions", "Remove from the cluster");
  await nodeButton(first).waitFor({ state: "detached" });
  await displayedLeaderId();
  expect(await displayedNodeIds()).toEqual(["1", "2", "3", "4"].filter((id) => id !== first));
  await page.getByRole("listitem").getByText(`Node ${first} was removed`).waitFor();
  // The endpoint was the removed node, and has returned to any node.
  await clientForm().getByRole("button", { name: "Put" }).click();
  await expect.poll(() => clientResult().textContent()).toMatch(/^✓ Committed/);
});

test("a node whose disk is wiped rejoins with a new id", async () => {
  const before = await displayedNodeIds();
  const leader = await displayedLeaderId();
  const victim = before.find((id) => id !== leader) ?? "";
  await clickNodeMenuItem(victim, "More actions", "Wipe its disk");
  await nodeButton(victim).waitFor({ state: "detached" });
  await nodeButton("5", "follower, term \\d+, running").waitFor();
  expect(await displayedNodeIds()).toEqual([...before.filter((id) => id !== victim), "5"]);
});

test("the menu disables removal of the last voter and gives the reason", async () => {
  for (let remaining = 3; remaining > 1; remaining -= 1) {
    const leader = await displayedLeaderId();
    const victim = (await displayedNodeIds()).find((id) => id !== leader) ?? "";
    await clickNodeMenuItem(victim, "More actions", "Remove from the cluster");
    await nodeButton(victim).waitFor({ state: "detached" });
  }
  await clickNodeMenuItem(await displayedLeaderId(), "More actions");
  const item = page.getByRole("menuitem", { name: "Remove from the cluster" });
  await expect.poll(() => item.getAttribute("aria-disabled")).toBe("true");
  expect(await item.getAttribute("aria-description")).toBe("no other node votes");
  await page.keyboard.press("Escape");
});
