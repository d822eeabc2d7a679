/** Tests that a process detects the exit of the package runners that started it. */
import { spawn, type ChildProcess } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { isLauncher, hasNpxExited } from "./launchers.ts";
import { readProcessWithPs, readProcess } from "./process-table.ts";

const program = fileURLToPath(import.meta.resolve("./testing/ended-with-launchers.ts"));
/**
 * A fake launcher that runs its arguments as a command. It forwards no signals, just as npx does
 * not forward SIGTERM.
 */
const RUNNER = `
require("node:child_process").spawn(process.argv[2], process.argv.slice(3), { stdio: "inherit" });
setInterval(() => {}, 60_000);
`;
let directory = "";

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), "raftarium-launch-"));
  for (const name of ["npx", "pnpm", "other"])
    writeFileSync(join(directory, `${name}.cjs`), RUNNER);
});

interface Started {
  /** The outermost process of the chain. */
  readonly top: ChildProcess;
  /** Returns the next line printed by the test program or by any of its launchers. */
  readonly line: () => Promise<string>;
}

/**
 * Starts the test program under a chain of launchers, outermost first, and waits until it is ready.
 */
async function start(
  ancestors: readonly string[],
  ...args: string[]
): Promise<Started & { readonly pid: number }> {
  const [first, ...rest] = [
    ...ancestors.flatMap((name) =>
      name.startsWith("sh")
        ? ["sh", "-c", name === "sh &" ? '"$@" & wait' : '"$@" 2>&1 && :', "sh"]
        : [process.execPath, join(directory, `${name}.cjs`)],
    ),
    process.execPath,
    program,
  ];
  // Use a separate process group, so that cleanup also kills the processes that outlive the
  // outermost one.
  const top = spawn(first, [...rest, ...args], {
    stdio: ["ignore", "pipe", "inherit"],
    detached: true,
  });
  onTestFinished(() => void process.kill(-(top.pid ?? 0), "SIGKILL"));
  const lines: string[] = [];
  const waiting: ((line: string) => void)[] = [];
  top.stdout.setEncoding("utf8").on("data", (text: string) => {
    for (const line of text.trim().split("\n")) {
      const next = waiting.shift();
      if (next === undefined) lines.push(line);
      else next(line);
    }
  });
  const line = (): Promise<string> =>
    new Promise((resolve) => {
      const firstLine = lines.shift();
      if (firstLine === undefined) waiting.push(resolve);
      else resolve(firstLine);
    });
  return { top, line, pid: Number(await line()) };
}

test.each(["SIGTERM", "SIGKILL"] as const)(
  "sending %s to npx ends a program that runs below it through a shell and pnpm",
  async (signal) => {
    const { top, line } = await start(["npx", "sh", "pnpm"]);
    top.kill(signal);
    expect(await line()).toBe("ends");
  },
);

test("a program keeps running when a shell or another ancestor that is not a launcher exits", async () => {
  const { top, line, pid } = await start(["other", "sh", "pnpm"]);
  const pnpm = await parentOf(pid);
  const shell = await parentOf(pnpm);
  top.kill("SIGKILL");
  process.kill(shell, "SIGKILL");
  await expect.poll(() => parentOf(pnpm)).not.toBe(shell);
  await expectToKeepRunning(pid, line);
  process.kill(pnpm, "SIGKILL");
  expect(await line()).toBe("ends");
});

test("a background program outlives its script's launcher, but not a launcher within the script", async () => {
  const { top, line, pid } = await start(["pnpm", "sh &", "npx"], "--background");
  const npx = await parentOf(pid);
  const shell = await parentOf(npx);
  process.kill(shell, "SIGKILL");
  await expect.poll(() => readProcess(shell)).toBeNull();
  top.kill("SIGKILL");
  await expectToKeepRunning(pid, line);
  process.kill(npx, "SIGKILL");
  expect(await line()).toBe("ends");
});

test.each([
  ["alone", "sh &"],
  ["with a shell that runs nothing in the background", "sh"],
])(
  "a program that may run in the background ends if its launcher is killed %s",
  async (how, shell) => {
    const { top, line, pid } = await start(["npx", shell], "--background");
    if (how !== "alone") process.kill(await parentOf(pid), "SIGTERM");
    top.kill("SIGKILL");
    expect(await line()).toBe("ends");
  },
);

async function expectToKeepRunning(pid: number, line: Started["line"]): Promise<void> {
  process.kill(pid, "SIGUSR2");
  expect(await line()).toBe("still here");
}

async function parentOf(pid: number): Promise<number> {
  return (await readProcess(pid))?.parentPid ?? 0;
}

test.each([
  ["npm exec pnpm@12 start", true],
  ["/usr/local/bin/pnpm start", true],
  ["node /usr/lib/node_modules/pnpm/bin/pnpm.cjs start", true],
  ["/opt/bin/node --no-warnings /usr/lib/npm/bin/npx-cli.js pnpm start", true],
  ["sh -c 'pnpm' start", false],
  ["node /usr/lib/node_modules/.bin/raftarium --port 0", true],
  ["bash", false],
  ["node test/support/run.ts pnpm", false],
  ["vim npm", false],
])("isLauncher for the command line '%s' returns %s", (commandLine, expected) => {
  expect(isLauncher(commandLine.split(" "))).toBe(expected);
});

test("if pnpm runs from the npx cache, an npx that exited before the program started is detected", () => {
  const pnpm = { argv: ["pnpm", "start"] };
  const npx = { argv: ["npm", "exec", "pnpm@12", "start"] };
  const fetched = "/home-of/someone/.npm/_npx/9c70/node_modules/pnpm/pnpm";
  expect(hasNpxExited([pnpm], fetched)).toBe(true);
  expect(hasNpxExited([pnpm, npx], fetched)).toBe(false);
  expect(hasNpxExited([pnpm], "/usr/bin/pnpm")).toBe(false);
  expect(hasNpxExited([], fetched)).toBe(false);
  expect(hasNpxExited([pnpm], undefined)).toBe(false);
});

test("ps and /proc both report the parent of a live process, and null for an exited one", async () => {
  const own = await readProcess(process.pid);
  expect(own?.parentPid).toBe(process.ppid);
  const byPs = await readProcessWithPs(process.pid);
  expect(byPs).toMatchObject({ pid: process.pid, parentPid: process.ppid });
  expect(await readProcessWithPs(process.pid)).toEqual(byPs);
  const child = spawn(process.execPath, ["--version"], { stdio: "ignore" });
  await new Promise((resolve) => child.once("exit", resolve));
  expect(await readProcess(child.pid ?? 0)).toBeNull();
  expect(await readProcessWithPs(child.pid ?? 0)).toBeNull();
});
