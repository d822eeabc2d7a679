/** Measures how long a user of `pnpm dev` waits for a start, a restart, Start over and an edit. */
import { execFileSync } from "node:child_process";
import { appendFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readRunningProcStats } from "@raftarium/system/proc-stat";
import { hasProc } from "@raftarium/system/process-table";
import type { Browser, Page } from "playwright-core";
import { copySources } from "../../../test/e2e/browser/copy-sources.ts";
import { findBrowser } from "../../../test/e2e/browser/find-browser.ts";
import { launchBrowser, limitFrameRate } from "../../../test/e2e/browser/recorded-page.ts";
import { playgroundOf, type Playground } from "../../../test/e2e/processes/playground.ts";
import { eventually, startChildProcess } from "../../../test/e2e/processes/spawn.ts";
import { median } from "../combine.ts";
import { MissingProgramError, requireProgram } from "./row.ts";

interface Cost {
  readonly seconds: number;
  readonly cpuSeconds: number;
}

/** Runs `wait`, and records its cost under `name`. */
type Timer = <Result>(name: string, wait: () => Promise<Result>) => Promise<Result>;

const ROUNDS = 3;
/** The first start fills the caches of Node.js and Vite. */
const STARTS = ["the first start", "a later start"] as const;
const NODES = 5;
const TIMEOUT_MS = 120_000;
const TICKS_PER_SECOND = 100;
const CORE = "packages/raft/src/core.ts";
const PROOF = "the edit runs";

/** Expressions that the page evaluates. */
const countNodes = (label: string): string =>
  `[...document.querySelectorAll(".node-button")].filter((node) => /${label}/.test(node.ariaLabel)).length`;
const showsText = (selector: string, text: string): string =>
  `[...document.querySelectorAll("${selector}")].some((each) => each.textContent.includes("${text}"))`;
const IS_SERVING = `${countNodes("(leader|follower), term [1-9].*running")} === ${NODES} && ${countNodes(", leader,")} === 1`;
const IS_COMMITTED = showsText("[aria-label=Result]", "Committed");
const IS_EDITED = showsText("b", "The nodes run edited code");
const IS_REOPENED = "window.pageBefore?.isConnected !== true";

/** A locator would poll at growing intervals, and its search by role costs much CPU time. */
async function waitUntil(page: Page, condition: string): Promise<void> {
  await page.waitForFunction(condition, null, { polling: 50 });
}

/** Clicks a button as soon as it appears. */
async function click(page: Page, text: string): Promise<void> {
  const button = `[...document.querySelectorAll("button")].find((each) => each.textContent.trim() === "${text}")`;
  await waitUntil(page, button);
  await page.evaluate(`${button}.click()`);
}

/** Returns the CPU time of the playground, its nodes and builds, and the browser. */
function readCpuSeconds(): number {
  if (!hasProc()) return Number.NaN;
  const all = readRunningProcStats();
  const sumBelow = (pid: number): number =>
    all
      .filter(({ parentPid }) => parentPid === pid)
      .reduce((sum, child) => sum + child.cpuTicks + sumBelow(child.pid), 0);
  return sumBelow(process.pid) / TICKS_PER_SECOND;
}

/** Returns the path of a copy that is like a fresh clone after its installation. */
function createClone(): string {
  const clone = copySources();
  const git = (args: string): unknown => execFileSync("git", args.split(" "), { cwd: clone });
  git("init --quiet --initial-branch=main");
  git("add packages tools/exercises");
  git("-c user.name=bench -c user.email=bench@example.com commit --quiet --no-gpg-sign -m clone");
  return clone;
}

function startDev(clone: string): Promise<Playground> {
  const args = ["apps/playground/src/main.ts", "--dev", "--port=0"];
  // The copy shares node_modules, and would otherwise begin with that checkout's compile cache.
  const env = { PATH: process.env["PATH"], NODE_COMPILE_CACHE: join(clone, ".raftarium/cache") };
  return playgroundOf(startChildProcess(process.execPath, args, clone, env, true));
}

async function runSession(browser: Browser, clone: string, startName: string, time: Timer) {
  await using stack = new AsyncDisposableStack();
  const context = stack.use(await browser.newContext({ bypassCSP: true }));
  context.setDefaultTimeout(TIMEOUT_MS);
  await limitFrameRate(context);
  const page = await context.newPage();
  // Start over ends by replacing the page, which may already show the new cluster before that.
  await page.addInitScript(
    `window.confirm = () => !!(window.pageBefore = document.querySelector(".page"))`,
  );

  const playground = await time(startName, async () => {
    const started = stack.adopt(await startDev(clone), (each) => each.close());
    await page.goto(started.url);
    await waitUntil(page, IS_SERVING);
    await click(page, "Put");
    await waitUntil(page, IS_COMMITTED);
    return started;
  });

  const leader = await playground.leader();
  const nodeId = leader.id === "1" ? "2" : "1";
  await playground.call("CrashNode", { nodeId });
  await waitUntil(page, `${countNodes("crashed")} === 1`);
  await time("a node's restart", async () => {
    await page.locator(`[aria-label="Restart node ${nodeId}"]`).dispatchEvent("click");
    await waitUntil(page, IS_SERVING);
  });

  await page.getByRole("button", { name: "More", exact: true }).click();
  const startOver = page.getByRole("menuitem", { name: "Start over" });
  await startOver.waitFor();
  await time("Start over", async () => {
    await startOver.click();
    await waitUntil(page, `${IS_REOPENED} && ${IS_SERVING}`);
  });

  // A user edits beside a page that has long finished loading.
  await click(page, "Put");
  await waitUntil(page, IS_COMMITTED);
  await time("an edit", async () => {
    appendFileSync(join(clone, CORE), `console.log("${PROOF}");\n`);
    await click(page, "Start over with your edit");
    await waitUntil(page, `${IS_REOPENED} && ${IS_EDITED} && ${IS_SERVING}`);
    const countProofs = (): number => playground.running.output().split(PROOF).length - 1;
    await eventually("the edit's output from every node", () => countProofs() === NODES);
  });
}

export async function measurePlayground(): Promise<string> {
  if (findBrowser() === null) throw new MissingProgramError("Chromium is not installed");
  requireProgram("Git", "git", "--version");
  await using stack = new AsyncDisposableStack();
  const clone = stack.adopt(createClone(), (path) => rmSync(path, { recursive: true }));
  const browser = stack.use(await launchBrowser());
  const costs = new Map<string, Cost[]>(STARTS.map((name) => [name, []]));
  const time: Timer = async (name, wait) => {
    const [startMs, cpuBefore] = [performance.now(), readCpuSeconds()];
    const result = await wait();
    const seconds = (performance.now() - startMs) / 1000;
    costs.getOrInsert(name, []).push({ seconds, cpuSeconds: readCpuSeconds() - cpuBefore });
    return result;
  };
  const original = readFileSync(join(clone, CORE));
  for (let round = 0; round < ROUNDS; round += 1) {
    await runSession(browser, clone, STARTS[round === 0 ? 0 : 1], time);
    writeFileSync(join(clone, CORE), original);
  }
  const format = (rounds: readonly Cost[], figure: keyof Cost): string =>
    median(rounds.map((cost) => cost[figure])).toFixed(1);
  return [...costs]
    .map(
      ([name, each]) =>
        `${name} ${format(each, "seconds")} s (CPU ${format(each, "cpuSeconds")} s)`,
    )
    .join(", ");
}
