/**
 * Tests how the web UI shows Raft's features beyond Figure 2 of the paper. The tests in
 * ../processes cover the same features on real nodes.
 */
import { expect, test } from "vitest";
import {
  button,
  clickNodeMenuItem,
  clientResult,
  displayedLeaderId,
  nodeButton,
  page,
  resultWith,
  showAllEvents,
} from "./current-page.ts";
import { frozenUrl, useSimulatedPage } from "./simulated-page.ts";
import { advanceUntil, unfreezeAtLowestSpeed } from "./simulation-clock.ts";

const open = useSimulatedPage();

const othersThan = (id: string) => ["1", "2", "3"].filter((other) => other !== id);
const advanceToRole = (id: string, role: string) =>
  advanceUntil(nodeButton(id, `${role}, term \\d+, running`));

test("an exactly-once write is applied once across a leader's crash, and the next leader stops gracefully", async () => {
  await open(frozenUrl(3));
  const crashedId = await displayedLeaderId();
  await page.getByText("Options", { exact: true }).click();
  await page.getByLabel("Retry").selectOption("exactly once");
  await button("Put").click();
  await advanceUntil(resultWith(/session \d+, took [\d.]+ m?s/));
  await clientResult()
    .getByTitle(/^revision 2, /)
    .waitFor();
  // The leader crashes after it has appended the write, and before it can respond.
  await button("Put").click();
  await resultWith("Waiting").waitFor();
  await clickNodeMenuItem(crashedId, "Crash");
  await advanceUntil(resultWith(/session \d+, sent \d+ times/), { stepMs: 1000 });
  await clientResult()
    .getByTitle(/^revision 3, /)
    .waitFor();
  await clickNodeMenuItem(crashedId, "Restart");
  await advanceToRole(crashedId, "follower");

  const stoppedId = await displayedLeaderId();
  await showAllEvents(page);
  await clickNodeMenuItem(stoppedId, "More actions", "Stop");
  await advanceUntil(page.getByText("shut down cleanly"));
  expect(await displayedLeaderId()).not.toBe(stoppedId);
  await clickNodeMenuItem(stoppedId, "Restart");
  await advanceToRole(stoppedId, "follower");
});

test("the node menu demotes a voter through joint consensus, whose majorities the web UI names", async () => {
  await open(frozenUrl(3));
  await unfreezeAtLowestSpeed(page);
  const [demotedId = ""] = othersThan(await displayedLeaderId());
  const voters = othersThan(demotedId).join(", ");
  const headline = () => page.locator(".sentence").innerText();
  await clickNodeMenuItem(demotedId, "Inspect");
  await page.getByText("Details", { exact: true }).click();
  await clickNodeMenuItem(demotedId, "More actions", "Demote to learner");
  await advanceUntil(page.getByText(`${voters}, jointly with 1, 2, 3`), { stepMs: 15 });
  expect(await headline()).toContain(
    `Joint consensus: a majority of 1, 2, 3 and one of ${voters}.`,
  );
  await advanceToRole(demotedId, "learner");
  expect(await headline()).not.toContain("Joint");
  await clickNodeMenuItem(demotedId, "More actions", "Promote to voter");
  await advanceToRole(demotedId, "follower");
  await expect
    .poll(() => page.locator(".facts .wide").innerText())
    .toBe("configuration voters 1, 2, 3");
});
