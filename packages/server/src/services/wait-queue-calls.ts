/**
 * Converts a wait queue's operations to KV requests, and the KV responses back to the store's
 * types.
 */
import type { MessageInitShape } from "@bufbuild/protobuf";
import {
  COMPARE_RESULTS,
  SORT_ORDERS,
  SORT_TARGETS,
  type DeleteRangeRequest,
  type LineTxn,
  type PutRequest,
  type RangeRequest,
} from "@raftarium/kv";
import type * as Kv from "@raftarium/kv";
import {
  Compare_CompareTarget as Target,
  type Compare_CompareResult as Result,
  type KV,
  type RangeRequest_SortOrder as Order,
  type RangeRequest_SortTarget as Sort,
  type RangeResponse,
  type TxnResponse,
} from "@raftarium/protocol/etcd";

export function toRangeRequest(
  request: RangeRequest,
): MessageInitShape<typeof KV.method.range.input> {
  const { key, rangeEnd = NO_END, limit = 0, maxCreateRevision = 0 } = request;
  return {
    key,
    rangeEnd,
    limit: BigInt(limit),
    maxCreateRevision: BigInt(maxCreateRevision),
    sortOrder: SORT_ORDERS.indexOf(request.sortOrder ?? "none") as Order,
    sortTarget: SORT_TARGETS.indexOf(request.sortTarget ?? "key") as Sort,
  };
}

export function toTxnRequest(txn: LineTxn): MessageInitShape<typeof KV.method.txn.input> {
  return {
    compare: txn.compare.map(({ key, result, target, operand }) => ({
      key,
      result: COMPARE_RESULTS.indexOf(result) as Result,
      target: target === "create" ? Target.CREATE : Target.MOD,
      targetUnion: {
        case: target === "create" ? "createRevision" : "modRevision",
        value: BigInt(operand),
      },
    })),
    success: txn.success.map(toRequestOp),
    failure: txn.failure.map(toRequestOp),
  };
}

function toRequestOp(operation: PutRequest | DeleteRangeRequest | RangeRequest) {
  const { kind, key } = operation;
  if (kind === "range") {
    return { request: { case: "requestRange" as const, value: toRangeRequest(operation) } };
  }
  if (kind === "delete-range") {
    return { request: { case: "requestDeleteRange" as const, value: { key } } };
  }
  const { value, lease = 0n } = operation;
  return { request: { case: "requestPut" as const, value: { key, value, lease } } };
}

export function fromRangeResponse({ header, kvs, more, count }: RangeResponse): Kv.RangeResponse {
  const found = kvs.map((kv) => ({
    ...kv,
    createRevision: Number(kv.createRevision),
    modRevision: Number(kv.modRevision),
    version: Number(kv.version),
  }));
  const revision = Number(header?.revision ?? 0n);
  return { kind: "range", revision, kvs: found, more, count: Number(count) };
}

/** Converts a txn response. Only its range results are kept, because wait queues use no others. */
export function fromTxnResponse({ header, succeeded, responses }: TxnResponse): Kv.TxnResponse {
  const read = responses.flatMap(({ response }) =>
    response.case === "responseRange" ? [fromRangeResponse(response.value)] : [],
  );
  return { kind: "txn", revision: Number(header?.revision ?? 0n), succeeded, responses: read };
}

const NO_END = new Uint8Array(0);
