/** Tests what the web UI gives a screen reader, a keyboard and a zoomed window. */
import type { Page } from "playwright-core";
import { expect, test } from "vitest";
import { isInView } from "./bounding-boxes.ts";
import { eventually } from "../processes/spawn.ts";
import { buttonOf, setUpSitePages } from "./site-pages.ts";
import { newcomerUrl } from "./newcomer-url.ts";

const openPage = setUpSitePages();

const FROZEN_CLUSTER = newcomerUrl(3, { at: "1" });

/** Records the text of each status region that changes. A duration depends on the test's pace. */
const RECORD_STATUS = `window.transcript = [];
  new MutationObserver((changes) => {
    const regions = changes.map(({ target }) => (target.closest ? target : target.parentElement)?.closest("[role=status]"));
    for (const region of new Set(regions))
      if (region?.textContent) transcript.push(region.textContent.replace(/after [\\d.]+ m?s[^.]*/, "after a while"));
  }).observe(document, { subtree: true, childList: true, characterData: true })`;

const press = (page: Page, name: string | RegExp) => buttonOf(page, name).press("Enter");
const focusedName = (page: Page) =>
  page.evaluate("document.activeElement.ariaLabel ?? document.activeElement.textContent");

/** Waits until a status region says `last`, and returns all that was said since the previous call. */
async function listen(page: Page, last: RegExp): Promise<string[]> {
  await eventually(`a status region to say ${last}`, async () => {
    const said = await page.evaluate<string[]>("transcript");
    return said.find((text) => last.test(text));
  });
  return await page.evaluate("transcript.splice(0)");
}

async function openFrozenCluster(): Promise<Page> {
  const page = await openPage();
  await page.addInitScript('localStorage.setItem("raftarium.guide", "off")');
  await page.goto(FROZEN_CLUSTER);
  await buttonOf(page, /^Due: /).waitFor();
  await page.evaluate(RECORD_STATUS);
  return page;
}

/** Presses a button and then Step, until a status region says `last`. Returns the transcript. */
async function stepAfter(page: Page, button: string, last: string): Promise<string[]> {
  const transcript: string[] = [];
  while (!transcript.some((text) => text.includes(last))) {
    await press(page, transcript.length === 0 ? button : "Step");
    transcript.push(...(await listen(page, /Next: /)));
  }
  return transcript;
}

test("Step announces each event of an election, and the next one", async () => {
  const page = await openFrozenCluster();
  expect(await stepAfter(page, "Crash the leader", "won term")).toMatchInlineSnapshot(`
    [
      "Frozen. No leader. The first election timeout starts an election. Writes must wait.",
      "Node 2 was killed (SIGKILL). Next: Heartbeat 2 to 1.",
      "Node 1 received Heartbeat from node 2. Next: Heartbeat 2 to 3.",
      "Node 3 received Heartbeat from node 2. Next: Node 1's election timeout.",
      "Frozen. No leader. Node 1 is running a PreVote. Writes must wait.",
      "Heartbeat reply 1 to 2 was dropped: node 2 is down. Heartbeat reply 3 to 2 was dropped: node 2 is down. Node 1 timed out after 45 ticks; started PreVote for term 2. Next: PreVote 1 to 3.",
      "Node 3 received PreVote from node 1. Node 3 would vote for node 1, whose log is at least as up-to-date as its own. Next: PreVote reply 3 to 1 (granted).",
      "Frozen. No leader. Node 1 is requesting votes in term 2. Writes must wait.",
      "PreVote 1 to 2 was dropped: node 2 is down. Node 1 received PreVote reply from node 3. Node 1 counted pre-votes for term 2: granted by 1 and 3. Node 1 sent RequestVote for term 2: a quorum granted its PreVote. Next: RequestVote 1 to 3.",
      "Node 3 received RequestVote from node 1. Node 3 discovered term 2 from node 1. Node 3 voted for node 1 in term 2. Next: RequestVote reply 3 to 1 (granted).",
      "Frozen. Node 1 leads term 2. Writes succeed, with no node to spare.",
      "RequestVote 1 to 2 was dropped: node 2 is down. Node 1 received RequestVote reply from node 3. Node 1 counted votes for term 2: granted by 1 and 3. Node 1 won term 2 with the votes of itself and 3. Node 1 sent AppendEntries to nodes 2 and 3. Node 1 stored index 3. Next: AppendEntries 1 to 3 (entry 3).",
    ]
  `);
});

