/**
 * Extracts the intent of a command: the writes it would make, as structured data for the web UI and
 * the checkers.
 */
import { labelOf } from "@raftarium/bytes";
import type { CommandIntent, KeyWrite } from "@raftarium/observer";
import { decodeCommand } from "../codec/command.ts";
import { isPrefixRange, isWholeStore } from "../key-range.ts";
import type { Command, KeyRange, Operation } from "../types.ts";
import { describeCommand, describeRequest, type Format } from "./describe.ts";

/** A txn with more writes than this gets no intent (a summary of its writes). */
const WRITES_MAX = 16;

/**
 * Returns a summary of the writes that an encoded command would make, or undefined if the command
 * is malformed or has too many writes.
 */
export function intentOfCommand(bytes: Uint8Array): CommandIntent | undefined {
  const command = decodeCommand(bytes);
  if ("ok" in command) return undefined;
  const [intent, label] = [intentOf(command), describeRequest(command)];
  // Fast path: both formats agree on short text without escapes.
  const isSame = /^[^\\]{0,64}$/u.test(label) || label === describeCommand(bytes);
  return intent === undefined || isSame ? intent : { ...intent, label };
}

/**
 * Returns a summary of the writes that a decoded request would make, or undefined if it has too
 * many writes.
 */
export function intentOf(
  request: Command | Operation,
  format: Format = labelOf,
): CommandIntent | undefined {
  if (writeCount(request) > WRITES_MAX) return undefined;
  const intent = { writes: writesOf(request, format), conditional: isConditional(request) };
  const lease = leaseOf(request);
  return lease === undefined ? intent : { ...intent, leaseId: lease.toString(16) };
}

/** Returns the first lease id that a request refers to. */
function leaseOf(request: Command | Operation): bigint | undefined {
  switch (request.kind) {
    case "lease-grant":
    case "lease-revoke":
      return request.id;
    case "put":
      // A decoded put without a lease has the lease id 0.
      return request.lease === 0n ? undefined : request.lease;
    case "txn":
      return request.success.map(leaseOf).find((lease) => lease !== undefined);
    default:
      return undefined;
  }
}

function writeCount(request: Command | Operation): number {
  if (request.kind !== "txn")
    return request.kind === "put" || request.kind === "delete-range" ? 1 : 0;
  return [...request.success, ...request.failure].reduce(
    (sum, inner) => sum + writeCount(inner),
    0,
  );
}

function writesOf(request: Command | Operation, format: Format): readonly KeyWrite[] {
  switch (request.kind) {
    case "put": {
      const value = request.ignoreValue === true ? null : format(request.value);
      return [{ key: format(request.key), scope: "one", deletes: false, value }];
    }
    case "delete-range":
      return [{ ...scopeOf(request, format), deletes: true, value: null }];
    case "txn":
      return [...request.success, ...request.failure].flatMap((each) => writesOf(each, format));
    case "range":
    case "compact":
    case "users":
    case "alarm":
    case "lease-grant":
    // Report no writes for a revocation, because the lease's keys are known only when the command
    // is applied.
    case "lease-revoke":
      return [];
  }
}

function isConditional(request: Command | Operation): boolean {
  if (request.kind !== "txn") return false;
  return request.compare.length > 0 || request.success.some(isConditional);
}

function scopeOf(range: KeyRange, format: Format): Pick<KeyWrite, "key" | "scope"> {
  if (range.rangeEnd === undefined || range.rangeEnd.length === 0) {
    return { key: format(range.key), scope: "one" };
  }
  if (isWholeStore(range)) return { key: "", scope: "prefix" };
  return { key: format(range.key), scope: isPrefixRange(range) ? "prefix" : "range" };
}
