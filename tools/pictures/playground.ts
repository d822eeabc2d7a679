/** Takes the pictures of a running playground: the README's animation, and screenshots. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DEFAULT_TIMING } from "@raftarium/faults";
import type { Browser, Page } from "playwright-core";
import { waitForAnimations } from "../../test/e2e/browser/recorded-page.ts";
import { startPlayground, type Playground } from "../../test/e2e/processes/playground.ts";
import { ROOT, encodeWebp, openPage, saveScreenshot } from "./screenshot.ts";

/** The cluster time between two frames of the animation. */
const FRAME_US = 10_000;
/** The time for which a frame is shown. */
const FRAME_MS = 130;
/** The number of frames before the crash, and after the election. */
const FRAMES_AROUND = 7;
/** The standard size of a link preview image. */
const PREVIEW_SIZE = { width: 1200, height: 630 };
const WRITES = ["a=1", "b=7", "k=q", "a=2", "b=8", "z=0", "a=3", "fig=1", "b=9", "n=4"];

async function put(playground: Playground, assignment: string): Promise<void> {
  const [key = "", value = ""] = assignment.split("=");
  await playground.put(key, value);
}

/** Builds up some history at full speed: three terms with a few writes each. */
async function createHistory(playground: Playground): Promise<void> {
  await playground.call("SetSpeed", { speed: 1 });
  for (const [position, assignment] of WRITES.entries()) {
    await put(playground, assignment);
    if (position !== 3 && position !== 6) continue;
    const leader = await playground.leader();
    const next = (Number(leader.id) % 5) + 1;
    await playground.call("TransferLeadership", { nodeId: String(next) });
    await playground.leader([leader.id]);
  }
}

/**
 * Starts three demo clients: a watcher, a lock holder and a lock waiter. The cluster must be in
 * slow motion so that their leases do not expire on a busy host.
 */
async function startDemoClients(
  playground: Playground,
  page: Page,
  leaderId: string,
  nodeId: string,
): Promise<void> {
  const startClient = (name: string, does: string, key: string, targetNodeId: string) =>
    playground.call("SetClient", { name, does: `CLIENT_DEED_${does}`, key, nodeId: targetNodeId });
  await startClient("billing", "WATCH", "fruit", nodeId);
  await startClient("pg1", "LOCK", "db/leader", leaderId);
  await page.getByText("pg1 has the lock", { exact: true }).waitFor();
  await startClient("pg2", "LOCK", "db/leader", leaderId);
  await page.getByText("pg2 waits", { exact: true }).waitFor();
  // Wait until the web UI no longer shows the label for the clients' last request.
  await page
    .getByText(/^get .*: answered$/)
    .first()
    .waitFor({ state: "hidden" });
}

/**
 * Sets up the screenshot: one crashed node, one isolated pre-candidate and one uncommitted write.
 */
async function injectFaults(playground: Playground, page: Page): Promise<void> {
  const leader = await playground.leader();
  const [killed = "", isolated = "", ...rest] = (await playground.nodes())
    .map(({ id }) => id)
    .filter((id) => id !== leader.id);
  await playground.call("CrashNode", { nodeId: killed });
  await put(playground, "x=5");
  await playground.call("Partition", {
    groups: [{ nodeIds: [isolated] }, { nodeIds: [leader.id, killed, ...rest] }],
  });
  await page
    .getByRole("button", { name: new RegExp(`^Node ${isolated}, pre-candidate`) })
    .waitFor();
  await playground.call("SetSpeed", { speed: 0.05 });
  await startDemoClients(playground, page, leader.id, rest[0] ?? leader.id);
  await page.getByLabel("Key", { exact: true }).fill("fruit");
  await page.getByLabel("Value", { exact: true }).fill("pear");
  await page.getByRole("button", { name: "Put", exact: true }).click();
  await page.getByRole("region", { name: "Result" }).getByText("appended it").waitFor();
}

/** Wins the second challenge as a learner would, and calls `show` after each action. */
async function winChallenge(page: Page, show: (ms: number) => Promise<void>): Promise<void> {
  const button = (name: string | RegExp) => page.getByRole("button", { name, exact: true });
  await page.goto(new URL("?challenge=blind-voter", page.url()).href);
  await button("Hint").waitFor();
  await button(/^Node 3, .*crashed/).hover();
  await show(3000);
  await button("Restart node 3").click();
  await button(/^Node 3, .*running/).click();
  const timeOut = page.getByRole("menuitem", { name: "Time out now" });
  await timeOut.hover();
  await show(1400);
  await timeOut.click();
  await button(/^Node 3, candidate/).waitFor();
  await show(1000);
  while ((await button(/^Node 3, leader/).count()) === 0) {
    await button("Step").click();
    await show(600);
  }
  await page.getByText("Goal reached").waitFor();
  await show(4000);
}

