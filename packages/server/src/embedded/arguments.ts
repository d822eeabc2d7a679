/** Validates the arguments of an embedded node's methods, before a call can take effect. */
import { RaftError } from "@raftarium/services";
import { findArgumentProblem, formatValue } from "@raftarium/state-machine";
import type { NodeEvents, QueryOptions, StopOptions } from "./api.ts";

export const REQUEST_OPTIONS: readonly string[] = ["signal", "timeoutMs"];

const EVENTS: Readonly<Record<keyof NodeEvents, true>> = {
  leadership: true,
  applied: true,
  restored: true,
  version: true,
  diverged: true,
  tied: true,
  disputed: true,
  follower: true,
  membership: true,
  excluded: true,
  stall: true,
  error: true,
  close: true,
};

export function refuseArgument(action: string, problem: string | null): void {
  if (problem !== null) throw new RaftError("invalid", "failed", `cannot ${action}: ${problem}`);
}

/**
 * @param extra the arguments after the method's last parameter
 * @throws RaftError if an argument would be ignored, or if a common option is invalid
 */
export function checkArguments(
  action: string,
  extra: readonly unknown[],
  options?: QueryOptions,
  names = REQUEST_OPTIONS,
): void {
  refuseArgument(action, findArgumentProblem(extra, options, names) ?? findValueProblem(options));
}

function findValueProblem(options: QueryOptions | undefined): string | null {
  if (options === undefined) return null;
  const { signal, timeoutMs, serializable } = options;
  if (timeoutMs !== undefined && !(typeof timeoutMs === "number" && timeoutMs > 0))
    return `expected timeoutMs to be a number above 0, got ${formatValue(timeoutMs)}`;
  // `instanceof` would refuse a signal from a test runner's realm.
  if (signal !== undefined && typeof signal?.addEventListener !== "function")
    return `expected signal to be an AbortSignal, got ${formatValue(signal)}`;
  if (serializable !== undefined && typeof serializable !== "boolean")
    return `expected serializable to be true or false, got ${formatValue(serializable)}`;
  return null;
}

/** Checks the arguments of `on`, `once` and `off`. The symbols of `node:events` are accepted too. */
export function checkListenerArguments(name: string | symbol, extra: readonly unknown[]): void {
  const action = `listen for ${formatValue(name)}`;
  checkArguments(action, extra);
  if (typeof name === "symbol" || Object.hasOwn(EVENTS, name)) return;
  refuseArgument(action, `expected one of the events ${Object.keys(EVENTS).join(", ")}`);
}

/** Returns the timeout that `stop` has got, if any. It may also be the listener of a signal or of an event. */
export function readStopTimeout(options: unknown, extra: readonly unknown[]): number | undefined {
  const isSignalName = typeof options === "string" && /^SIG[A-Z\d]+$/.test(options);
  if (isSignalName || typeof (options as Event | undefined)?.preventDefault === "function")
    return undefined;
  refuseArgument("stop", findArgumentProblem(extra, options, ["timeoutMs"]));
  const { timeoutMs } = (options ?? {}) as StopOptions;
  if (timeoutMs !== undefined && !(typeof timeoutMs === "number" && timeoutMs >= 0))
    refuseArgument(
      "stop",
      `expected timeoutMs to be a number from 0 up, got ${formatValue(timeoutMs)}`,
    );
  return timeoutMs;
}
