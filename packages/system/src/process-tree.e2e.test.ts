/** Tests which processes count as a command's when its caller shares the process group. */
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { expect, onTestFinished, test, vi } from "vitest";
import { ProcessTree, trySendSignal } from "./process-tree.ts";

test("a child without the marker is still found after a signal has ended its parent", async () => {
  vi.useFakeTimers({ toFake: ["setInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  const processes = new ProcessTree({ marker: randomUUID() }, { sharesGroup: true });
  const command = spawn("sh", ["-c", "read line; sleep 60 & echo $!; wait"]);
  processes.track(command.pid!, new AbortController().signal);
  command.stdin.end();
  const childPid = Number(String(await once(command.stdout, "data")));
  onTestFinished(() => void trySendSignal(childPid, "SIGKILL"));
  vi.advanceTimersByTime(1000);
  command.kill();
  await once(command, "exit");
  expect(processes.pids()).toEqual([childPid]);
});
