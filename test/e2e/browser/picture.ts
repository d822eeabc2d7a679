/**
 * `pnpm picture` records the README's animation and the static site's link preview image from the
 * web UI of a running cluster. It requires `img2webp`, which is part of libwebp.
 */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { chromium, type Page } from "playwright-core";
import { startPlayground, type Playground } from "../processes/playground.ts";
import { eventually } from "../processes/spawn.ts";
import { installBrowser, findBrowser } from "./find-browser.ts";
import { ACTION_TIMEOUT_MS, waitForAnimations } from "./recorded-page.ts";

const ROOT = join(import.meta.dirname, "../../..");
const SIZE = { width: 1280, height: 800 };
/** The cluster time between two frames of the animation. */
const FRAME_US = 5000;
/** The time for which a frame is shown. */
const FRAME_MS = 70;
/** The number of frames before the crash, and after the election. */
const FRAMES_AROUND = 16;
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
  await eventually("the leader to append the write", async () => {
    const status = (await playground.nodes()).find(({ id }) => id === leader.id);
    return Number(status?.lastIndex) > Number(status?.commitIndex);
  });
}

/** Records a leader crash and the next election, and restarts the crashed node afterward. */
async function recordFailover(playground: Playground, page: Page, file: string): Promise<void> {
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
    await capture(FRAMES_AROUND);
    const { id } = await playground.leader();
    await playground.call("CrashNode", { nodeId: id });
    const newLeader = page.getByRole("button", { name: new RegExp(`^Node [^${id}], leader`) });
    while ((await newLeader.count()) === 0) await capture(1);
    await capture(FRAMES_AROUND);
    const options = ["-lossy", "-q", "60", "-m", "4", "-d", String(FRAME_MS)];
    await promisify(execFile)("img2webp", ["-min_size", ...options, ...frames, "-o", file]);
    await playground.call("SetSpeed", { speed: 1 });
    await playground.call("RestartNode", { nodeId: id });
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

const browserPath = findBrowser() ?? (await installBrowser());
if (browserPath === null) throw new Error("expected a Chromium: install one, or set CHROMIUM");
const playground = await startPlayground(["--nodes", "5"]);
const browser = await chromium.launch({
  executablePath: browserPath,
  args: ["--no-sandbox", "--disable-gpu"],
});
try {
  const page = await browser.newPage({ viewport: SIZE, colorScheme: "dark", bypassCSP: true });
  page.setDefaultTimeout(ACTION_TIMEOUT_MS);
  await page.goto(playground.url);
  await page.getByRole("button", { name: /^Node 1,/ }).waitFor();
  await createHistory(playground);
  await recordFailover(playground, page, join(ROOT, "docs/images/failover.webp"));
  await injectFaults(playground, page);
  await page.setViewportSize(PREVIEW_SIZE);
  await waitForAnimations(page);
  await page.screenshot({ path: join(ROOT, "apps/web/bin/preview.png") });
} finally {
  await browser.close();
  await playground.close();
}