test("Step announces each event of a write, and the next one, also if it starts a branch at a past moment", async () => {
  const page = await openFrozenCluster();
  expect(await stepAfter(page, "Put", "committed index")).toMatchInlineSnapshot(`
    [
      "A client asked node 2 to put fruit = pear. Node 2 sent AppendEntries to nodes 1 and 3. Node 2 stored index 3. Next: Heartbeat 2 to 1.",
      "Node 1 received Heartbeat from node 2. Next: Heartbeat 2 to 3.",
      "Node 3 received Heartbeat from node 2. Next: Node 2's next heartbeat.",
      "Node 2 sent Heartbeat to nodes 1 and 3. Next: AppendEntries 2 to 3 (entry 3).",
      "Node 3 received AppendEntries from node 2. Next: AppendEntries 2 to 1 (entry 3).",
      "Node 1 received AppendEntries from node 2. Node 3 stored index 3. Node 1 stored index 3. Next: Heartbeat reply 3 to 2.",
      "Node 2 learns that the log of node 3 matches its own up to index 2. Next: Heartbeat reply 1 to 2.",
      "Node 2 learns that the log of node 1 matches its own up to index 2. Next: Heartbeat 2 to 1.",
      "Node 1 received Heartbeat from node 2. Next: Heartbeat 2 to 3.",
      "Node 3 received Heartbeat from node 2. Next: AppendEntries reply 1 to 2 (match 3).",
      "Node 2 learns that the log of node 1 matches its own up to index 3. Node 2 committed index 3: on 2 of 3 disks. Node 2 responded to its client after a while. Node 2 sent Heartbeat to nodes 1 and 3. Next: AppendEntries reply 3 to 2 (match 3).",
    ]
  `);

  await page.getByRole("slider").press("Space");
  await listen(page, /^Viewing the past/);
  await press(page, "Step");
  expect((await listen(page, /Next: /)).at(-1)).toMatch(
    /^Node 2 learns that the log of node 3 matches/,
  );
});

test("the guide announces each step once, also if the run returns to it", async () => {
  const page = await openPage();
  await page.addInitScript(RECORD_STATUS);
  await page.goto(FROZEN_CLUSTER);
  const transcript = await listen(page, /These servers/);
  await press(page, "Partition");
  transcript.push(...(await listen(page, /Press Put now/)));
  await press(page, "Heal all");
  transcript.push(...(await listen(page, /healed/)));
  await press(page, "Put");
  transcript.push(...(await listen(page, /The leader can commit/)));
  const steps = transcript.join().match(/These servers|Press Put now|The leader can commit/g);
  expect(steps).toEqual(["These servers", "Press Put now", "The leader can commit"]);
});

test("a lesson announces each step once, with its task, question or result, and Escape does not end it", async () => {
  const page = await openPage();
  await page.addInitScript(RECORD_STATUS);
  await page.goto("?lesson=why-consensus");
  const transcript = await listen(page, /^Step 1/);
  for (const [button, last] of [
    ["Do it for me", /Done/],
    ["Next", /^Step 2/],
    ["Next", /^Deliver/],
    ["Back", /^Step 1/],
  ] as const) {
    await press(page, button);
    transcript.push(...(await listen(page, last)));
  }
  // The headline is left out, because the cluster runs and its changes may be merged.
  expect(transcript.filter((text) => /Step \d|Done|Predict|Deliver/.test(text))).toEqual([
    expect.stringMatching(/^Step 1 of \d: .+\. .+\. Put fruit = pear\.$/),
    expect.stringMatching(/^Done\. .+\.$/),
    expect.stringMatching(/^Step 2 of \d: .+\. .+\. Predict: .+\?$/),
    expect.stringMatching(/^Deliver .+\.$/),
    expect.stringMatching(/^Step 1 of \d: .+\. .+\. Done\. .+\.$/),
  ]);

  await press(page, "Lessons");
  await page.getByRole("list", { name: "Lessons" }).press("Escape");
  await page.keyboard.press("Escape");
  await buttonOf(page, "Next").waitFor();
  expect(await focusedName(page)).toBe("Lessons");
});

