/** Tests the web UI with a program that takes a lease, on a playground at its default speed. */
import { expect, onTestFinished, test } from "vitest";
import { connectNodes } from "../../../apps/raftarium/libraries/client.ts";
import {
  displayedLeaderId,
  clientForm,
  nodeButton,
  page,
  playground,
  useLivePage,
} from "./live-page.ts";
import { findAxeViolationsInThemes } from "./accessibility.ts";
import { startPlayground } from "../processes/playground.ts";

useLivePage(["--nodes", "3"]);

const button = (name: string) => page.getByRole("button", { name, exact: true });
const speed = () => page.getByRole("combobox", { name: "Speed" });

test("a lease granted through a follower is observed with its id and switches the playground to real time, which Undo reverts", async () => {
  const leaderId = await displayedLeaderId();
  await expect.poll(() => speed().inputValue()).toBe("0.05");
  const follower = (await playground.nodes()).find(({ id }) => id !== leaderId)!;
  const request = { method: "POST", body: JSON.stringify({ TTL: 600 }) };
  const response = await fetch(`http://${follower.address}/v3/lease/grant`, request);
  const granted = (await response.json()) as { readonly ID: string };
  await expect
    .poll(async () => [...(await playground.view()).requests.values()].at(-1)?.intent?.leaseId)
    .toBe(BigInt(granted.ID).toString(16));

  await page.getByText("to real time, because a program took a lease").waitFor();
  expect(await speed().inputValue()).toBe("1");
  await button("Undo").click();
  await expect.poll(() => speed().inputValue()).toBe("0.05");
  await button("Undo").waitFor({ state: "detached" });
});

test("a put that its program gives up on in slow motion has a duration, and brings an offer of real time", async () => {
  // At this speed, the put takes at least three seconds.
  await speed().selectOption("0.01");
  await expect.poll(async () => (await playground.view()).speed).toBe(0.01);
  const { address } = await playground.leader();
  const deadline = new AbortController();
  const request = {
    method: "POST",
    body: '{"key":"YQ==","value":"Yg=="}',
    signal: deadline.signal,
  };
  const response = fetch(`http://${address}/v3/kv/put`, request);
  await expect
    .poll(async () => [...(await playground.view()).requests.values()].at(-1)?.description)
    .toBe("a=b");
  deadline.abort();
  await expect(response).rejects.toThrow("aborted");
  await page.getByText("timed out, because the cluster runs in slow motion (0.01×)").waitFor();
  await page
    .getByRole("listitem")
    .filter({ hasText: /a = b.*took .* at 0\.01×\)/ })
    .waitFor();
  await button("Switch to real time").click();
  await expect.poll(() => speed().inputValue()).toBe("1");
  await button("Switch to real time").waitFor({ state: "detached" });
});

test("the walkthrough of a real failover shows the victory, and Heal all restarts the crashed node", async () => {
  await speed().selectOption("0.5");
  const leaderId = await displayedLeaderId();
  await playground.call("CrashNode", { nodeId: leaderId });
  await playground.electLeader([leaderId]);
  const election = page.getByRole("listitem").filter({ hasText: "won term 2" });
  await election.getByRole("button", { name: "Replay" }).click();
  await page.getByRole("button", { name: /wins the election for term 2/ }).click();
  await page.getByRole("cell", { name: /a majority/ }).waitFor();
  await button("Back to live").click();
  await nodeButton(leaderId, "crashed").waitFor();
  await button("Heal all").click();
  await nodeButton(leaderId, "running").waitFor();
});

test("the client form keeps its input while the faults panel is open", async () => {
  const key = clientForm().getByLabel("Key", { exact: true });
  await key.fill("kept");
  const faults = page.getByRole("button", { name: /^Faults and settings/ });
  await faults.click();
  await page.getByLabel("Loss").waitFor();
  await faults.click();
  expect(await key.inputValue()).toBe("kept");
});

test("the 'Connect your program' panel uses the nodes' addresses in its endpoints and sample code", async () => {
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
});

test("the confirmation of Start over names a connected program, and says to restart it", async () => {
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

test("opening 'Connect your program' ends slow motion only once a program connects", async () => {
  // The fixture that elects the shared playground's leader counts as a program.
  const fresh = await startPlayground(["--nodes", "1"]);
  onTestFinished(async () => {
    await page.goto("about:blank");
    await fresh.close();
  });
  await page.goto(fresh.url);
  await button("Connect your program").click();
  await page
    .getByRole("region", { name: "Connect your program" })
    .getByRole("button", { name: "close" })
    .click();
  await button("Put").click();
  await page.locator(".node .outcome", { hasText: "committed" }).waitFor();
  expect(await fresh.view()).toMatchObject({ speed: 0.05, extraDelayMs: 20 });
  const { address } = await fresh.leader();
  await fetch(`http://${address}/v3/kv/range`, { method: "POST", body: '{"key":"YQ=="}' });
  await page.getByText("to real time, because slow motion makes programs time out").waitFor();
});
