/**
 * Errors as clients meet them: etcd's code and text, and in the trailing metadata
 * `raftarium-outcome: failed` (it has not taken effect and never will) or `unknown`, and where a
 * program may act on it, `raftarium-reason`; for people, what to do: `raftarium-advice`.
 */
import { Metadata, status as Status, type ServiceError } from "@grpc/grpc-js";
import { ADVICE, REFUSALS, type KvErrorCode, type KvFailure } from "@raftarium/kv";
import type { DoubtReason, FailureReason, NodeApi, RequestEnd } from "@raftarium/node";
import { StatusError } from "@raftarium/grpc";
import { ADVICE_HEADER, OUTCOME_HEADER, REASON_HEADER } from "@raftarium/protocol/refusal";
import type { RefusalReason } from "@raftarium/protocol/refusal";
import { exclusionText, membershipOf, misplacedText } from "../telemetry/membership-log.ts";

type Outcome = "failed" | "unknown";

function withOutcome(
  code: Status,
  text: string,
  outcome: Outcome,
  reason: RefusalReason | undefined,
  advice: string | undefined = ADVICE[text],
): StatusError {
  const metadata = new Metadata();
  metadata.set(OUTCOME_HEADER, outcome);
  if (reason !== undefined) metadata.set(REASON_HEADER, reason);
  if (advice !== undefined) metadata.set(ADVICE_HEADER, advice);
  return new StatusError(code, text, metadata);
}

/** It has definitely not taken effect. */
export function failed(
  code: Status,
  text: string,
  reason?: RefusalReason,
  advice?: string,
): StatusError {
  return withOutcome(code, text, "failed", reason, advice);
}

/** It may or may not have taken effect, and we will not send it again. */
export function unknown(
  text: string,
  code: Status = Status.UNAVAILABLE,
  reason?: RefusalReason,
): StatusError {
  return withOutcome(code, text, "unknown", reason);
}

/** `raftarium-outcome` of an error that came from another node; null: it has none. */
export function outcomeOf(error: Pick<ServiceError, "metadata">): Outcome | null {
  const [value] = error.metadata?.get(OUTCOME_HEADER) ?? [];
  return value === "failed" || value === "unknown" ? value : null;
}

/** `raftarium-reason` of an error that came from another node, whatever it is. */
export function reasonOf(error: Pick<ServiceError, "metadata">): RefusalReason | undefined {
  const [value] = error.metadata?.get(REASON_HEADER) ?? [];
  return value === undefined ? undefined : (String(value) as RefusalReason);
}

/** `raftarium-advice` of an error, from here or from another node. */
export function adviceOf(error: Pick<ServiceError, "metadata">): string | undefined {
  return error.metadata?.get(ADVICE_HEADER)[0]?.toString();
}

export const TEXT = REFUSALS;

const CODES: Readonly<Record<KvErrorCode, Status>> = {
  "invalid-argument": Status.INVALID_ARGUMENT,
  "out-of-range": Status.OUT_OF_RANGE,
  "not-found": Status.NOT_FOUND,
  "permission-denied": Status.PERMISSION_DENIED,
  "failed-precondition": Status.FAILED_PRECONDITION,
  "resource-exhausted": Status.RESOURCE_EXHAUSTED,
};

export function kvFailure({ code, message }: KvFailure): StatusError {
  return failed(CODES[code], message);
}

/**
 * Why this node can't serve, if it was removed or takes no part; null: it is a member, or may yet
 * become one. The error makes clients turn to other nodes that they know.
 */
export function removalOf(node: Pick<NodeApi<unknown>, "status">): StatusError | null {
  const status = node.status();
  const { id, exclusion, configuration } = status;
  if (membershipOf(status) === "removed") {
    // An id without an address is only remembered, so that nobody gets it again.
    const others = Object.entries(configuration.addresses)
      .filter(([nodeId, address]) => Number(nodeId) !== id && address !== "")
      .map(([, address]) => address);
    const names = others.length === 0 ? "" : `, such as ${others.join(", ")}`;
    const text =
      `raftarium: node ${id} was removed from the cluster; ask one of its members${names} ` +
      "(to take part again this node needs an empty data directory and a new id)";
    return failed(Status.UNAVAILABLE, text, "removed");
  }
  const misplaced = misplacedText(status);
  if (misplaced !== null) return failed(Status.UNAVAILABLE, `raftarium: node ${id} ${misplaced}`);
  if (exclusion === undefined) return null;
  const text = `raftarium: node ${id} ${exclusionText(exclusion, id)}`;
  // Others may be members, as after a removal.
  return failed(Status.UNAVAILABLE, text, exclusion === "superseded" ? "removed" : undefined);
}

const FAILURES: Readonly<Record<FailureReason, readonly [Status, string]>> = {
  "no-leader": [Status.UNAVAILABLE, TEXT.noLeader],
  "not-leader": [Status.UNAVAILABLE, TEXT.notLeader],
  transferring: [Status.UNAVAILABLE, TEXT.noLeader],
  "leader-changed": [Status.UNAVAILABLE, TEXT.leaderChanged],
  "timed-out": [Status.UNAVAILABLE, TEXT.timedOut],
  stopped: [Status.UNAVAILABLE, TEXT.stopped],
  overloaded: [Status.RESOURCE_EXHAUSTED, TEXT.tooManyRequests],
  "disk-full": [Status.RESOURCE_EXHAUSTED, TEXT.noSpace],
  "configuration-pending": [Status.UNAVAILABLE, TEXT.changing],
  invalid: [
    Status.FAILED_PRECONDITION,
    "cannot change the membership: expected a change that fits the members as they are",
  ],
};

const DOUBTS: Readonly<Record<DoubtReason, string>> = {
  "leader-failed": TEXT.leaderFailed,
  "connection-lost": TEXT.connectionLost,
  "timed-out": TEXT.timedOut,
  stopped: TEXT.stopped,
};

/** The request has not taken effect, for this reason. */
export function failureOf(reason: FailureReason): StatusError {
  return failed(...FAILURES[reason]);
}

/** Nobody knows whether it has, for this reason. */
export function doubtOf(reason: DoubtReason): StatusError {
  return unknown(DOUBTS[reason]);
}

/** What people read of a request that ended so. */
export function endOf(error: StatusError): RequestEnd {
  const detail = [error.details, adviceOf(error) ?? []].flat().join(": ");
  return { outcome: outcomeOf(error) ?? "unknown", detail };
}
