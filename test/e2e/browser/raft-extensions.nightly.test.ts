/** Tests Raft features beyond Figure 2 of the paper through the web UI, on a real cluster. */
import { lock } from "@raftarium/client";
import { connectNodes } from "@raftarium/client/connect";
import { bytesOf } from "@raftarium/kv";
import { expect, onTestFinished, test } from "vitest";
import { join } from "node:path";
import type { Locator } from "playwright-core";
import { startChildProcess } from "../processes/spawn.ts";
import {
  clickNodeMenuItem,
  nodeButton,
  page,
  playground,
  clientResult,
  showAllEvents,
  useLivePage,
} from "./live-page.ts";

const CLI_PATH = join(import.meta.dirname, "../../../apps/cli/src/main.ts");

useLivePage(["--nodes", "3", "--speed", "1"]);

const statusLine = (): Locator => page.locator(".sentence");

/** Runs the raft-client command against the nodes' client ports. */
async function runCli(...args: string[]) {
  const endpoints = (await playground.nodes()).map(({ address }) => address).join(",");
  const cli = startChildProcess(process.execPath, [CLI_PATH, "--endpoints", endpoints, ...args]);
  cli.child.stdin?.end();
  return { exitCode: await cli.ended, output: cli.output() };
}

test("stopping the leader transfers leadership, and the web UI reports a graceful shutdown", async () => {
  const leader = await playground.leader();
  await clickNodeMenuItem(leader.id, "More actions", "Stop");
  const next = await playground.successor();
  await showAllEvents(page);
  await page.getByText("shut down cleanly").first().waitFor();
  await nodeButton(next.id, "leader").waitFor();
  await clickNodeMenuItem(leader.id, "Restart");
  await nodeButton(leader.id, "follower, term \\d+, running").waitFor();
});

test("an exactly-once write is retried across a leader crash and applied only once", async () => {
  const leader = await playground.leader();
  // The options appear with the first request.
  await page.getByRole("button", { name: "Get", exact: true }).click();
  await page.getByText("Options", { exact: true }).click();
  await page.getByLabel("Retry").selectOption("exactly once");
  await page.getByLabel("Key", { exact: true }).fill("once");
  await page.getByRole("button", { name: "Put", exact: true }).click();
  await expect.poll(() => clientResult().innerText()).toMatch(/session \d+, took [\d.]+ m?s/);
  await clientResult()
    .getByTitle(/^revision \d+, /)
    .waitFor();
  // Make the write's first attempt fail: pause the followers, then crash the leader before resuming
  // them.
  const others = (await playground.nodes()).filter(({ id }) => id !== leader.id);
  for (const { id } of others) await playground.call("PauseNode", { nodeId: id });
  await page.getByRole("button", { name: "Put", exact: true }).click();
  await expect.poll(() => clientResult().innerText()).toMatch(/Waiting/);
  await playground.call("CrashNode", { nodeId: leader.id });
  for (const { id } of others) await playground.call("ResumeNode", { nodeId: id });
  await playground.electLeader();
  await expect.poll(() => clientResult().innerText()).toMatch(/session \d+, sent \d+ times/);
  await playground.call("RestartNode", { nodeId: leader.id });
  await playground.leader();
  const { output } = await runCli("--output", "json", "get", "once");
  expect(JSON.parse(output)).toMatchObject({ kvs: [{ value: "pear", version: 2 }] });
});

test("the followers table shows replicate for a healthy follower and probe for a crashed one", async () => {
  const leader = await playground.leader();
  await clickNodeMenuItem(leader.id, "Inspect");
  // The "Details" section stays open for the following tests.
  await page.getByText("Details", { exact: true }).click();
  const followers = page.getByRole("table", { name: "Followers" });
  const states = () => followers.locator("tbody td:last-child").allInnerTexts();
  await expect.poll(states).toEqual(["replicate", "replicate"]);
  const crashedId = (await playground.nodes()).find(({ id }) => id !== leader.id)?.id ?? "";
  await playground.call("CrashNode", { nodeId: crashedId });
  await expect.poll(states).toContain("probe");
  await playground.call("RestartNode", { nodeId: crashedId });
  await expect.poll(states).toEqual(["replicate", "replicate"]);
});

test("the web UI names both majorities during joint consensus", async () => {
  await playground.call("SetSpeed", { speed: 0.02 });
  // Add a voter at an address where no node listens. The other three of the four voters are still a
  // majority.
  const added = runCli("--timeout", "60s", "member", "add", "127.0.0.1:1");
  await expect
    .poll(() => statusLine().innerText())
    .toMatch(/Joint consensus: a majority of 1, 2, 3 and one of 1, 2, 3, 4\./);
  await page.getByText("1, 2, 3, 4, jointly with 1, 2, 3").first().waitFor();
  expect(await added).toMatchObject({ exitCode: 0 });
  await playground.call("SetSpeed", { speed: 1 });
  await expect.poll(() => statusLine().innerText()).not.toContain("Joint");
  const members = page.locator(".facts .wide");
  await expect.poll(() => members.innerText()).toBe("configuration voters 1, 2, 3, 4");
  expect(await runCli("member", "remove", "4")).toMatchObject({ exitCode: 0 });
  await expect.poll(() => members.innerText()).toBe("configuration voters 1, 2, 3");
});

test("the web UI shows a lock's holder and waiter, and reports the handover on release", async () => {
  const addresses = (await playground.nodes()).map(({ address }) => address);
  const rows = () => page.locator(".client-title, .client-name").allTextContents();
  const acquireLock = (program: string) => {
    const { client: lockClient, close } = connectNodes(addresses, { program, timeoutMs: 60_000 });
    onTestFinished(close);
    return lock(lockClient, bytesOf("db"), { ttlSeconds: 20 });
  };
  const first = await acquireLock("orders");
  await expect.poll(rows).toContain("orders has the lock");
  const second = acquireLock("billing");
  await expect.poll(rows).toContain("billing waits");
  const lockRows = (await rows()).slice(1, 4);
  expect(lockRows).toEqual(["Lock db", "orders has the lock", "billing waits"]);
  if (first.outcome === "ok") await first.value.release();
  await page.getByText("orders released the lock db: billing holds it now").waitFor();
  const held = await second;
  if (held.outcome === "ok") await held.value.release();
  await expect.poll(rows).not.toContain("Lock db");
});

test("the node menu demotes a voter through joint consensus and promotes it again", async () => {
  const leader = await playground.leader();
  const other = (await playground.nodes()).find(({ id }) => id !== leader.id)?.id ?? "";
  await playground.call("SetSpeed", { speed: 0.02 });
  await clickNodeMenuItem(other, "More actions", "Demote to learner");
  await expect
    .poll(() => statusLine().innerText())
    .toMatch(/Joint consensus: a majority of 1, 2, 3 and one of \d, \d\./);
  await playground.call("SetSpeed", { speed: 1 });
  await nodeButton(other, "learner, term \\d+, running").waitFor();
  await clickNodeMenuItem(other, "More actions", "Promote to voter");
  await nodeButton(other, "follower, term \\d+, running").waitFor();
  await expect
    .poll(() => page.locator(".facts .wide").innerText())
    .toBe("configuration voters 1, 2, 3");
});
