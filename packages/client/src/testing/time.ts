/** Helpers that make tests of deadlines independent of the host's speed. */
import type { Transport } from "@connectrpc/connect";
import { onTestFinished, vi } from "vitest";
import type { Endpoint } from "../calls.ts";

/**
 * Makes `performance.now()` advance by one millisecond per call until the test ends, so that
 * several attempts fit before a deadline even on a slow host. Returns a function that reads the
 * clock without advancing it.
 */
export function useSteppingClock(): () => number {
  let nowMs = 0;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => (nowMs += 1));
  onTestFinished(() => clock.mockRestore());
  return () => nowMs;
}

/** Wraps an endpoint so that it ignores the timeout of each attempt. */
export function withoutTimeout({ name, transport }: Endpoint): Endpoint {
  const unary: Transport["unary"] = (method, signal, _timeoutMs, headers, request) =>
    transport.unary(method, signal, undefined, headers, request);
  return { name, transport: { ...transport, unary } };
}
