/** Tests which of the listed processes the watchdog kills. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, onTestFinished, test, vi } from "vitest";
import {
  listProcesses,
  readProcess,
  type ListedProcess,
  type ProcessInfo,
} from "./process-table.ts";
import { startWatchdog } from "./watchdog.ts";

function startProcess() {
  const child = spawn("cat");
  onTestFinished(() => void child.kill("SIGKILL"));
  const listed = listProcesses()!.find(({ pid }) => pid === child.pid)!;
  return { child, listed, exited: once(child, "exit") };
}

test("the watchdog spares a process that has reused a listed pid", async () => {
  const [member, stranger] = [startProcess(), startProcess()];
  startWatchdog({ known: [member.listed, { ...stranger.listed, started: "1" }] }).close();
  expect(await member.exited).toEqual([null, "SIGKILL"]);
  stranger.child.stdin.end();
  expect(await stranger.exited).toEqual([0, null]);
});

test("the watchdog kills the listed processes even if Node.js cannot be started", async () => {
  const members = [startProcess(), startProcess()];
  const execPath = vi.spyOn(process, "execPath", "get").mockReturnValue("/nowhere/node");
  const watchdog = startWatchdog();
  execPath.mockRestore();
  watchdog.update({ known: members.map(({ listed }) => listed) });
  watchdog.close();
  for (const { exited } of members) expect(await exited).toEqual([null, "SIGKILL"]);
});

test("the watchdog needs no shell on Windows", async () => {
  const member = startProcess();
  const platform = vi.spyOn(process, "platform", "get").mockReturnValue("win32");
  const watchdog = startWatchdog({ known: [member.listed] });
  platform.mockRestore();
  watchdog.close();
  expect(await member.exited).toEqual([null, "SIGKILL"]);
});

/** Node.js does not promise that /proc shows a child's new command line when `spawn` returns. */
function findNewWatchdog(earlier: readonly ListedProcess[]): Promise<ProcessInfo> {
  return vi.waitFor(async () => {
    const children = listProcesses()!.filter(
      ({ pid, parentPid }) => parentPid === process.pid && !earlier.some((old) => old.pid === pid),
    );
    const details = await Promise.all(children.map(({ pid }) => readProcess(pid)));
    const found = details.find((info) => info?.argv.includes("watchdog"));
    expect(found).toBeDefined();
    return found!;
  }, 10_000);
}

test("the watchdog's command line names neither Node.js nor the package, so `pkill -f` misses it", async () => {
  const earlier = listProcesses()!;
  const watchdog = startWatchdog();
  onTestFinished(() => watchdog.dismiss());
  const { argv } = await findNewWatchdog(earlier);
  expect(argv.join(" ")).not.toMatch(/node|raftarium|watchdog-main/i);
});

test("a killed watchdog is replaced by one that knows the processes", async () => {
  const member = startProcess();
  const earlier = listProcesses()!;
  const watchdog = startWatchdog({ known: [member.listed] });
  const { pid } = await findNewWatchdog(earlier);
  const withFirst = listProcesses()!;
  process.kill(pid, "SIGKILL");
  await findNewWatchdog(withFirst);
  watchdog.close();
  expect(await member.exited).toEqual([null, "SIGKILL"]);
});
