/** Tests what a link keeps of a simulation, and that each click is a request of its own. */
import type { ClusterAction } from "@raftarium/faults";
import { expect, test } from "vitest";
import { button, page, story } from "./current-page.ts";
import { frozenUrl, useSimulatedPage } from "./simulated-page.ts";
import { advanceUntil } from "./simulation-clock.ts";

const open = useSimulatedPage();

const linesWith = (hasText: string | RegExp) => story().getByRole("listitem").filter({ hasText });

const timeline = () => page.getByRole("slider", { name: "Moment shown" });

async function reopenAsRecording(): Promise<void> {
  await button("Share").click();
  const [saved, chooser] = [page.waitForEvent("download"), page.waitForEvent("filechooser")];
  await page.getByRole("menuitem", { name: /^Save recording/ }).click();
  const path = await (await saved).path();
  await button("Share").click();
  await page.getByRole("menuitem", { name: /^Open recording/ }).click();
  await (await chooser).setFiles(path);
  await button("Pause playback").click();
}

function request(operation: "put" | "get", key: string, value = ""): ClusterAction {
  const requestId = `page-${operation}-${key}`;
  const settings = { nodeId: null, serializable: false, once: false, timeoutMs: 5000 };
  return { kind: "request", request: { ...settings, requestId, operation, key, value } };
}

test("a link has what each get returned, and a repeated get is a request of its own", async () => {
  const puts = [request("put", "fruit", "pear"), request("put", "blank")];
  const gets = ["fruit", "blank", "other"].map((key) => request("get", key));
  await open(frozenUrl(3, [...puts, ...gets]));
  for (const text of ["fruit = pear", 'blank = ""', "other: no such key"])
    await linesWith(`Read ${text}`).waitFor();

  await button("Get").click();
  await button("Get").click();
  await expect.poll(() => linesWith(/Waiting.*get fruit/).count()).toBe(2);
});

test("a link that is cut off says so in the page's words, and stops loading", async () => {
  await open(frozenUrl(3));
  await page.goto(new URL("?simulate=42&actions=abcde", page.url()).href);
  await page.getByText("This link is damaged, or was cut off. Ask for it again.").first().waitFor();
  expect(await page.locator("body").innerText()).not.toMatch(/atob|loading…/);
});

test("a notice with a long file name stays inside the window", async () => {
  await open(frozenUrl(3));
  const fileChooser = page.waitForEvent("filechooser");
  await button("Share").click();
  await page.getByRole("menuitem", { name: /^Open recording/ }).click();
  const file = { name: "n".repeat(200), mimeType: "text/plain", buffer: Buffer.alloc(0) };
  await (await fileChooser).setFiles(file);
  const { x, width } = (await button("Dismiss").boundingBox())!;
  expect(x + width).toBeLessThanOrEqual(page.viewportSize()!.width);
});

test.each(["1", "0.05"])("a link at speed %s has its sender's times and delay", async (speed) => {
  const crashes = [1, 2].map((nodeId): ClusterAction => ({ kind: "crash", nodeId }));
  await open(frozenUrl(3, crashes, { speed }));
  await linesWith("Node 2 crashed").getByRole("button", { name: "Details" }).click();
  await linesWith("Node 2 crashed").getByText("00:02.000").waitFor();
  await page.getByRole("tab", { name: "Outages" }).click();
  await page.getByText("include about 35 ms").waitFor();
  await reopenAsRecording();
  await expect.poll(() => timeline().getAttribute("aria-valuetext")).toContain("of 00:03.000");
});

test("History says where a link omits idle heartbeats, and so does its recording", async () => {
  await open(frozenUrl(3, [], { at: "20", speed: "1" }));
  await page.getByText("frozen", { exact: true }).waitFor();
  const notice = page.getByRole("status").getByText("Idle heartbeats are omitted here.");
  const seekAroundOmission = async (): Promise<void> => {
    await timeline().press("Home");
    await timeline().press("PageUp");
    await notice.waitFor();
    await timeline().press("Home");
    await notice.waitFor({ state: "detached" });
  };
  await seekAroundOmission();
  await timeline().press("End");
  await reopenAsRecording();
  await seekAroundOmission();
});

test("a search beyond the first 100 keys drops a deleted key", async () => {
  const puts = Array.from({ length: 101 }, (_, at) => request("put", `k${100 + at}`, "v"));
  await open(frozenUrl(1, puts, { speed: "1" }));
  await page.getByRole("tab", { name: "Store" }).click();
  await page.getByRole("searchbox", { name: "Find keys" }).fill("k200");
  await page.getByRole("rowheader", { name: "k200" }).waitFor();
  await page.getByRole("textbox", { name: "Key" }).fill("k200");
  await button("Delete").click();
  await advanceUntil(linesWith(/Committed.*delete k200/));
  await page.getByText("no such key").waitFor();
});

test("an empty value differs from two quotes", async () => {
  await open(frozenUrl(1, [request("put", "a"), request("put", "b", '""')]));
  for (const text of ['a = ""', String.raw`b = \"\"`]) await linesWith(text).waitFor();
});

test("the replay of a stepped election gives each timeout on its node's clock", async () => {
  await open(frozenUrl(3, [{ kind: "clock", nodeId: 1, clock: { rate: 2 } }]));
  await button("Crash the leader").click();
  const election = linesWith(/^Node \d won term 2/);
  while ((await election.count()) === 0) await button("Step").click();
  await election.getByRole("button", { name: "Replay" }).click();
  const note = await page.getByText(/^The election timeout was/).innerText();
  const [ownMs, ...others] = note.match(/\d+(?= ms| at node)/g)!.map(Number);
  expect(note).toContain("ms of cluster time at node 1");
  expect(ownMs).toBeLessThan(Math.min(300, ...others));
});
