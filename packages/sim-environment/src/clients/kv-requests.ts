/** Chooses the RPC for a command of the key-value store. */
import type { DescMethodUnary } from "@bufbuild/protobuf";
import type { KeyCommand, KvResponse, RangeRequest } from "@raftarium/kv";
import { KV, Lease, type ResponseHeader } from "@raftarium/protocol/etcd";
import {
  fromKvResponse,
  toRangeRequest,
  toTxnRequest,
  type WireKvResponse,
} from "@raftarium/protocol/kv-client";

export type KvRequest = KeyCommand | (RangeRequest & { readonly serializable?: boolean });

export function rpcOf(request: KvRequest): {
  method: DescMethodUnary;
  message: object;
} {
  switch (request.kind) {
    case "range":
      return { method: KV.method.range, message: toRangeRequest(request) };
    case "put":
      return { method: KV.method.put, message: request };
    case "delete-range":
      return { method: KV.method.deleteRange, message: request };
    case "txn":
      return { method: KV.method.txn, message: toTxnRequest(request) };
    case "compact":
      return { method: KV.method.compact, message: { revision: BigInt(request.revision) } };
    case "lease-grant":
      return {
        method: Lease.method.leaseGrant,
        message: { ID: request.id, TTL: BigInt(request.ttl) },
      };
    case "lease-revoke":
      return { method: Lease.method.leaseRevoke, message: { ID: request.id } };
  }
}

export function responseOf({ kind }: KvRequest, message: object): KvResponse {
  if (kind !== "compact" && kind !== "lease-grant" && kind !== "lease-revoke")
    return fromKvResponse(message as WireKvResponse);
  return {
    kind,
    revision: Number((message as { header: ResponseHeader }).header.revision),
  };
}
