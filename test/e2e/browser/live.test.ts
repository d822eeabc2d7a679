/**
 * Tests the web UI on a real five-process cluster, started as the README describes, with faults
 * injected from the browser.
 */
import { expect, test } from "vitest";
import { findAxeViolationsInThemes } from "./accessibility.ts";
import {
  clickNodeMenuItem,
  clientForm,
  clientResult,
  displayedLeaderId,
  nodeButton,
  page,
} from "./current-page.ts";
import { playground, useLivePage } from "./live-page.ts";
import type { NodeStatus } from "../processes/playground.ts";
import { ACTION_TIMEOUT_MS } from "./recorded-page.ts";

// The web UI's requests time out in cluster time, so slow motion gives a busy host longer.
const visit = useLivePage(["--speed", "0.2"], { width: 1280, height: 720 });

/** Sends one request, and returns the displayed result. */
async function send(button: "Put" | "Get", title: string): Promise<string> {
  await clientForm().getByRole("button", { name: button }).click();
  await clientResult().getByText(title).waitFor();
  await clientResult().getByText("took").waitFor();
  return (await clientResult().textContent()) ?? "";
}

async function put(key: string, value: string): Promise<void> {
  await clientForm().getByLabel("Key", { exact: true }).fill(key);
  await clientForm().getByLabel("Value", { exact: true }).fill(value);
  expect(await send("Put", `Committed ${key} = ${value}`)).toMatch(/took \d/);
  await clientResult()
    .getByTitle(/^revision \d+, /)
    .waitFor();
}

async function get(key: string): Promise<string> {
  await clientForm().getByLabel("Key", { exact: true }).fill(key);
  return send("Get", `Read ${key}`);
}

/** Elects another leader than `oldId`, and waits until the web UI shows it. */
async function replaceLeader(oldId: string): Promise<NodeStatus> {
  const leader = await playground.electLeader([oldId]);
  await nodeButton(leader.id, "leader, .*running").waitFor();
  return leader;
}

test("five nodes are accessible, a write survives a crash of the leader that accepted it, and the failover can be replayed", async () => {
  await visit();
  const first = await displayedLeaderId();
  expect(await page.getByRole("button", { name: /^Node / }).count()).toBe(5);
  expect(await findAxeViolationsInThemes(page)).toEqual([]);
  await put("fruit", "apple");
  await put("fruit", "pear");
  await clickNodeMenuItem(first, "Crash");
  await nodeButton(first, "crashed").waitFor();
  await clickNodeMenuItem(first, "Inspect");
  await page.getByText(/killed \d+ s ago, signal 9/).waitFor();
  const { term } = await replaceLeader(first);
  expect(await get("fruit")).toContain("pear");
  const crashed = (await playground.nodes()).find((node) => node.id === first);
  expect(crashed?.health).toBe("HEALTH_CRASHED");

  // A refusal to act in the past ends with the return to the present.
  expect(await page.getByTitle("Show this moment").count()).toBe(0);
  const read = page.getByRole("region", { name: "What happened" }).getByRole("listitem").first();
  await read.getByRole("button", { name: "Details" }).press("Enter");
  await read.getByTitle("Show this moment").click();
  await clientForm().getByLabel("Value", { exact: true }).press("Enter");
  await clientResult().getByText("This is the past").waitFor();
  expect(await clientForm().locator("[aria-invalid=true]").count()).toBe(0);
  await page.getByRole("button", { name: "Back to live" }).click();
  await expect.poll(() => clientResult().textContent()).toMatch(/^✓ Read fruit = pear/);

  const election = page.getByRole("listitem").filter({ hasText: `won term ${term}` });
  await election.getByRole("button", { name: "Replay" }).click();
  await page.getByRole("button", { name: `wins the election for term ${term}` }).click();
  await page.getByRole("cell", { name: /a majority/ }).waitFor();
  await page.getByRole("button", { name: "Back to live" }).click();
  await nodeButton(first, "crashed").waitFor();

  await page.getByRole("button", { name: "Heal all" }).click();
  await nodeButton(first, "follower, term \\d+, running").waitFor();
  const applied = async () => (await playground.nodes()).map(({ appliedIndex }) => appliedIndex);
  await expect.poll(async () => new Set(await applied()).size).toBe(1);
});

