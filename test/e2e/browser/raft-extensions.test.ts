/**
 * Tests how the web UI shows Raft's features beyond Figure 2 of the paper. The tests in
 * ../processes cover the same features on real nodes.
 */
import { expect, test } from "vitest";
import {
  clickNodeMenuItem,
  clientResult,
  displayedLeaderId,
  nodeButton,
  page,
  showAllEvents,
  useSimulatedPage,
} from "./live-page.ts";

useSimulatedPage(3);

const click = (name: string) => page.getByRole("button", { name, exact: true }).click();
const othersThan = (id: string) => ["1", "2", "3"].filter((other) => other !== id);

async function restart(id: string): Promise<void> {
  await clickNodeMenuItem(id, "Restart");
  await nodeButton(id, "follower, term \\d+, running").waitFor();
}

test("stopping the leader transfers leadership, and the web UI reports a graceful shutdown", async () => {
  const leaderId = await displayedLeaderId();
  await clickNodeMenuItem(leaderId, "More actions", "Stop");
  await showAllEvents(page);
  await page.getByText("shut down cleanly").first().waitFor();
  expect(await displayedLeaderId()).not.toBe(leaderId);
  await restart(leaderId);
});

test("an exactly-once write is retried across a leader crash and applied only once", async () => {
  const leaderId = await displayedLeaderId();
  // The options appear with the first request.
  await click("Get");
  await page.getByText("Options", { exact: true }).click();
  await page.getByLabel("Retry").selectOption("exactly once");
  await click("Put");
  await expect.poll(() => clientResult().innerText()).toMatch(/session \d+, took [\d.]+ m?s/);
  await clientResult()
    .getByTitle(/^revision 2, /)
    .waitFor();
  // The leader crashes after it has appended the write, and before it can respond.
  await click("Freeze");
  await click("Put");
  await expect.poll(() => clientResult().innerText()).toMatch(/Waiting/);
  await clickNodeMenuItem(leaderId, "Crash");
  await click("Unfreeze");
  await expect.poll(() => clientResult().innerText()).toMatch(/session \d+, sent \d+ times/);
  await clientResult()
    .getByTitle(/^revision 3, /)
    .waitFor();
  await restart(leaderId);
});

test("the node menu demotes a voter through joint consensus, whose majorities the web UI names", async () => {
  const [demotedId = ""] = othersThan(await displayedLeaderId());
  const voters = othersThan(demotedId).join(", ");
  const headline = () => page.locator(".sentence").innerText();
  await clickNodeMenuItem(demotedId, "Inspect");
  await page.getByText("Details", { exact: true }).click();
  await page.getByLabel("Speed").selectOption("0.02");
  await clickNodeMenuItem(demotedId, "More actions", "Demote to learner");
  await expect
    .poll(headline)
    .toContain(`Joint consensus: a majority of 1, 2, 3 and one of ${voters}.`);
  await page.getByText(`${voters}, jointly with 1, 2, 3`).first().waitFor();
  await page.getByLabel("Speed").selectOption("1");
  await nodeButton(demotedId, "learner, term \\d+, running").waitFor();
  await expect.poll(headline).not.toContain("Joint");
  await clickNodeMenuItem(demotedId, "More actions", "Promote to voter");
  await nodeButton(demotedId, "follower, term \\d+, running").waitFor();
  await expect
    .poll(() => page.locator(".facts .wide").innerText())
    .toBe("configuration voters 1, 2, 3");
});
