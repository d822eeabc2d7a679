/** Tests how long a command may continue after a signal. */
import { expect, onTestFinished, test, vi } from "vitest";
import { withStopSignal } from "./stop-signal.ts";

/** Starts a command that never finishes, and interrupts it after it has run for an hour. */
function interruptCommand() {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const exit = vi.spyOn(process, "exit").mockReturnValue(undefined as never);
  const on = vi.spyOn(process, "on").mockReturnValue(process);
  onTestFinished(() => [exit, on].forEach((spy) => spy.mockRestore()));
  void withStopSignal(() => new Promise(() => {}));
  const interrupt = (): void => on.mock.calls.find(([event]) => event === "SIGINT")![1]("SIGINT");
  vi.advanceTimersByTime(3_600_000);
  interrupt();
  return { exit, interrupt };
}

test("a command has 10 seconds after a signal to save its results", () => {
  const { exit } = interruptCommand();
  vi.advanceTimersByTime(9999);
  expect(exit).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1);
  expect(exit).toHaveBeenCalledExactlyOnceWith(130);
});

test("a repeated signal ends a command at once, unless it follows the first within a second", () => {
  const { exit, interrupt } = interruptCommand();
  vi.advanceTimersByTime(1000);
  interrupt();
  expect(exit).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1);
  interrupt();
  expect(exit).toHaveBeenCalledExactlyOnceWith(130);
});
