/** Tests which of the listed processes the watchdog kills. */
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { expect, onTestFinished, test, vi } from "vitest";
import { startCommandWatchdog } from "./command-watchdog.ts";
import { listProcesses, readProcess } from "./process-table.ts";

function startProcess() {
  const child = spawn("cat");
  onTestFinished(() => void child.kill("SIGKILL"));
  const listed = listProcesses()!.find(({ pid }) => pid === child.pid)!;
  return { child, listed, exited: once(child, "exit") };
}

test("the watchdog spares a process that has reused a listed pid", async () => {
  const [member, stranger] = [startProcess(), startProcess()];
  const watchdog = startCommandWatchdog(randomUUID())!;
  watchdog.update([member.listed, { ...stranger.listed, started: "1" }]);
  watchdog.close();
  expect(await member.exited).toEqual([null, "SIGKILL"]);
  stranger.child.stdin.end();
  expect(await stranger.exited).toEqual([0, null]);
});

test("the watchdog kills the listed processes even if Node.js cannot be started", async () => {
  const members = [startProcess(), startProcess()];
  const execPath = vi.spyOn(process, "execPath", "get").mockReturnValue("/nowhere/node");
  const watchdog = startCommandWatchdog(randomUUID())!;
  execPath.mockRestore();
  watchdog.update(members.map(({ listed }) => listed));
  watchdog.close();
  for (const { exited } of members) expect(await exited).toEqual([null, "SIGKILL"]);
});

test("the watchdog's command line names neither Node.js nor the package, so `pkill -f` misses it", async () => {
  const marker = randomUUID();
  onTestFinished(startCommandWatchdog(marker)!.dismiss);
  // Node.js does not promise that /proc shows a child's new command line when `spawn` returns.
  const commandLine = await vi.waitFor(async () => {
    const children = listProcesses()!.filter(({ parentPid }) => parentPid === process.pid);
    const details = await Promise.all(children.map(({ pid }) => readProcess(pid)));
    const lines = details.map((info) => info?.argv.join(" "));
    expect(lines.join()).toContain(marker);
    return lines.find((line) => line?.includes(marker));
  }, 10_000);
  expect(commandLine).not.toMatch(/node|raftarium|kill-command/i);
});
