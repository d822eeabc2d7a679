/**
 * Detects the exit of the package runners (launchers) that started this process. `npx pnpm start`
 * puts three processes above ours, and a signal sent to the first reaches neither pnpm nor this
 * process.
 */
import { basename } from "node:path";
import { setTimeout } from "node:timers/promises";
import { readProcess, type ProcessFacts } from "./process-table.ts";

/**
 * Matches launcher program names. `raftarium` is one too, because on an old Node.js it re-executes
 * itself with a newer one.
 */
const LAUNCHER = /^(npm|npx|pnpm|pnpx|pn|pnx|yarn|yarnpkg|corepack|raftarium)(-cli)?(\.[cm]?js)?$/;
const NODE = /^node(js)?$/;

/**
 * The interval at which launchers are polled. Reading /proc is nearly free, whereas ps spawns a
 * process.
 */
export const LOOK_MS = process.platform === "linux" ? 250 : 1_000;

/**
 * Calls `onExit` once, as soon as a launcher such as npx, npm or pnpm among this process's
 * ancestors has exited.
 *
 * @param onReady called once the ancestors have been identified. A launcher that exits before then
 *   may be missed.
 */
export function onLaunchersEnd(end: () => void, known: () => void = () => {}): void {
  void untilLauncherEnded(known).then(end);
}

async function untilLauncherEnded(known: () => void): Promise<void> {
  const launchers = (await ancestors()).filter(({ words }) => isLauncher(words));
  known();
  if (launchers.length === 0) return new Promise(() => undefined);
  if (lacksNpx(launchers, process.env["npm_execpath"])) return;
  do await setTimeout(LOOK_MS, null, { ref: false });
  while (await areAlive(launchers));
}

/**
 * Returns the current ancestors, parent first. The chain changes later, because orphaned processes
 * are reparented.
 */
async function ancestors(): Promise<ProcessFacts[]> {
  const found: ProcessFacts[] = [];
  let pid = process.ppid;
  while (pid > 0) {
    const facts = await readProcess(pid).catch(() => null);
    if (facts === null) break;
    found.push(facts);
    pid = facts.parentPid;
  }
  return found;
}

/** Returns true if the command line is that of a package runner. */
export function isLauncher(words: readonly string[]): boolean {
  const [program = "", ...args] = words;
  if (LAUNCHER.test(basename(program))) return true;
  const script = args.find((word) => !word.startsWith("-"));
  return NODE.test(basename(program)) && script !== undefined && LAUNCHER.test(basename(script));
}

/** Returns true if pnpm runs from npx's cache but the npx that started it has already exited. */
export function lacksNpx(
  launchers: readonly Pick<ProcessFacts, "words">[],
  runner: string | undefined,
): boolean {
  if (launchers.length === 0 || runner?.includes("/_npx/") !== true) return false;
  return !launchers.some(({ words }) => words.some((word) => /^np[mx]\b/.test(basename(word))));
}

async function areAlive(launchers: readonly ProcessFacts[]): Promise<boolean> {
  const alive = launchers.map(async (launcher) => {
    // If the process cannot be read now, assume that it is alive until the next poll.
    const now = await readProcess(launcher.pid).catch(() => launcher);
    return now?.started === launcher.started;
  });
  return (await Promise.all(alive)).every(Boolean);
}
