/** Classifies the result of a call as ok, definitely failed, or unknown. */
import type { FailureCause } from "./call-state.ts";
import { OUTCOME_HEADER, REASON_HEADER } from "@raftarium/protocol/refusal";
import { Status, statusName, type RpcError } from "@raftarium/protocol/rpc";

export type Outcome<Value> =
  | {
      readonly outcome: "ok";
      readonly value: Value;
      /** The name of the endpoint that responded. */
      readonly endpoint: string;
      readonly attempts: number;
    }
  | Failure;

export interface Failure {
  /**
   * `failed` means that the request has not taken effect and never will. `unknown` means that it
   * may have taken effect or may still do so, which only a read can determine.
   */
  readonly outcome: "failed" | "unknown";
  /** The name of the gRPC status code, such as `unavailable`, or `rejected` for a proposal. */
  readonly code: string;
  readonly message: string;
  /** A human-readable suggestion from the node on how to fix the error. */
  readonly advice?: string;
  /** The name of the endpoint of the last attempt. */
  readonly endpoint: string;
  readonly attempts: number;
  /** The result, log index and term of a proposal whose code is `rejected`. */
  readonly result?: Uint8Array;
  readonly index?: bigint;
  readonly term?: bigint;
}

/** The error of one attempt, from the node or from the connection. */
export interface AttemptError extends Pick<RpcError, "code" | "details" | "trailers"> {
  /** True if no connection was established. */
  readonly isUnsent?: boolean;
  /** True if the transport guarantees that the node has not processed the request. */
  readonly isUnprocessed?: boolean;
}

/** Formats a failure's message, followed by the node's advice if there is any. */
export function formatCallFailure({
  message,
  advice,
}: {
  readonly message: string;
  readonly advice?: string | null;
}): string {
  return typeof advice === "string" ? `${message}: ${advice}` : message;
}

/** The status codes with which a server rejects a request without applying it. */
const REJECTION_CODES: ReadonlySet<Status> = new Set([
  Status.INVALID_ARGUMENT,
  Status.NOT_FOUND,
  Status.ALREADY_EXISTS,
  Status.PERMISSION_DENIED,
  Status.FAILED_PRECONDITION,
  Status.OUT_OF_RANGE,
  Status.UNIMPLEMENTED,
  Status.UNAUTHENTICATED,
]);

/**
 * Returns whether a write attempt that ended with `error` definitely failed or has an unknown
 * outcome.
 *
 * @param measureRequest returns the size of the encoded request in bytes
 */
export function outcomeOfAttempt(
  error: AttemptError,
  measureRequest?: () => number,
): "failed" | "unknown" {
  const outcome = error.trailers[OUTCOME_HEADER];
  if (outcome === "failed" || outcome === "unknown") return outcome;
  // A proxy that uses grpc-go has the same error for the response of a write that was applied.
  const bytes = /^grpc: received message larger than max \((\d+)/.exec(error.details)?.[1];
  if (bytes !== undefined && Number(bytes) !== measureRequest?.()) return "unknown";
  if (error.isUnprocessed === true || isTooLargeForNode(error) || isFromLearner(error))
    return "failed";
  return REJECTION_CODES.has(error.code) ? "failed" : "unknown";
}

/** Classifies the error of an attempt for the retry policy. */
export function causeOfAttempt(error: AttemptError): FailureCause {
  const { code } = error;
  if (isFromLearner(error)) return "temporary";
  if (error.trailers[REASON_HEADER] === "session-not-open" || code === Status.ALREADY_EXISTS)
    return "session-lost";
  // Only these two codes prove that the state machine rejected the command. A node may send any
  // other code without consulting the log, for example for an expired token.
  if (code === Status.NOT_FOUND || code === Status.OUT_OF_RANGE) return "state-machine";
  const isPermanent =
    isTooLargeForNode(error) ||
    isTooLargeForClient(error) ||
    code === Status.DATA_LOSS ||
    error.trailers[REASON_HEADER] === "no-result" ||
    REJECTION_CODES.has(code);
  return isPermanent ? "permanent" : "temporary";
}

/** Returns true if a learner of etcd refused the call. The status code depends on etcd's version. */
export function isFromLearner({ details }: { readonly details?: string }): boolean {
  return details === "etcdserver: rpc not supported for learner";
}

/**
 * Returns true if grpc-js or grpc-go rejected a message for its size, in which case the trailers
 * carry no outcome. Connect uses a different error for a response that is too large for the client.
 */
function isTooLargeForNode(error: AttemptError): boolean {
  return (
    error.code === Status.RESOURCE_EXHAUSTED &&
    /^(Received|grpc: received) message larger than max/.test(error.details)
  );
}

/** Returns true if Connect discarded a response for its size, as it would after any retry. */
function isTooLargeForClient({ code, details }: AttemptError): boolean {
  return code === Status.RESOURCE_EXHAUSTED && details.includes("configured readMaxBytes");
}

/** Returns the readable name of a status code, such as `deadline exceeded`. */
export function nameOfCode(code: number): string {
  return code === Status.CANCELLED
    ? "canceled"
    : statusName(code).toLowerCase().replaceAll("_", " ");
}
