/** Controls the inactivity timers of sockets and streams, which fake timers do not reach. */
import type { Socket } from "node:net";
import { onTestFinished, vi } from "vitest";

/** A socket or an HTTP/2 stream. */
export type Timed = Pick<Socket, "emit"> & { setTimeout(timeoutMs: number): unknown };

/**
 * Replaces the prototype's `setTimeout` until the test ends. Returns a function that fires the timers
 * which would expire after the given time without activity.
 */
export function fakeInactivity(prototype: Timed): (idleMs: number) => void {
  const timeoutsMs = new Map<Timed, number>();
  const spy = vi.spyOn(prototype, "setTimeout");
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(function (this: Timed, timeoutMs: number, onTimeout?: () => void) {
    if (onTimeout !== undefined) (this as Socket).once("timeout", onTimeout);
    timeoutsMs.set(this, timeoutMs);
    return this;
  });
  return (idleMs) => {
    for (const [timed, timeoutMs] of timeoutsMs)
      if (timeoutMs > 0 && timeoutMs <= idleMs) timed.emit("timeout");
  };
}
