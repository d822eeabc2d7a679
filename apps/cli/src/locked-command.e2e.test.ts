/** Tests the time that the command of `lock` gets for cleaning up. */
import { listProcesses, readProcess } from "@raftarium/system/process-table";
import { expect, onTestFinished, test, vi } from "vitest";
import { runLockedCommand } from "./locked-command.ts";

/** Returns the process that the tool starts to learn whether a signal was for the whole job. */
async function findWitness(): Promise<number> {
  for (const { pid, parentPid } of listProcesses() ?? [])
    if (parentPid === process.pid && (await readProcess(pid))?.argv[0] === "cat") return pid;
  return expect.fail("expected a child process that runs cat");
}

test("a command that outlives a signal for the whole job has 10 seconds, and then gets SIGTERM", async ({
  skip,
}) => {
  skip(process.platform === "win32", "Windows has no signals");
  const [interrupted, lost] = [new AbortController(), new AbortController()];
  onTestFinished(() => lost.abort());
  const options = { fence: 1n, interrupted: interrupted.signal, lost: lost.signal, warn: () => {} };
  const ended = runLockedCommand("sleep", ["600"], options);
  process.kill(await vi.waitFor(findWitness, 60_000), "SIGINT");
  const kill = vi.spyOn(process, "kill");
  const clock = vi.spyOn(performance, "now").mockReturnValue(0);
  onTestFinished(() => [kill, clock].forEach((spy) => spy.mockRestore()));
  interrupted.abort();
  await expect.poll(() => clock).toHaveBeenCalled();
  clock.mockClear().mockReturnValue(9999);
  await expect.poll(() => clock).toHaveBeenCalled();
  expect(kill).not.toHaveBeenCalled();
  // Timers of earlier tests read the clock too, so the deadline may have been set only now.
  let nowMs = 0;
  clock.mockImplementation(() => (nowMs += 10_000));
  await ended;
  expect(kill).toHaveBeenCalledWith(expect.any(Number), "SIGTERM");
});
