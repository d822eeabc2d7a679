/** How long a client waits, as its headers say. */
import type { IncomingHttpHeaders } from "node:http";

/** Milliseconds. */
const UNITS: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1000,
  m: 1,
  u: 0.001,
  n: 0.000_001,
};

/** Infinite if the client set none. The client itself ends a call that takes longer. */
export function deadlineIn(headers: IncomingHttpHeaders): number {
  const timeout = String(headers["grpc-timeout"] ?? "");
  const ms = Number(timeout.slice(0, -1)) * (UNITS[timeout.slice(-1)] ?? Number.NaN);
  return timeout === "" || Number.isNaN(ms) ? Infinity : Date.now() + ms;
}
