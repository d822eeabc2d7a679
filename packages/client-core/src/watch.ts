/** Decides whether a watch resumes after its stream has failed, and at which revision. */
import type { WatchResponse } from "@raftarium/protocol/etcd";
import { RpcError, Status } from "@raftarium/protocol/rpc";
import { isFromLearner } from "./outcome.ts";

/** The node canceled the watch for a reason that a retry at another node would not fix. */
export class CanceledError extends Error {}

/**
 * Thrown if revisions that the watch had not yet delivered were compacted. To recover, read the
 * keys and watch from the revision after that of the read.
 */
export class CompactedError extends CanceledError {
  /** The oldest revision at which a watch can start. */
  readonly revision: bigint;

  constructor(revision: bigint) {
    super(`cannot continue the watch: the history before revision ${revision} has been compacted`);
    this.revision = revision;
  }
}

/** Each change of users or roles outdates a JWT, even one that was just issued. */
export const OUTDATED_TOKEN_ERROR = "etcdserver: revision of auth store is old";
/**
 * The errors that mean that the token is stale, so the request can be retried after a new login.
 */
export const STALE_TOKEN_ERRORS: readonly string[] = [
  "etcdserver: invalid auth token",
  OUTDATED_TOKEN_ERROR,
];
/** Matches the prefix of the cancel reason of a watch that lacks a login or a permission. */
const GO_ERROR_PREFIX = /^rpc error: code = \w+ desc = /;
/** Asks a node to end a stream or a wait once it has lost its leader, and so misses new changes. */
export const REQUIRE_LEADER = { hasleader: "true" };
/** The status codes with which a stream ends when its node shuts down or is killed. */
const RETRYABLE_CODES = new Set<number>([
  Status.UNAVAILABLE,
  Status.CANCELLED,
  Status.INTERNAL,
  Status.UNKNOWN,
  Status.ABORTED,
  Status.DEADLINE_EXCEEDED,
]);

export function mayResumeAfter(error: {
  readonly code: number;
  readonly details?: string;
}): boolean {
  return RETRYABLE_CODES.has(error.code) || isFromLearner(error);
}

/**
 * Returns the revision at which to resume after this response. Throws if the node canceled the
 * watch.
 */
export function resumeRevision(response: WatchResponse, next: bigint): bigint {
  const { canceled, compactRevision, cancelReason, header, created, events } = response;
  if (canceled) {
    if (compactRevision > 0n) throw new CompactedError(compactRevision);
    const reason = cancelReason.replace(GO_ERROR_PREFIX, "");
    // Report an expired auth token as a retryable error, because the client logs in again for the
    // next stream.
    if (STALE_TOKEN_ERRORS.includes(reason)) throw new RpcError(Status.UNAVAILABLE, reason);
    throw new CanceledError(reason);
  }
  const last = events.at(-1)?.kv?.modRevision;
  if (last !== undefined) return last + 1n;
  const following = (header?.revision ?? 0n) + 1n;
  // A resumed watch is created before its backlog is sent, so its creation proves no progress.
  if (created) return next === 0n ? following : next;
  // A progress response follows all events up to its revision, but its node may be behind the client.
  return following > next ? following : next;
}
