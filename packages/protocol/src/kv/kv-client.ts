/** The inverse of kv.ts, for callers of the KV service: encodes requests and decodes responses. */
import type { MessageInitShape } from "@bufbuild/protobuf";
import { COMPARE_RESULTS, COMPARE_TARGETS, SORT_ORDERS, SORT_TARGETS } from "@raftarium/kv";
import type * as Kv from "@raftarium/kv";
import type * as Etcd from "../gen/etcdserverpb/rpc_pb.ts";
import type { KeyValue } from "../gen/mvccpb/kv_pb.ts";
import { OPERAND_FIELDS } from "./kv.ts";

export function toRangeRequest(
  range: Kv.RangeRequest,
): MessageInitShape<typeof Etcd.RangeRequestSchema> {
  return {
    ...range,
    limit: BigInt(range.limit ?? 0),
    revision: BigInt(range.revision ?? 0),
    minModRevision: BigInt(range.minModRevision ?? 0),
    maxModRevision: BigInt(range.maxModRevision ?? 0),
    minCreateRevision: BigInt(range.minCreateRevision ?? 0),
    maxCreateRevision: BigInt(range.maxCreateRevision ?? 0),
    sortOrder: SORT_ORDERS.indexOf(range.sortOrder ?? "none") as Etcd.RangeRequest_SortOrder,
    sortTarget: SORT_TARGETS.indexOf(range.sortTarget ?? "key") as Etcd.RangeRequest_SortTarget,
  };
}

export function toTxnRequest(txn: Kv.TxnRequest): MessageInitShape<typeof Etcd.TxnRequestSchema> {
  return {
    compare: txn.compare.map((compare) => ({
      ...compare,
      result: COMPARE_RESULTS.indexOf(compare.result) as Etcd.Compare_CompareResult,
      target: COMPARE_TARGETS.indexOf(compare.target) as Etcd.Compare_CompareTarget,
      targetUnion: toOperand(compare),
    })),
    success: txn.success.map(toRequestOp),
    failure: txn.failure.map(toRequestOp),
  };
}

function toOperand({ target, operand }: Kv.Compare): Etcd.Compare["targetUnion"] {
  if (target === "value") return { case: target, value: operand };
  return { case: target === "lease" ? target : OPERAND_FIELDS[target], value: BigInt(operand) };
}

function toRequestOp(operation: Kv.Operation): MessageInitShape<typeof Etcd.RequestOpSchema> {
  switch (operation.kind) {
    case "range":
      return { request: { case: "requestRange", value: toRangeRequest(operation) } };
    case "put":
      return { request: { case: "requestPut", value: operation } };
    case "delete-range":
      return { request: { case: "requestDeleteRange", value: operation } };
    case "txn":
      return { request: { case: "requestTxn", value: toTxnRequest(operation) } };
  }
}

export type WireKvResponse = NonNullable<Etcd.ResponseOp["response"]["value"]>;

export function fromKvResponse(wire: WireKvResponse): Kv.OperationResponse {
  const revision = Number(wire.header?.revision ?? 0n);
  switch (wire.$typeName) {
    case "etcdserverpb.RangeResponse": {
      const kvs = wire.kvs.map(fromKeyValue);
      return { kind: "range", revision, kvs, more: wire.more, count: Number(wire.count) };
    }
    case "etcdserverpb.PutResponse":
      return { kind: "put", revision, prevKv: wire.prevKv ? fromKeyValue(wire.prevKv) : null };
    case "etcdserverpb.DeleteRangeResponse": {
      const prevKvs = wire.prevKvs.map(fromKeyValue);
      return { kind: "delete-range", revision, deleted: Number(wire.deleted), prevKvs };
    }
    case "etcdserverpb.TxnResponse": {
      const responses = wire.responses.map(({ response }) => fromKvResponse(response.value!));
      return { kind: "txn", revision, succeeded: wire.succeeded, responses };
    }
  }
}

export function fromKeyValue(kv: KeyValue): Kv.KeyValue {
  return {
    ...kv,
    createRevision: Number(kv.createRevision),
    modRevision: Number(kv.modRevision),
    version: Number(kv.version),
  };
}
