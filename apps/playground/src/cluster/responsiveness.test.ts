/** Tests which processes are reported as not responding. */
import type { ProcessView } from "@raftarium/supervisor";
import { expect, onTestFinished, test, vi } from "vitest";
import { monitorResponsiveness } from "./responsiveness.ts";

const RUNNING = {
  address: "",
  health: "running",
  pid: 1,
  incarnation: 1,
  cause: "",
  lastWords: "",
} as const;

test("only a running process is reported as silent, and as running once it responds", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const processes: ProcessView[] = [0, 1, 2, 3].map((nodeId) => ({ ...RUNNING, nodeId }));
  const responses: (() => void)[] = [];
  const reports: string[] = [];
  const stop = monitorResponsiveness(
    () => processes,
    (nodeId) =>
      new Promise<void>((resolve) => (nodeId === 0 ? resolve() : responses.push(resolve))),
    ({ nodeId, health }) => reports.push(`${nodeId} ${health}`),
  );
  await vi.advanceTimersByTimeAsync(3000);
  processes[1] = { ...processes[1]!, health: "paused" };
  await vi.advanceTimersByTimeAsync(20_000);
  processes[2] = { ...processes[2]!, health: "crashed" };
  for (const respond of responses) respond();
  await vi.advanceTimersByTimeAsync(0);
  stop();
  expect(reports).toEqual(["2 silent", "3 silent", "3 running"]);
});

test("a process has more time for its first response than for later ones", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const processes = [{ ...RUNNING, nodeId: 1 }];
  const reports: string[] = [];
  const ping = () => new Promise((resolve) => setTimeout(resolve, 8500));
  onTestFinished(
    monitorResponsiveness(
      () => processes,
      ping,
      ({ health }) => reports.push(health),
    ),
  );
  await vi.advanceTimersByTimeAsync(10_000);
  expect(reports).toEqual([]);
  await vi.advanceTimersByTimeAsync(6000);
  expect(reports).toEqual(["silent"]);
});
