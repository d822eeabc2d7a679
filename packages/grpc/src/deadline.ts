/** Parses a client's deadline from the `grpc-timeout` header. */
import type { IncomingHttpHeaders } from "node:http";

/** The length of each `grpc-timeout` unit in milliseconds. */
const UNITS: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1000,
  m: 1,
  u: 0.001,
  n: 0.000_001,
};

/**
 * Returns the deadline in milliseconds since the epoch, or Infinity if the client set none. The
 * client is responsible for canceling a call that exceeds its deadline.
 */
export function parseDeadline(headers: IncomingHttpHeaders): number {
  const timeout = String(headers["grpc-timeout"] ?? "");
  const ms = Number(timeout.slice(0, -1)) * (UNITS[timeout.slice(-1)] ?? Number.NaN);
  return timeout === "" || Number.isNaN(ms) ? Infinity : Date.now() + ms;
}
