/**
 * Parses the session headers that deduplicate a write, and converts session failures to gRPC
 * errors.
 */
import { Status, type RpcError, type Caller } from "@raftarium/protocol/rpc";
import type { NodeApi, SessionNotice, SessionPosition } from "@raftarium/node";
import {
  ANSWERED_HEADER,
  SEQUENCE_HEADER,
  SESSION_CLUSTER_HEADER,
  SESSION_HEADER,
} from "@raftarium/protocol/headers";
import { ERROR_MESSAGES, failed, unknown } from "../base/errors.ts";

/**
 * Returns the write's position in its session, null if it has no session, or an error if a header
 * is invalid.
 */
export function sessionPositionOf(caller: Caller): SessionPosition | RpcError | null {
  if (caller.header(SESSION_HEADER) === undefined) return null;
  const session = numberOf(caller, SESSION_HEADER, 1);
  const sequence = numberOf(caller, SEQUENCE_HEADER, 1);
  const answeredThrough = numberOf(caller, ANSWERED_HEADER, 0);
  if (typeof session === "string") return failed(Status.INVALID_ARGUMENT, session);
  if (typeof sequence === "string") return failed(Status.INVALID_ARGUMENT, sequence);
  if (typeof answeredThrough === "string") return failed(Status.INVALID_ARGUMENT, answeredThrough);
  return { session, sequence, answeredThrough };
}

export type IdentifiedNode = Pick<NodeApi<unknown>, "basicStatus" | "configuration" | "senderTo">;

/** Returns a leader's cluster id. A cluster that has logged none is about to take its leader's directory id. */
export function sessionClusterIdOf(node: IdentifiedNode): number {
  return (
    node.configuration().identities?.clusterId ?? node.senderTo(node.basicStatus().id).directoryId
  );
}

/** Returns true if another cluster opened the caller's session, such as an earlier one at this address. */
export function isForeignSession(caller: Caller, node: IdentifiedNode): boolean {
  const clusterId = Number(caller.header(SESSION_CLUSTER_HEADER) ?? 0);
  return clusterId !== 0 && clusterId !== sessionClusterIdOf(node);
}

/**
 * Returns a header's numeric value, or an error message. A missing header counts as 0 if `min` is
 * 0.
 */
function numberOf(caller: Caller, header: string, min: number): number | string {
  const text = caller.header(header);
  const value = text === undefined && min === 0 ? 0 : Number(text ?? Number.NaN);
  if (Number.isSafeInteger(value) && value >= min) return value;
  return `${header}: expected a whole number from ${min} up, got ${text ?? "nothing"}`;
}

/**
 * Returns the error for a write that the session table rejected. An earlier attempt may have been
 * applied.
 */
export function sessionErrorOf(notice: SessionNotice): RpcError {
  switch (notice.session) {
    case "expired":
      return unknown(ERROR_MESSAGES.sessionExpired, Status.FAILED_PRECONDITION, "session-not-open");
    case "forgotten":
      return unknown(ERROR_MESSAGES.answerForgotten, Status.ALREADY_EXISTS);
    case "malformed":
    case "opened":
    case "closed":
      return failed(Status.INTERNAL, `expected the result of a write, got ${notice.session}`);
  }
}
