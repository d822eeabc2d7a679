/** Tests the time limit of a node's shutdown. */
import { expect, onTestFinished, test, vi } from "vitest";
import { shutDownOnSignals } from "./shutdown.ts";

test("a stuck shutdown exits after 2.8 seconds, which do not include the step before it", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const exit = vi.spyOn(process, "exit").mockReturnValue(undefined as never);
  const on = vi.spyOn(process, "on").mockReturnValue(process);
  onTestFinished(() => [exit, on].forEach((spy) => spy.mockRestore()));
  shutDownOnSignals({
    log: { info: vi.fn() } as never,
    node: { status: () => ({ role: "follower" }) } as never,
    // A pod may take this long to leave its cluster.
    beforeShutdown: () => new Promise((resolve) => setTimeout(resolve, 45_000)),
    close: () => new Promise(() => {}),
    keepRunning: true,
  });
  on.mock.calls.find(([event]) => event === "SIGTERM")![1]();
  await vi.advanceTimersByTimeAsync(45_000 + 2799);
  expect(exit).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1);
  expect(exit).toHaveBeenCalledExactlyOnceWith(1);
});
