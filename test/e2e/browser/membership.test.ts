/**
 * Tests adding and removing nodes in the web UI. processes/membership.test.ts covers membership
 * changes of real processes, with concurrent writes.
 */
import { expect, test } from "vitest";
import {
  button,
  clickNodeMenuItem,
  clientForm,
  displayedLeaderId,
  nodeButton,
  page,
  resultWith,
} from "./current-page.ts";
import { frozenUrl, useSimulatedPage } from "./simulated-page.ts";
import { advanceUntil, unfreezeAtLowestSpeed } from "./simulation-clock.ts";

const open = useSimulatedPage();

async function displayedNodeIds(): Promise<string[]> {
  const labels = await page
    .getByRole("button", { name: /^Node / })
    .evaluateAll((buttons) => buttons.map((button) => button.getAttribute("aria-label") ?? ""));
  return labels.map((label) => /\d+/.exec(label)?.[0] ?? "").toSorted();
}

async function displayedFollowerId(): Promise<string> {
  const leaderId = await displayedLeaderId();
  return (await displayedNodeIds()).find((id) => id !== leaderId)!;
}

async function remove(id: string, item = "Remove from the cluster"): Promise<void> {
  await clickNodeMenuItem(id, "More actions", item);
  await advanceUntil(nodeButton(id), { state: "detached" });
}

const advanceToFollower = (id: string) =>
  advanceUntil(nodeButton(id, "follower, term \\d+, running"));

test("a one-node cluster grows to four nodes, loses its leader, replaces a wiped node, and shrinks to its last voter", async () => {
  await open(frozenUrl(1));
  await unfreezeAtLowestSpeed(page);
  for (const id of ["2", "3", "4"]) {
    await button("Add node").click();
    await advanceToFollower(id);
  }
  expect(await displayedNodeIds()).toEqual(["1", "2", "3", "4"]);

  await clientForm().getByLabel("Endpoint").selectOption("1");
  expect(await displayedLeaderId()).toBe("1");
  await remove("1");
  await advanceUntil(nodeButton("\\d", "leader"));
  expect(await displayedNodeIds()).toEqual(["2", "3", "4"]);
  await page.getByRole("listitem").getByText("Node 1 was removed").waitFor();
  // The endpoint was the removed node, and has returned to any node.
  await button("Put").click();
  await advanceUntil(resultWith(/^✓ Committed/));

  const wipedId = await displayedFollowerId();
  await remove(wipedId, "Wipe its disk");
  await advanceToFollower("5");
  expect(await displayedNodeIds()).toEqual(["2", "3", "4", "5"].filter((id) => id !== wipedId));

  await remove(await displayedFollowerId());
  await remove(await displayedFollowerId());
  await clickNodeMenuItem(await displayedLeaderId(), "More actions");
  const item = page.getByRole("menuitem", { name: "Remove from the cluster" });
  await expect.poll(() => item.getAttribute("aria-disabled")).toBe("true");
  expect(await item.getAttribute("aria-description")).toBe("no other node votes");
});

test("a double click on Add node adds one node, and a notice says what the change waits for", async () => {
  await open(frozenUrl(5));
  await unfreezeAtLowestSpeed(page);
  await button("Partition").click();
  await button("Add node").dblclick();
  const notice = page.getByText(
    "The request to add a node must wait for a leader that reaches a majority.",
  );
  await notice.waitFor();
  await advanceUntil(nodeButton("\\d", "leader, term 2"), { stepMs: 50 });
  expect(await notice.count()).toBe(0);
  await advanceToFollower("6");
  await advanceUntil(page.getByText(/^The requests? to add/), { state: "detached" });
});
