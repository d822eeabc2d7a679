/**
 * Hears of the end of the package runners that started this process. `npx pnpm start` is three
 * processes above ours, and a signal to the first reaches neither pnpm nor us.
 */
import { basename } from "node:path";
import { setTimeout } from "node:timers/promises";
import { readProcess, type ProcessFacts } from "./process-table.ts";

/** `raftarium` itself, too: on an old Node.js it starts again on a newer one. */
const LAUNCHER = /^(npm|npx|pnpm|pnpx|pn|pnx|yarn|yarnpkg|corepack|raftarium)(-cli)?(\.[cm]?js)?$/;
const NODE = /^node(js)?$/;

/** How often it is looked whether they are still there. /proc costs next to nothing, ps a process. */
export const LOOK_MS = process.platform === "linux" ? 250 : 1_000;

/**
 * Calls `end` once, as soon as an npx, npm or pnpm above this process has ended.
 *
 * @param known called when it knows who is above: the end of one that came before is missed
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

/** From the parent up, as they are now: later on those whose parent ends get another. */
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

/** Whether a command line is that of a program that runs packages' commands. */
export function isLauncher(words: readonly string[]): boolean {
  const [program = "", ...args] = words;
  if (LAUNCHER.test(basename(program))) return true;
  const script = args.find((word) => !word.startsWith("-"));
  return NODE.test(basename(program)) && script !== undefined && LAUNCHER.test(basename(script));
}

/** pnpm comes from the folder that npx keeps, but the npx that fetched it has ended meanwhile. */
export function lacksNpx(
  launchers: readonly Pick<ProcessFacts, "words">[],
  runner: string | undefined,
): boolean {
  if (launchers.length === 0 || runner?.includes("/_npx/") !== true) return false;
  return !launchers.some(({ words }) => words.some((word) => /^np[mx]\b/.test(basename(word))));
}

async function areAlive(launchers: readonly ProcessFacts[]): Promise<boolean> {
  const alive = launchers.map(async (launcher) => {
    // What can't be read now is read at the next look.
    const now = await readProcess(launcher.pid).catch(() => launcher);
    return now?.started === launcher.started;
  });
  return (await Promise.all(alive)).every(Boolean);
}
