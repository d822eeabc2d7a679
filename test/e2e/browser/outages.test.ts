/** Tests the Outages tab on a simulated cluster, and the tutorial's order and the writer on real processes. */
import { readFileSync } from "node:fs";
import { describe, expect, onTestFinished, test } from "vitest";
import { startPlayground } from "../processes/playground.ts";
import { findAxeViolationsInThemes } from "./accessibility.ts";
import { boxesOf, findOverlaps } from "./bounding-boxes.ts";
import {
  button,
  clientResult,
  displayedLeaderId,
  nodeButton,
  page,
  setCurrentPage,
} from "./current-page.ts";
import { playground, useLivePage } from "./live-page.ts";
import { launchBrowser, openPage } from "./recorded-page.ts";
import { frozenUrl, useSimulatedPage } from "./simulated-page.ts";
import { advanceUntil } from "./simulation-clock.ts";

const heading = (name: string | RegExp) => page.getByRole("heading", { name });

/**
 * Returns a script that simulates only the first of the 200 crashes, which take several CPU seconds,
 * and reports each of them `repeats` times. The seeds are fixed, so every host gets the same results.
 */
const shortenExperiments = (count: number, repeats: number): string => `{
  const postMessage = (window.postToWorker ??= Worker.prototype.postMessage);
  Worker.prototype.postMessage = function (message) {
    if (message.kind !== "failovers") return postMessage.call(this, message);
    this.addEventListener("message", ({ data, isTrusted }) => {
      for (let sent = 1; isTrusted && sent < ${repeats}; sent += 1)
        this.dispatchEvent(new MessageEvent("message", { data }));
    });
    postMessage.call(this, { ...message, count: Math.min(message.count / ${repeats}, ${count}) });
  };
  undefined;
}`;

async function simulateFirstCrashes(count: number, repeats = 1): Promise<void> {
  await page.evaluate(shortenExperiments(count, repeats));
  await button("Simulate 200 leader crashes").click();
  await heading(` of ${count * repeats} runs recovered within`).waitFor();
  if (count * repeats < 200) await button("Stop simulating").click();
}

