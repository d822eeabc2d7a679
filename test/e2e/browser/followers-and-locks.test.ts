/** Tests how the web UI shows a broken peer connection and programs' locks, on real processes. */
import { lock } from "@raftarium/client";
import { connectNodes } from "@raftarium/client/connect";
import { bytesOf } from "@raftarium/kv";
import { expect, onTestFinished, test } from "vitest";
import { clickNodeMenuItem, page, playground, showAllEvents, useLivePage } from "./live-page.ts";

useLivePage(["--nodes", "3", "--speed", "1"]);

test("the followers table shows replicate for a healthy follower and probe for a crashed one", async () => {
  const leader = await playground.leader();
  await clickNodeMenuItem(leader.id, "Inspect");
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

test("the web UI shows a lock's holder and waiter, and reports the handover on release", async () => {
  await showAllEvents(page);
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
