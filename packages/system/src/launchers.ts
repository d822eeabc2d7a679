/**
 * Detects the exit of the package runners (launchers) that started this process. This is needed
 * because signals are not forwarded: `npx pnpm start` creates three ancestor processes, and a
 * signal sent to the outermost one reaches neither pnpm nor this process.
 */
import { basename } from "node:path";
import { setTimeout } from "node:timers/promises";
import { readProcess, type ProcessInfo } from "./process-table.ts";

/**
 * Matches the names of launchers (package runners such as npx). `raftarium` also counts as a
 * launcher, because on an old Node.js it re-executes itself with a newer one.
 */
const LAUNCHER = /^(npm|npx|pnpm|pnpx|pn|pnx|yarn|yarnpkg|corepack|raftarium)(-cli)?(\.[cm]?js)?$/;
const NODE = /^node(js)?$/;
const SHELL = /^(ba|da|z)?sh$/;
/** Matches the shell's operator `&`, but not `&&` or `2>&1`. */
const BACKGROUND_OPERATOR = /(?<![&<>|])&(?!&)/;

/**
 * The interval at which launchers are polled. Reading /proc is nearly free, whereas ps spawns a
 * process.
 */
const POLL_INTERVAL_MS = process.platform === "linux" ? 250 : 1_000;

/**
 * Calls `onExit` once, as soon as a launcher such as npx, npm or pnpm among this process's
 * ancestors has exited.
 *
 * @param onReady called once the ancestors have been identified. A launcher that exits before then
 *   may be missed.
 */
export function onLauncherExit(onExit: () => void, onReady: () => void = () => {}): void {
  void waitForLauncherExit(onReady).then(onExit);
}

async function waitForLauncherExit(onReady: () => void): Promise<void> {
  const launchers = (await ancestors()).filter(({ argv }) => isLauncher(argv));
  onReady();
  if (launchers.length === 0) return new Promise(() => undefined);
  if (hasNpxExited(launchers, process.env["npm_execpath"])) return;
  do await setTimeout(POLL_INTERVAL_MS, null, { ref: false });
  while (await areAlive(launchers));
}

/** Like `onLauncherExit`, but ignores a launcher whose script left this process in the background. */
export function onLauncherKilled(onKilled: () => void, onReady: () => void = () => {}): void {
  void waitForLauncherKill(onReady).then(onKilled);
}

async function waitForLauncherKill(onReady: () => void): Promise<void> {
  let chain = await ancestors();
  onReady();
  while (chain.some(({ argv }) => isLauncher(argv))) {
    await setTimeout(POLL_INTERVAL_MS, null, { ref: false });
    if (await areAlive(chain.filter(({ argv }) => isLauncher(argv)))) continue;
    // A script ends before its launcher does, so the innermost exit tells what has happened.
    for (const [index, ancestor] of chain.entries()) {
      if (await areAlive([ancestor])) continue;
      if (isLauncher(ancestor.argv)) return;
      if (isForegroundShell(ancestor.argv)) continue;
      chain = chain.slice(0, index);
      break;
    }
  }
  return new Promise(() => undefined);
}

/** Such a shell exits before its command only if it is killed, as when npm forwards SIGTERM to it. */
function isForegroundShell([program = "", option, ...script]: readonly string[]): boolean {
  return (
    SHELL.test(basename(program)) && option === "-c" && !BACKGROUND_OPERATOR.test(script.join(" "))
  );
}

/**
 * Returns the current ancestors of this process, parent first. The list may change later, because
 * orphaned processes are reparented.
 */
async function ancestors(): Promise<ProcessInfo[]> {
  const found: ProcessInfo[] = [];
  let pid = process.ppid;
  while (pid > 0) {
    const info = await readProcess(pid).catch(() => null);
    if (info === null) break;
    found.push(info);
    pid = info.parentPid;
  }
  return found;
}

/** Returns true if the command line is that of a package runner. */
export function isLauncher(argv: readonly string[]): boolean {
  const [program = "", ...args] = argv;
  if (LAUNCHER.test(basename(program))) return true;
  const script = args.find((arg) => !arg.startsWith("-"));
  return NODE.test(basename(program)) && script !== undefined && LAUNCHER.test(basename(script));
}

/** Returns true if pnpm runs from npx's cache but the npx that started it has already exited. */
export function hasNpxExited(
  launchers: readonly Pick<ProcessInfo, "argv">[],
  runner: string | undefined,
): boolean {
  if (launchers.length === 0 || runner?.includes("/_npx/") !== true) return false;
  return !launchers.some(({ argv }) => argv.some((arg) => /^np[mx]\b/.test(basename(arg))));
}

async function areAlive(launchers: readonly ProcessInfo[]): Promise<boolean> {
  const alive = launchers.map(async (launcher) => {
    // If the process cannot be read now, assume that it is alive until the next poll.
    const now = await readProcess(launcher.pid).catch(() => launcher);
    return now?.started === launcher.started;
  });
  return (await Promise.all(alive)).every(Boolean);
}