test("at 400 % zoom, a lesson has one column, Tab reaches no covered control, and the result comes into view", async () => {
  const page = await openPage({ viewport: { width: 320, height: 256 } });
  await page.goto("?lesson=a-write");
  await buttonOf(page, "Next").waitFor();
  expect((await page.locator(".scene").boundingBox())?.width).toBe(320);
  expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(320);
  const isCovered = `(() => {
    const control = document.activeElement;
    const { x, y, width, height } = control.getBoundingClientRect();
    const top = document.elementFromPoint(x + width / 2, y + height / 2);
    return control.matches("button, a, input, select") && !control.contains(top);
  })()`;
  const visited = new Map<unknown, unknown>();
  await buttonOf(page, "Lessons").focus();
  while (!visited.has("Put")) {
    await page.keyboard.press("Tab");
    visited.set(await focusedName(page), await page.evaluate(isCovered));
  }
  expect([...visited.keys()]).toEqual(expect.arrayContaining(["Step", "Crash node 1", "Next"]));
  expect([...visited].filter(([, covered]) => covered)).toEqual([]);
  await page.keyboard.press("Enter");
  await expect.poll(() => isInView(page.locator(".step-result"))).toBe(true);
});

test("a log entry names its node, Enter reads its details, and its tooltip can be hovered", async () => {
  const page = await openFrozenCluster();
  await page.getByRole("grid").press("ArrowDown");
  const cell = page.locator(".cell.active");
  await expect
    .poll(() => cell.getAttribute("aria-label"))
    .toBe("members: 3 voters, term 1, committed, node 2");
  await page.keyboard.press("Enter");
  expect(await listen(page, /^Index 2, term 1/)).toEqual([expect.stringContaining("on its disk")]);
  await page.getByRole("grid").blur();
  await page.getByRole("gridcell", { name: /^no-op.*node 3$/ }).hover();
  const tooltip = page.getByRole("tooltip").filter({ hasText: "Index 1" });
  const { x, y, width } = (await tooltip.boundingBox())!;
  await page.mouse.move(x + width / 4, y + 10, { steps: 20 });
  await tooltip.hover();
  await page.keyboard.press("Escape");
  await tooltip.waitFor({ state: "detached" });
});

test("F unfreezes and freezes, but not in a field or while it is held", async () => {
  const page = await openFrozenCluster();
  const key = page.getByLabel("Key", { exact: true });
  await key.clear();
  await key.press("f");
  expect(await key.inputValue()).toBe("f");
  await key.blur();
  await page.keyboard.down("f");
  await listen(page, /^Node \d leads/);
  await page.keyboard.down("f");
  await page.keyboard.up("f");
  await press(page, "Put");
  await page.getByText("Committed", { exact: true }).first().waitFor();
  await page.keyboard.press("f");
  await listen(page, /^Frozen/);
});

test("K announces its mode, unless the remembered switch has turned the shortcuts off", async () => {
  const page = await openFrozenCluster();
  const node = buttonOf(page, /^Node 3/);
  await node.press("k");
  await listen(page, /^Click to crash is on/);
  expect(await node.getAttribute("aria-haspopup")).toBeNull();
  await page.keyboard.press("?");
  await page.getByRole("checkbox", { name: "One-letter shortcuts" }).uncheck();
  await page.reload();
  await node.press("k");
  await page.keyboard.press("Enter");
  await page.getByRole("menuitem", { name: "Crash" }).waitFor();
});

test("Escape closes the panels in reverse order and returns the focus", async () => {
  const page = await openFrozenCluster();
  const panels = ["Connect your program", "Faults and settings", "Challenges"];
  for (const name of panels) {
    await press(page, name);
    await page.getByRole("region", { name }).waitFor();
  }
  for (const name of panels.toReversed()) {
    await page.keyboard.press("Escape");
    await page.getByRole("region", { name }).waitFor({ state: "detached" });
    expect(await focusedName(page)).toBe(name);
  }
});
