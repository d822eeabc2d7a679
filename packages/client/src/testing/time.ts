/** Helpers that make tests of deadlines independent of the host's speed. */
import type { Transport } from "@connectrpc/connect";
import { onTestFinished, vi } from "vitest";
import type { Endpoint } from "../calls.ts";

/**
 * Makes `performance.now()` advance by one millisecond for each item of `attempts` until the test
 * ends. Reading the clock does not advance it, because the timers of earlier tests read it too.
 */
export function useAttemptClock(attempts: readonly unknown[]): void {
  const clock = vi.spyOn(performance, "now").mockImplementation(() => attempts.length);
  onTestFinished(() => clock.mockRestore());
}

/** Wraps an endpoint so that it ignores the timeout of each attempt. */
export function withoutTimeout({ name, transport }: Endpoint): Endpoint {
  const unary: Transport["unary"] = (method, signal, _timeoutMs, headers, request) =>
    transport.unary(method, signal, undefined, headers, request);
  return { name, transport: { ...transport, unary } };
}
