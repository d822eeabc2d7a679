/** Tests when the command of `lock` gets SIGTERM. */
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { runLockedCommand } from "./locked-command.ts";

afterEach(() => void vi.restoreAllMocks());

/** Runs a command that no signal has reached, under a paused clock. */
function start() {
  const causes = {
    interrupted: new AbortController(),
    terminated: new AbortController(),
    lost: new AbortController(),
  };
  onTestFinished(() => causes.lost.abort());
  const ended = runLockedCommand("sleep", ["600"], {
    fence: 1n,
    interrupted: causes.interrupted.signal,
    terminated: causes.terminated.signal,
    lost: causes.lost.signal,
    warn: () => {},
  });
  const kill = vi.spyOn(process, "kill");
  return { ...causes, ended, kill, clock: vi.spyOn(performance, "now").mockReturnValue(0) };
}

test("after SIGINT or SIGHUP, the command has 10 seconds, and then gets SIGTERM", async ({
  skip,
}) => {
  skip(process.platform === "win32", "Windows has no signals");
  const { interrupted, ended, kill, clock } = start();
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

test.for(["terminated", "lost"] as const)(
  "the command gets SIGTERM without waiting for its cleanup once `%s` is aborted",
  async (cause, { skip }) => {
    skip(process.platform === "win32", "Windows has no signals");
    const command = start();
    command.interrupted.abort();
    await expect.poll(() => command.clock).toHaveBeenCalled();
    command[cause].abort();
    await command.ended;
    expect(command.kill).toHaveBeenCalledWith(expect.any(Number), "SIGTERM");
  },
);