test("an isolated leader is replaced, rejoins as a follower when the partition heals, and can be paused", async () => {
  await visit();
  const oldLeader = await displayedLeaderId();
  await clickNodeMenuItem(oldLeader, "Isolate");
  await page.locator(".wall-label", { hasText: "cut off" }).waitFor();
  const { id } = await replaceLeader(oldLeader);
  await page.getByRole("button", { name: "Heal all" }).click();
  await page.locator(".wall").first().waitFor({ state: "detached" });
  await nodeButton(oldLeader, "follower, term \\d+, running").waitFor();
  await clientForm().getByRole("combobox", { name: "Endpoint" }).selectOption(oldLeader);
  await put("fruit", "plum");
  await clientResult().getByText(`Node ${oldLeader} forwarded it to node ${id}`).waitFor();
  await clickNodeMenuItem(oldLeader, "Pause");
  await nodeButton(oldLeader, "paused").waitFor();
  await clickNodeMenuItem(oldLeader, "Resume");
  await nodeButton(oldLeader, "running").waitFor();
});

test("two nodes that campaign simultaneously after a leader crash become candidates in the same term", async () => {
  await visit();
  const oldLeader = await playground.leader();
  const others = ["1", "2", "3"].filter((id) => id !== oldLeader.id).slice(0, 2);
  for (const id of others) await nodeButton(id, "follower, .*running").waitFor();
  await playground.call("Freeze");
  await playground.call("CrashNode", { nodeId: oldLeader.id });
  await nodeButton(oldLeader.id, "crashed").waitFor();
  for (const id of others) await playground.call("Campaign", { nodeId: id });
  const term = Number(oldLeader.term) + 1;
  for (const id of others) await nodeButton(id, `candidate, term ${term},`).waitFor();
  await playground.call("Thaw");
  await playground.electLeader([oldLeader.id]);
});

test("a lesson does not delete the user's key without consent", async () => {
  await visit();
  await put("fruit", "pear");
  // Playwright dismisses a dialog that has no listener.
  await page.goto(`${playground.url}/?lesson=a-stale-read&real`);
  await page.getByText("This lesson would delete the key fruit.").waitFor();
  await page.goto(playground.url);
  expect(await get("fruit")).toContain("= pear");
});

test("Continue skips a lesson's false result, and the next step starts as its text says", async () => {
  await visit();
  // Only the user's key needs consent. The lesson's own must not make it ask when it starts again.
  page.once("dialog", (dialog) => void dialog.accept());
  await page.goto(`${playground.url}/?lesson=a-stale-read&real`);
  const lesson = page.getByRole("region", { name: "Lesson" });
  const click = (name: string) => lesson.getByRole("button", { name, exact: true }).click();
  await lesson.getByText("Let a follower fall behind").waitFor();
  await clientForm().getByLabel("Value", { exact: true }).fill("plum");
  await clientForm().getByRole("button", { name: "Put" }).click();
  await lesson.getByText("received a write before you isolated it").waitFor();
  await click("Continue");
  await lesson.getByText("Read its local copy").waitFor();
  await click("Do it for me");
  await lesson.getByText("returned pear, although plum was committed").waitFor();
  await click("Back");
  await lesson.getByText("Skipped.").waitFor();
});

test("a lesson runs to completion on real processes", async () => {
  await visit(`${playground.url}/?lesson=a-write&real`);
  const lesson = page.getByRole("region", { name: "Lesson" });
  const button = (name: string) => lesson.getByRole("button", { name, exact: true });
  const polling = { interval: 250, timeout: ACTION_TIMEOUT_MS };
  for (let isOver = false; !isOver;) {
    await expect.poll(() => lesson.innerText(), polling).toContain("Do it for me");
    await button("Do it for me").click();
    const progress = async (): Promise<string> => {
      // Two of the steps crash the leader, unfreeze time and wait for an election.
      const { frozen, nodes } = await playground.call<{ frozen?: boolean; nodes: NodeStatus[] }>(
        "GetCluster",
      );
      const hasLeader = nodes.some(
        ({ role, health }) => role === "ROLE_LEADER" && health === "HEALTH_RUNNING",
      );
      if (frozen !== true && !hasLeader) await playground.electLeader();
      return lesson.innerText();
    };
    await expect.poll(progress, polling).toContain("✓ Done");
    isOver = (await button("Next").count()) === 0;
    if (!isOver) await button("Next").click();
  }
  expect(await lesson.innerText()).toContain("To a client, no response means neither yes nor no.");
  expect(await page.getByText("Real processes").count()).toBe(1);
});
