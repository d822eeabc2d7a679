/** Tests the web UI when programs connect to a playground that has its default speed. */
import { expect, onTestFinished, test } from "vitest";
import { button, displayedLeaderId, page } from "./current-page.ts";
import { playground, useLivePage } from "./live-page.ts";
import { startPlayground } from "../processes/playground.ts";

const visit = useLivePage(["--nodes", "3"]);

const speed = () => page.getByRole("combobox", { name: "Speed" });

// A playground switches by itself only until a user has chosen a speed.
test("a program's lease switches the playground to real time; after Undo, a put that times out brings an offer of it", async () => {
  await visit();
  const leaderId = await displayedLeaderId();
  await expect.poll(() => speed().inputValue()).toBe("0.05");
  const follower = (await playground.nodes()).find(({ id }) => id !== leaderId)!;
  const grant = { method: "POST", body: JSON.stringify({ TTL: 600 }) };
  const reply = await fetch(`http://${follower.address}/v3/lease/grant`, grant);
  const granted = (await reply.json()) as { readonly ID: string };
  await expect
    .poll(async () => [...(await playground.view()).requests.values()].at(-1)?.intent?.leaseId)
    .toBe(BigInt(granted.ID).toString(16));

  await page.getByText("to real time, because a program took a lease").waitFor();
  expect(await speed().inputValue()).toBe("1");
  await button("Undo").click();
  await expect.poll(() => speed().inputValue()).toBe("0.05");
  await button("Undo").waitFor({ state: "detached" });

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

test("opening 'Connect your program' ends slow motion only once a program connects", async () => {
  // The fixture that elects the shared playground's leader counts as a program.
  const fresh = await startPlayground(["--nodes", "1"]);
  onTestFinished(() => fresh.close());
  await visit(fresh.url);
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
