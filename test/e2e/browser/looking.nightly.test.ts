/** Tests that looking at a frozen real cluster leaves it unchanged, under each offered fault. */
import { HOST_FAULTS, hasDelayedWrite, pendingEventsOf } from "@raftarium/observer";
import { formatPendingEvent } from "@raftarium/narration";
import { expect, onTestFinished, test } from "vitest";
import { button, clickNodeMenuItem, clientResult, page } from "./current-page.ts";
import { playground, useLivePage } from "./live-page.ts";

/** Injects a fault, given the ids of the leader and of a follower. */
type Inject = (leaderId: string, followerId: string) => Promise<unknown>;

const visit = useLivePage(["--nodes", "3", "--speed", "1"]);

const HOST_METHODS = { disk: "SetDisk", clock: "SetClock" } as const;
const LINK_FAULTS = { cut: true, delayMs: 100, jitterMs: 100, dropRate: 0.5, duplicateRate: 0.5 };

const FAULTS: readonly (readonly [string, Inject])[] = [
  ...HOST_FAULTS.flatMap(({ kind, dropdown, none }) =>
    dropdown.values.map(dropdown.decode).map((fault): [string, Inject] => [
      `the ${kind} '${dropdown.format(fault)}'`,
      (_, nodeId) => {
        onTestFinished(
          async () => void (await playground.call(HOST_METHODS[kind], { nodeId, ...none })),
        );
        return playground.call(HOST_METHODS[kind], { nodeId, ...fault });
      },
    ]),
  ),
  ...Object.entries(LINK_FAULTS).map(([field, value]): [string, Inject] => [
    `a link with ${field} ${value}`,
    (source, target) => playground.call("SetLink", { source, target, [field]: value }),
  ]),
  ["a crash", (_, nodeId) => playground.call("CrashNode", { nodeId })],
  ["a pause", (_, nodeId) => playground.call("PauseNode", { nodeId })],
];

async function readState(): Promise<object> {
  const view = await playground.view();
  return {
    nodes: view.nodes.map(({ health, role, term, lastIndex, durableIndex, commitIndex }) => [
      [health, role, term],
      [lastIndex, durableIndex, commitIndex],
    ]),
    pending: pendingEventsOf(view).map((due) => [formatPendingEvent(due), due.leftUs]),
    frozen: view.frozen,
  };
}

/** Puts a value, and steps until its entry is no longer on its way to a follower. */
async function stepIntoWrite(followerId: string): Promise<void> {
  await button("Put").click();
  await clientResult().getByText("appended it").waitFor();
  for (;;) {
    const view = await playground.view();
    const due = pendingEventsOf(view);
    const isOnItsWay = due.some(
      (each) =>
        each.kind === "message" &&
        String(each.flight.target) === followerId &&
        each.flight.message.entryCount > 0,
    );
    if (!isOnItsWay) return;
    await playground.call("Step", { action: "STEP_ACTION_NEXT" });
  }
}

test.each(FAULTS)("with %s, looking at a frozen cluster does not change it", async (_, inject) => {
  await visit();
  const { id: leaderId } = await playground.leader();
  const followerId = leaderId === "1" ? "2" : "1";
  // After the earlier tests' faults, the guide may ask for this freeze, which would then open no panel.
  await button("Hide the guide").click();
  await button("Freeze").click();
  await page.getByLabel("Run until").waitFor();
  await inject(leaderId, followerId);
  await stepIntoWrite(followerId);
  const { nodes } = await playground.view();
  const before = await readState();

  await clickNodeMenuItem(followerId, "Inspect");
  await page.getByText("Details", { exact: true }).click();
  await page.keyboard.press("Escape");
  await clientResult().getByRole("button", { name: "Replay" }).click();
  await page.getByRole("region", { name: "Walkthrough" }).waitFor();
  await button("Back to live").click();
  await page.getByRole("slider", { name: "Moment shown" }).press("Home");
  await button("Back to live").click();
  await button("Share").click();
  const download = page.waitForEvent("download");
  await page.getByRole("menuitem", { name: "Save recording" }).click();
  await download;
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await button("Share").click();
  await page.getByRole("menuitem", { name: "Copy link" }).click();
  await expect.poll(() => page.evaluate("navigator.clipboard.readText()")).toContain("?at=");
  await button("What if…").click();
  const isRefused = nodes.some(hasDelayedWrite);
  const outcome = isRefused ? "step past each write" : "Simulated from your cluster";
  await page.getByText(outcome).first().waitFor();

  expect(await readState()).toEqual(before);
});