/** Records a write, a leader crash, the next election, and then a challenge. */
async function recordFailover(playground: Playground, page: Page): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-frames-"));
  const frames: string[] = [];
  const capture = async (count: number): Promise<void> => {
    for (let frame = 0; frame < count; frame++) {
      const path = join(directory, `${frames.length}.png`);
      await page.screenshot({ path });
      frames.push(path);
    }
  };
  try {
    // Choose the speed at which consecutive screenshots are FRAME_US apart.
    await playground.call("SetSpeed", { speed: 0.02 });
    const startMs = performance.now();
    await capture(FRAMES_AROUND);
    const frameUs = ((performance.now() - startMs) * 1000) / frames.splice(0).length;
    await playground.call("SetSpeed", { speed: FRAME_US / frameUs });
    await page.getByRole("button", { name: "Put", exact: true }).click();
    const committed = page.getByRole("region", { name: "Result" }).getByText(/Committed/);
    while ((await committed.count()) === 0) await capture(1);
    await capture(FRAMES_AROUND);
    const { id } = await playground.leader();
    await playground.call("CrashNode", { nodeId: id });
    const newLeader = page.getByRole("button", { name: new RegExp(`^Node [^${id}], leader`) });
    while ((await newLeader.count()) === 0) await capture(1);
    await capture(FRAMES_AROUND);
    await playground.call("SetSpeed", { speed: 0.001 });
    await winChallenge(page, async (ms) => {
      await waitForAnimations(page);
      await capture(1);
      // img2webp takes a frame's duration as an option before its file.
      frames.splice(-1, 0, "-d", String(ms));
    });
    const options = ["-min_size", "-lossy", "-q", "45", "-m", "4", "-d", String(FRAME_MS)];
    await encodeWebp("failover", frames, options);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

async function withPlayground(
  browser: Browser,
  take: (playground: Playground, page: Page) => Promise<void>,
): Promise<void> {
  const playground = await startPlayground(["--nodes", "5"]);
  try {
    const page = await openPage(browser, playground.url);
    await page.getByRole("button", { name: /^Node \d, leader/ }).waitFor();
    await take(playground, page);
    await page.close();
  } finally {
    await playground.close();
  }
}

/** Takes the tutorial's screenshot, after its first write. */
export function takeTutorialPicture(browser: Browser): Promise<void> {
  return withPlayground(browser, async (_playground, page) => {
    await page.getByRole("button", { name: "Put", exact: true }).click();
    await page
      .getByRole("region", { name: "Result" })
      .getByText(/Committed/)
      .first()
      .waitFor();
    await saveScreenshot(page, "tutorial");
  });
}

/** Takes the README's picture of a walkthrough, in which a node with a stale log is refused. */
export function takeWalkthroughPicture(browser: Browser): Promise<void> {
  return withPlayground(browser, async (playground, page) => {
    const button = (name: string | RegExp) => page.getByRole("button", { name, exact: true });
    const timing = { ...DEFAULT_TIMING, preVote: false, checkQuorum: false };
    await playground.call("SetTiming", { timing });
    await put(playground, "fruit=pear");
    const { id } = await playground.leader();
    const stale = { nodeId: id === "5" ? "2" : "5" };
    await playground.call("CrashNode", stale);
    await put(playground, "fruit=plum");
    await playground.call("CrashNode", { nodeId: id });
    await playground.call("RestartNode", stale);
    await playground.call("Campaign", stale);
    const election = page.getByRole("listitem").filter({ hasText: /won term [3-9]/ });
    await election.getByRole("button", { name: "Replay" }).click();
    await button(/refuse node/)
      .first()
      .click();
    await button("Code").click();
    await page.locator("pre mark").first().waitFor();
    await saveScreenshot(page, "walkthrough");
  });
}

export function recordAnimation(browser: Browser): Promise<void> {
  return withPlayground(browser, async (playground, page) => {
    await createHistory(playground);
    await playground.call("SetSpeed", { speed: 0.05 });
    // The Clients column stays for a while after those writes.
    await page.getByText("This page", { exact: true }).waitFor({ state: "hidden" });
    await recordFailover(playground, page);
  });
}

/** Takes the screenshot of the web UI's reference, and the static site's link preview. */
export function takeWebUiPictures(browser: Browser): Promise<void> {
  return withPlayground(browser, async (playground, page) => {
    await createHistory(playground);
    await injectFaults(playground, page);
    await saveScreenshot(page, "web-ui");
    await page.setViewportSize(PREVIEW_SIZE);
    await waitForAnimations(page);
    await page.screenshot({ path: join(ROOT, "apps/web/bin/preview.png") });
  });
}
