/** Tests the panels that show followers, programs and settings, on real processes. */
import { readFile } from "node:fs/promises";
import { lock } from "@raftarium/client";
import { connectNodes } from "@raftarium/client/connect";
import { bytesOf } from "@raftarium/kv";
import { expect, onTestFinished, test } from "vitest";
import { findAxeViolations, findAxeViolationsInThemes } from "./accessibility.ts";
import { button, clickNodeMenuItem, clientForm, page, showAllEvents } from "./current-page.ts";
import { playground, useLivePage } from "./live-page.ts";

const visit = useLivePage(["--nodes", "3", "--speed", "0.5"]);

test("the followers table shows replicate for a healthy follower and probe for a crashed one", async () => {
  await visit();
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
  await visit();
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
  // A long pid moves to the title.
  expect(lockRows.join("; ")).toMatch(
    /^Lock db(, held by pid \d+)?; orders has the lock; billing waits$/,
  );
  if (first.outcome === "ok") await first.value.release();
  await page.getByText("orders released the lock db: billing holds it now").waitFor();
  const held = await second;
  if (held.outcome === "ok") await held.value.release();
  await expect.poll(rows).not.toContainEqual(expect.stringContaining("Lock db"));
});

test("the 'Connect your program' panel has the nodes' addresses, and Start over says to restart a connected program", async () => {
  await visit();
  const opener = button("Connect your program");
  await opener.click();
  const panel = page.getByRole("region", { name: "Connect your program" });
  const addresses = (await playground.nodes()).map(({ address }) => address);
  await panel.getByText(`ETCDCTL_ENDPOINTS=${addresses.join(",")}`).waitFor();
  await page.keyboard.press("Tab");
  for (let step = 0; step < 6; step += 1) await page.keyboard.press("ArrowRight");
  await panel.getByText(`{${addresses.map((address) => `"${address}"`).join(", ")}}`).waitFor();
  await panel.getByRole("button", { name: "Now crash the leader here" }).waitFor();
  expect(await findAxeViolationsInThemes(page)).toEqual([]);
  await panel.getByRole("button", { name: "close" }).click();
  expect(await page.evaluate("document.activeElement.textContent")).toBe("Connect your program");

  const { client, close } = connectNodes([(await playground.leader()).address]);
  onTestFinished(close);
  await client.range({ key: new Uint8Array(1), serializable: true });
  const question = async (): Promise<string> => {
    let text = "";
    page.once("dialog", (dialog) => {
      text = dialog.message();
      void dialog.dismiss();
    });
    await button("More").click();
    await page.getByRole("menuitem", { name: "Start over" }).click();
    return text;
  };
  await expect
    .poll(question)
    .toMatch(new RegExp(`restart them afterward: [^,]+ \\(pid ${process.pid}\\)\\. `));
});

test("one panel sets network, disk, timing and load options, Heal all resets them, and the actions can be saved", async () => {
  await visit();
  await button("Freeze").click();
  await page.getByRole("region", { name: "Pending events" }).waitFor();
  await Promise.all([page.waitForResponse(/PlaygroundService\/Step$/), button("Step").click()]);
  await button("Unfreeze").click();
  const key = clientForm().getByLabel("Key", { exact: true });
  await key.fill("kept");

  await button("Faults and settings").click();
  await page.getByLabel("Loss").selectOption("0.05");
  await page.getByText("All links: 5 % lost").waitFor();
  await page.getByLabel("Disk of node 1").selectOption("+20 ms");
  await page.getByLabel("Election timeout").selectOption("100 ms");
  await page.getByText("A follower campaigns after 100 to 400 ms").waitFor();
  await page.getByLabel("Writes").selectOption("10 a second");
  await page.getByText(/Reached: [1-9]\d* a second/).waitFor();
  expect(await findAxeViolations(page)).toEqual([]);
  await button("Heal all").click();
  await page.getByText("A follower campaigns after 300 to 600 ms").waitFor();
  expect(await page.getByLabel("Loss").inputValue()).toBe("0");
  expect(await page.getByLabel("Disk of node 1").inputValue()).toBe("0");
  await page.getByText("All links: ").waitFor({ state: "detached" });

  const saving = page.waitForEvent("download");
  await button("save to a file").click();
  const list = JSON.parse(await readFile(await (await saving).path(), "utf8")) as {
    readonly actions: readonly { readonly action: { readonly kind: string } }[];
  };
  const kinds = list.actions.map(({ action }) => action.kind);
  expect(kinds.slice(0, 5)).toEqual(["step", "links", "disk", "timing", "load"]);
  await button(/^Faults and settings/).click();
  expect(await key.inputValue(), "the client form's input").toBe("kept");
  // The election timeout of 100 ms may have ended the term.
  await playground.electLeader();
});
