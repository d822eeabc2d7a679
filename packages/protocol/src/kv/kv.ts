/**
 * Converts between etcd's KV messages and the types of the key-value state machine. 64-bit integers
 * are clamped to the safe integer range, which no revision ever exceeds.
 */
import type { MessageInitShape } from "@bufbuild/protobuf";
import { COMPARE_RESULTS, COMPARE_TARGETS, ERRORS, SORT_ORDERS, SORT_TARGETS } from "@raftarium/kv";
import type * as Kv from "@raftarium/kv";
import type * as Etcd from "../gen/etcdserverpb/rpc_pb.ts";
import type { KeyValueSchema } from "../gen/mvccpb/kv_pb.ts";

export { prefixEnd } from "@raftarium/kv";

/** The identity and term of the responding node, which go into every response header. */
export interface ResponderIdentity {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly raftTerm: bigint;
}

export function rangeFromWire(wire: Etcd.RangeRequest): Kv.RangeRequest | Kv.KvFailure {
  const sortOrder = SORT_ORDERS[wire.sortOrder];
  const sortTarget = SORT_TARGETS[wire.sortTarget];
  if (sortOrder === undefined || sortTarget === undefined) return ERRORS.invalidSortOption;
  return {
    kind: "range",
    key: wire.key,
    rangeEnd: wire.rangeEnd,
    limit: toSafeInteger(wire.limit),
    revision: toSafeInteger(wire.revision),
    sortOrder,
    sortTarget,
    keysOnly: wire.keysOnly,
    countOnly: wire.countOnly,
    minModRevision: toSafeInteger(wire.minModRevision),
    maxModRevision: toSafeInteger(wire.maxModRevision),
    minCreateRevision: toSafeInteger(wire.minCreateRevision),
    maxCreateRevision: toSafeInteger(wire.maxCreateRevision),
  };
}

export function putFromWire(wire: Etcd.PutRequest): Kv.PutRequest {
  const { key, value, prevKv, ignoreValue, ignoreLease, lease } = wire;
  return { kind: "put", key, value, prevKv, ignoreValue, ignoreLease, lease };
}

export function deleteRangeFromWire(wire: Etcd.DeleteRangeRequest): Kv.DeleteRangeRequest {
  return { kind: "delete-range", key: wire.key, rangeEnd: wire.rangeEnd, prevKv: wire.prevKv };
}

export function compactFromWire(wire: Etcd.CompactionRequest): Kv.CompactRequest {
  return { kind: "compact", revision: toSafeInteger(wire.revision) };
}

export function txnFromWire(wire: Etcd.TxnRequest): Kv.TxnRequest | Kv.KvFailure {
  const compare = convertAll(wire.compare, compareFromWire);
  if ("ok" in compare) return compare;
  const success = convertAll(wire.success, operationFromWire);
  if ("ok" in success) return success;
  const failure = convertAll(wire.failure, operationFromWire);
  if ("ok" in failure) return failure;
  return { kind: "txn", compare, success, failure };
}

function convertAll<From, To extends object>(
  items: readonly From[],
  convert: (item: From) => To | Kv.KvFailure,
): readonly To[] | Kv.KvFailure {
  const converted: To[] = [];
  for (const item of items) {
    const result = convert(item);
    if ("ok" in result) return result;
    converted.push(result);
  }
  return converted;
}

function operationFromWire({ request }: Etcd.RequestOp): Kv.Operation | Kv.KvFailure {
  switch (request.case) {
    case "requestRange":
      return rangeFromWire(request.value);
    case "requestPut":
      return putFromWire(request.value);
    case "requestDeleteRange":
      return deleteRangeFromWire(request.value);
    case "requestTxn":
      return txnFromWire(request.value);
    case undefined:
      return ERRORS.keyNotFound;
  }
}

function compareFromWire(wire: Etcd.Compare): Kv.Compare | Kv.KvFailure {
  const { key, rangeEnd, targetUnion } = wire;
  const result = COMPARE_RESULTS[wire.result];
  const target = COMPARE_TARGETS[wire.target];
  if (result === undefined || target === undefined) {
    return {
      ok: false,
      code: "invalid-argument",
      message:
        `cannot compare: expected a result of 0 to ${COMPARE_RESULTS.length - 1} and a target of 0 to ` +
        `${COMPARE_TARGETS.length - 1}, got ${wire.result} and ${wire.target}`,
    };
  }
  // A comparison's operand must be set in the field that matches its target. Otherwise the operand
  // counts as zero.
  if (target === "value") {
    const operand = targetUnion.case === "value" ? targetUnion.value : new Uint8Array(0);
    return { key, rangeEnd, result, target, operand };
  }
  if (target === "lease") {
    const operand = targetUnion.case === "lease" ? targetUnion.value : 0n;
    return { key, rangeEnd, result, target, operand };
  }
  const { case: field, value } = targetUnion;
  const fits = field === OPERAND_FIELDS[target] && typeof value === "bigint";
  return { key, rangeEnd, result, target, operand: fits ? toSafeInteger(value) : 0 };
}

export const OPERAND_FIELDS = {
  version: "version",
  create: "createRevision",
  mod: "modRevision",
} as const;

export function rangeToWire(
  response: Kv.RangeResponse,
  responder: ResponderIdentity,
): MessageInitShape<typeof Etcd.RangeResponseSchema> {
  return {
    header: headerToWire(response.revision, responder),
    kvs: response.kvs.map(keyValueToWire),
    more: response.more,
    count: BigInt(response.count),
  };
}

export function putToWire(
  response: Kv.PutResponse,
  responder: ResponderIdentity,
): MessageInitShape<typeof Etcd.PutResponseSchema> {
  const header = headerToWire(response.revision, responder);
  if (response.prevKv === null) return { header };
  return { header, prevKv: keyValueToWire(response.prevKv) };
}

export function compactToWire(
  response: Kv.CompactResponse,
  responder: ResponderIdentity,
): MessageInitShape<typeof Etcd.CompactionResponseSchema> {
  return { header: headerToWire(response.revision, responder) };
}

export function headerToWire(
  revision: number,
  responder: ResponderIdentity,
): MessageInitShape<typeof Etcd.ResponseHeaderSchema> {
  const { clusterId, memberId, raftTerm } = responder;
  return { clusterId, memberId, revision: BigInt(revision), raftTerm };
}

export function keyValueToWire(kv: Kv.KeyValue): MessageInitShape<typeof KeyValueSchema> {
  return {
    key: kv.key,
    value: kv.value,
    createRevision: BigInt(kv.createRevision),
    modRevision: BigInt(kv.modRevision),
    version: BigInt(kv.version),
    lease: kv.lease ?? 0n,
  };
}

const SAFE_MAX = BigInt(Number.MAX_SAFE_INTEGER);

function toSafeInteger(value: bigint): number {
  if (value > SAFE_MAX) return Number.MAX_SAFE_INTEGER;
  return value < -SAFE_MAX ? Number.MIN_SAFE_INTEGER : Number(value);
}