describe("a simulated cluster", () => {
  const open = useSimulatedPage();

  test("an election's line opens its outage, which is marked among the simulated crashes and shown in a plot", async () => {
    const leaderId = 2;
    await open(frozenUrl(3, [{ kind: "crash", nodeId: leaderId }], { speed: "0.5" }));
    const link = button(/ without writes$/);
    const duration = (await link.innerText()).replace(" without writes", "");
    await link.press("Enter");
    await heading(
      new RegExp(`^Writes stopped for ${duration} \\(.* at 0.5×\\) when node ${leaderId} crashed`),
    ).waitFor();
    await button("Start steady writes").click();
    await advanceUntil(page.locator('[data-put="ok"]'));
    await simulateFirstCrashes(8);
    await page.getByText(`Your crash took ${duration}.`).waitFor();

    await button("Crash the leader").click();
    await heading(/^Writes have been stopped for /).waitFor();
    await simulateFirstCrashes(4);
    await page.getByText("never recovered, because the crash left no majority").waitFor();
    await page.getByRole("rowheader", { name: "3 of 3 nodes up before" }).waitFor();
    expect(await page.locator(".own-crash").count()).toBe(0);
    expect(await findAxeViolationsInThemes(page)).toEqual([]);

    await page.getByText("Other outages (1)").click();
    await button(/^Writes stopped for /).click();
    await page.locator('rect[data-part="timer"]').click();
    await heading(
      /^Writes have been stopped for \d+ ms .*: the nodes wait for an election/,
    ).waitFor();
    await page.locator(".plot-playhead").waitFor({ state: "attached" });
    await page.setViewportSize({ width: 320, height: 640 });
    await page.getByRole("tablist").waitFor({ state: "hidden" });
    const parts = ".outages :is(h2, .button, .plot, table, .plot-caption)";
    expect(findOverlaps(await boxesOf(page, parts))).toEqual([]);
    const overflows = `[...document.querySelectorAll(".outages, .sheet-bar")].map((each) => each.scrollWidth > 320)`;
    await expect.poll(() => page.evaluate(overflows)).toEqual([false, false]);
  });

  test("the newest outage can be chosen after the plot has scrolled past it", async () => {
    const writes = { kind: "steady-writes", running: true } as const;
    await open(frozenUrl(3, [writes, { kind: "crash", nodeId: 2 }], { speed: "0.1", at: "10" }));
    await button(/ without writes$/).click();
    const band = page.locator('rect[data-part="timer"]');
    await band.waitFor();
    await button("Show the latest puts").click();
    await band.waitFor({ state: "detached" });
    await button("Show the outage").press("Enter");
    await band.waitFor();
  });

  test("a picture and a link carry the last result and both curves, and a lost quorum links to the recovery", async () => {
    await open(frozenUrl(3, [{ kind: "crash", nodeId: 2 }]), {
      permissions: ["clipboard-read", "clipboard-write"],
    });
    const share = async (name: string): Promise<void> => {
      await button("Share").click();
      await page.getByRole("menuitem", { name }).click();
    };
    const savePicture = async () => {
      const [download] = await Promise.all([page.waitForEvent("download"), share("Save as SVG")]);
      const svg = readFileSync(await download.path(), "utf8");
      const text = svg.replaceAll(/<style>.*<\/style>|<[^>]*>/gs, "").replaceAll("\n", " ");
      return { svg, text };
    };
    await button("Put").click();
    await advanceUntil(clientResult().getByText("took"));
    await button(/ without writes$/).click();
    await page.locator(".outages h2").first().waitFor();
    expect((await savePicture()).text).toMatch(
      /Last request: Committed fruit = pear, took \d.*Writes stopped for.*added to each Raft message/,
    );
    await simulateFirstCrashes(4);
    await button("Faults and settings").click();
    await page.getByRole("combobox", { name: "Random range" }).selectOption({ label: "600 ms" });
    await page.getByText("A follower campaigns after 300 to 900 ms").waitFor();
    await simulateFirstCrashes(8);
    const sentences = await page.locator(".outages h2").allInnerTexts();
    const { svg, text } = await savePicture();
    for (const part of [
      sentences[1]!,
      "Election timeouts: 300–900 ms",
      "300–600 ms timeouts: median",
      "300–900 ms timeouts: median",
    ])
      expect(text).toContain(part);
    // The put and the outage had the earlier timeouts.
    for (const part of ["Last request", sentences[0]!]) expect(text).not.toContain(part);
    expect(svg.match(/class="curve"/g)).toHaveLength(2);

    await share("Copy link");
    await page.getByText("so its reader needs a running playground").waitFor();
    const link = await page.evaluate<string>("navigator.clipboard.readText()");
    await page.addInitScript(shortenExperiments(8, 25));
    await page.goto(link);
    await page.getByRole("rowheader", { name: "300–600 ms timeouts before" }).waitFor();
    await heading(sentences[1]!.replace("of 8 runs", "of 200 runs")).waitFor();

    await page.goto(link.replace(/curves=./, "curves="));
    await page.getByText("The link's curves are damaged").waitFor();
    await button("Crash the leader").click();
    const recovery = page.getByRole("link", { name: "Recover from a permanent loss" });
    const [manual] = await Promise.all([page.context().waitForEvent("page"), recovery.click()]);
    await manual.getByRole("heading", { name: "Recover a playground" }).waitFor();
    const shown = await manual.getByRole("main").innerText();
    expect(shown).toContain("--recover --accept-data-loss");
    expect(shown, "no Markdown is left").not.toMatch(/[`*#|]|\]\(|\b_/);
  });
});

describe("real processes", () => {
  const visitPlayground = useLivePage(["--nodes", "3", "--speed", "0.2"]);

  test("the writer finds the next leader, and a reload keeps the outage and the writer", async () => {
    await visitPlayground();
    const leaderId = await displayedLeaderId();
    await button("More").click();
    await page.getByRole("menuitem", { name: "Show all controls" }).click();
    await page.getByRole("tab", { name: "Outages" }).click();
    await button("Start steady writes").click();
    await page.locator('[data-put="ok"]').first().waitFor();
    await button("Crash the leader").click();
    await heading(/^Writes have been stopped for /).waitFor();
    const { term } = await playground.electLeader([leaderId]);
    await page.locator(`[data-put="ok"][data-hue="${term}"]`).first().waitFor();
    const sentence = await heading(/^Writes stopped for /).innerText();
    expect(sentence).toContain(`when node ${leaderId} crashed.`);

    await page.reload();
    await button(/ without writes$/).click();
    await heading(sentence).waitFor();
    await button("Stop steady writes").click();
    await button("Start steady writes").waitFor();
    const { requests, clients = [] } = await playground.view();
    expect([...requests.values()]).toEqual([]);
    // The test itself is a client, because it starts the elections.
    expect(clients.filter(({ pid }) => pid !== process.pid)).toEqual([]);
  });
});

test("the tutorial's crash is marked, and a longer random range raises the median", async () => {
  // The fixture that elects a stable playground's leader would end the extra delay.
  const [fresh, browser] = await Promise.all([startPlayground(["--nodes", "3"]), launchBrowser()]);
  onTestFinished(async () => {
    await browser.close();
    await fresh.close();
  });
  const opened = await openPage(browser, fresh.url, { width: 1440, height: 900 });
  setCurrentPage(opened.page);
  await page.emulateMedia({ reducedMotion: "reduce" });
  const readMedianMs = async (count: number): Promise<number> => {
    const text = await heading(`Half of ${count} runs recovered within`).innerText();
    return Number(/(\d+) ms/.exec(text)![1]);
  };
  const leaderId = await displayedLeaderId();
  await button("Put").click();
  await clientResult()
    .getByText(/took \d+ ms \(.* at 0\.05×\)/)
    .waitFor();
  await button("Crash the leader").click();
  await page.getByRole("tab", { name: "Outages" }).click();
  // The simulated crashes run while the real nodes wait for their election.
  await nodeButton(leaderId, "crashed").waitFor();
  await simulateFirstCrashes(8, 25);
  const sentence = await heading(/^Writes stopped for .* at 0\.05×\) when node/).innerText();
  const medianMs = await readMedianMs(200);
  await page.getByText(`Your crash took ${/for (.*) \(/.exec(sentence)![1]}.`).waitFor();
  expect(await page.locator(".own-crash").count()).toBe(1);

  await button("Faults and settings").click();
  await page.getByRole("combobox", { name: "Random range" }).selectOption({ label: "600 ms" });
  await page.getByText("A follower campaigns after 300 to 900 ms").waitFor();
  await simulateFirstCrashes(8);
  expect(await readMedianMs(8)).toBeGreaterThan(medianMs);
  await button("Heal all").click();
  await page.getByText("A follower campaigns after 300 to 600 ms").waitFor();
  expect(await fresh.view()).toMatchObject({ extraDelayMs: 20 });
  expect(opened.consoleErrors, "browser console errors").toEqual([]);
});
