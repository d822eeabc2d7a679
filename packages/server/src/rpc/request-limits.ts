/** Derives the limits on the shape of each kind of request from the node's settings. */
import type { DescMessage } from "@bufbuild/protobuf";
import { DEFAULT_REQUEST_LIMITS, type RequestLimits } from "@raftarium/grpc";
import { DEFAULT_LIMITS, ERRORS } from "@raftarium/kv";
import { TxnRequestSchema } from "@raftarium/protocol/etcd";
import type { HostedStateMachine } from "@raftarium/services";

/**
 * The allowance on top of `requestBytesMax`, as in etcd. The services check the exact limit after
 * decoding, and a low limit for writes must not prevent logins.
 */
const PAYLOAD_ALLOWANCE_BYTES = 512 * 1024;
/**
 * The number of fields that any txn may have. Nesting multiplies the operations, so the length of
 * the lists alone does not bound the cost. 64 nested txns of 64 puts each have about half as many.
 */
export const TXN_FIELDS_MIN = 32_768;
/** A flat txn needs at most this many fields for a compare and two operations. */
export const FLAT_TXN_FIELDS_PER_OPERATION = 40;

export function requestLimitsOf(desc: DescMessage, hosted: HostedStateMachine): RequestLimits {
  const { requestBytesMax, txnOperationsMax } =
    hosted.kind === "kv"
      ? hosted.limits
      : { ...DEFAULT_LIMITS, requestBytesMax: hosted.commandBytesMax };
  const limits = {
    ...DEFAULT_REQUEST_LIMITS,
    payloadBytesMax: requestBytesMax + PAYLOAD_ALLOWANCE_BYTES,
    tooLargeText: ERRORS.requestTooLarge.message,
  };
  if (desc !== TxnRequestSchema) return limits;
  return {
    ...limits,
    elementsMax: txnOperationsMax,
    fieldsMax: Math.max(TXN_FIELDS_MIN, FLAT_TXN_FIELDS_PER_OPERATION * txnOperationsMax),
    tooWideText: ERRORS.tooManyOperations.message,
  };
}
