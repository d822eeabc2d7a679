/** Tests single-stepping and frozen time in the web UI on real processes. */
import { isDeepStrictEqual } from "node:util";
import { pendingEventsOf } from "@raftarium/observer";
import { formatPendingEvent } from "@raftarium/narration";
import type { Locator, Route } from "playwright-core";
import { expect, test } from "vitest";
import { eventually } from "../processes/spawn.ts";
import { findAxeViolations } from "./accessibility.ts";
import { clientResult, nodeButton, page } from "./current-page.ts";
import { playground, useLivePage } from "./live-page.ts";
import { DEFAULT_TIMING } from "@raftarium/faults";

/** The step limit. An election takes about ten steps. */
const STEPS_MAX = 50;

const visit = useLivePage(["--nodes", "3", "--speed", "0.5"]);

const button = (name: string | RegExp): Locator => page.getByRole("button", { name });
const pendingPanel = (): Locator => page.getByRole("region", { name: "Pending events" });

/**
 * Waits until the web UI's list of pending events matches the playground's, and returns it with the
 * earliest event first.
 */
async function pendingEvents(): Promise<readonly string[]> {
  return await eventually("the web UI to show the pending events", async () => {
    const waiting = pendingEventsOf(await playground.view()).map(formatPendingEvent);
    const shown = await pendingPanel().locator("li > button").allInnerTexts();
    return isDeepStrictEqual(shown, waiting) ? shown : undefined;
  });
}

/**
 * Presses N to step until the next pending event matches `text`, and returns that event's
 * description.
 */
async function stepUpTo(text: RegExp): Promise<string> {
  for (let steps = 0; steps < STEPS_MAX; steps += 1) {
    const [first = ""] = await pendingEvents();
    if (text.test(first)) return first;
    // Wait for the response to the Step RPC, because the list of pending events changes several
    // times during a step.
    const stepResponse = page.waitForResponse(/PlaygroundService\/Step$/);
    await page.keyboard.press("n");
    await (await stepResponse).finished();
  }
  throw new Error(`expected ${text} within ${STEPS_MAX} steps`);
}

/** Clicks the action `choice` on the pending event whose description is `line`. */
async function actOnPendingEvent(line: string, choice: string): Promise<void> {
  await pendingPanel().getByRole("button", { name: line }).click();
  const choices = pendingPanel().getByRole("group", { name: line, exact: true });
  await choices.getByRole("button", { name: choice, exact: true }).click();
}

test("dropping the winning vote of an election lets another node lead, and 'What if' copies that moment", async () => {
  await visit();
  const oldLeader = await playground.leader();
  await button("Freeze").click();
  await pendingPanel().waitFor();
  await playground.call("CrashNode", { nodeId: oldLeader.id });
  await nodeButton(oldLeader.id, "crashed").waitFor();

  const vote = await stepUpTo(/^RequestVote reply \d → \d \(granted\)$/);
  const [voter = "", candidate = ""] = vote.match(/\d/g) ?? [];
  expect(await findAxeViolations(page)).toEqual([]);
  await actOnPendingEvent(vote, "drop");
  await pendingPanel().getByText(vote).waitFor({ state: "detached" });
  await button(new RegExp(`^Node ${candidate}, candidate`)).waitFor();

  // If both nodes campaigned, a vote rejection may still be in flight. Let it arrive first, or it
  // would count against the next election attempt.
  await stepUpTo(/^Node \d's election timeout$/);
  await actOnPendingEvent(`Node ${voter}'s election timeout`, "now");
  // Once the voter has started to campaign, the remaining events can run in their scheduled order.
  await pendingPanel().getByText(`PreVote ${voter} → ${candidate}`).waitFor();
  await page.getByLabel("Run until").selectOption("leader");
  await nodeButton(voter, "leader, .*running").waitFor();
  // Time is frozen, so the other node does not know the new leader yet.
  await playground.successor([candidate]);

  // "What if" continues in a simulated copy of the cluster, and leaves the real nodes unchanged.
  const leaderButton = button(/^Node \d, leader, .*running/);
  const leader = (await leaderButton.getAttribute("aria-label")) ?? "";
  const before = await playground.nodes();
  // Delay the CopyCluster request, to verify that actions taken while it is pending do not reach
  // the real nodes.
  const held: Route[] = [];
  await page.route(/CopyCluster$/, (route) => void held.push(route), { times: 1 });
  await page.locator(".log-row .cell").first().click();
  await button("What if…").click();
  await button("Crash the leader").click({ force: true });
  await page.getByText("The cluster is being copied").first().waitFor();
  await page.route(/simulation-worker/, (route) => void held.push(route), { times: 1 });
  await (await eventually("the CopyCluster request", () => held[0])).continue();
  await page.getByText(/^Simulated from your cluster at \d\d:\d\d:\d\d$/).waitFor();
  // The real cluster must not pass for the copy while the simulator loads.
  expect(await leaderButton.count()).toBe(0);
  await (await eventually("the simulator's request", () => held[1])).continue();
  await button(leader).waitFor();
  expect(await page.locator(".log-area").textContent()).not.toContain(
    "This part of the page failed",
  );
  await button(leader).click();
  await page.getByRole("menuitem", { name: "Crash" }).click();
  await button(new RegExp(`^${leader.slice(0, 6)}, .*crashed`)).waitFor();
  expect(await findAxeViolations(page)).toEqual([]);
  expect(await playground.nodes()).toEqual(before);
  await button("Back to the real cluster").click();
  await button(leader).waitFor();
  await page.getByText("Real processes").waitFor();
});

test("a freeze that outlasts the election timeout deposes no leader, and a put commits after it", async () => {
  await visit();
  await button("Freeze").click();
  await page.getByLabel("Run until").waitFor();
  const leader = await button(/^Node \d, leader, .*running/).getAttribute("aria-label");
  await page.getByLabel("Value", { exact: true }).fill("frozen");
  await button("Put").click();
  // Shorten the election timeout while time is frozen, because the test must outlast it.
  await playground.call("SetTiming", { timing: DEFAULT_TIMING });
  const frozenMs = performance.now();
  // Stay frozen for twice the longest election timeout.
  await expect.poll(() => performance.now() - frozenMs).toBeGreaterThan(2400);
  await playground.call("SetTiming");
  await button("Unfreeze").click();
  await clientResult().getByText("took").waitFor();
  await clientResult()
    .getByTitle(/^revision \d+, /)
    .waitFor();
  expect(await button(leader ?? "").count()).toBe(1);
});
