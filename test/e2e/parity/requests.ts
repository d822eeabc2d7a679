/**
 * Sends key-value requests to a server as etcd messages and normalizes the responses for
 * comparison.
 */
import { Metadata, status as Status, type Client, type ServiceError } from "@grpc/grpc-js";
import {
  create,
  fromJson,
  toJson,
  type DescMessage,
  type DescMethodUnary,
  type MessageInitShape,
  type MessageShape,
} from "@bufbuild/protobuf";
import type { KeyCommand, Compare, Operation, RangeRequest, TxnRequest } from "@raftarium/kv";
import {
  Compare_CompareResult,
  Compare_CompareTarget,
  KV,
  Lease,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  type CompareSchema,
  type RequestOpSchema,
} from "@raftarium/protocol/etcd";
import { callUnary, httpPathsOf } from "@raftarium/grpc";
import { TOKEN_HEADER } from "@raftarium/protocol/headers";

/** The protocol of a request: gRPC, or HTTP with JSON on the same port. */
export type Protocol = "grpc" | "json";

/**
 * Calls `method` and returns the response as JSON with the server-specific header fields blanked.
 * Returns the status code and message if the call fails.
 */
export async function callNormalized<I extends DescMessage, O extends DescMessage>(
  client: Client,
  method: DescMethodUnary<I, O>,
  request: MessageInitShape<I>,
  protocol: Protocol = "grpc",
  token?: string,
): Promise<unknown> {
  try {
    const response =
      protocol === "grpc"
        ? await callUnary(client, method, request, { metadata: metadataWith(token) })
        : await callByJson(client, method, request, token);
    const json = toJson(method.output, response) as { header?: object };
    return { ...json, header: { ...json.header, clusterId: "", memberId: "", raftTerm: "" } };
  } catch (error) {
    const { code, details } = error as ServiceError;
    return { code: Status[code], details };
  }
}

function metadataWith(token: string | undefined): Metadata {
  const metadata = new Metadata();
  if (token !== undefined) metadata.set(TOKEN_HEADER, token);
  return metadata;
}

/**
 * Calls `method` through the HTTP/JSON API. On failure, throws an error with the same fields as a
 * gRPC error.
 */
async function callByJson<I extends DescMessage, O extends DescMessage>(
  client: Client,
  method: DescMethodUnary<I, O>,
  request: MessageInitShape<I>,
  token: string | undefined,
): Promise<MessageShape<O>> {
  const host = client.getChannel().getTarget().replace(/^dns:/, "");
  const body = toJson(method.input, create(method.input, request), { useProtoFieldName: true });
  const response = await fetch(`http://${host}${httpPathsOf(method)[0]}`, {
    method: "POST",
    headers: token === undefined ? {} : { authorization: token },
    body: JSON.stringify(body),
  });
  const json = (await response.json()) as { readonly code: number; readonly message: string };
  if (!response.ok) throw Object.assign(new Error(), { code: json.code, details: json.message });
  return fromJson(method.output, json);
}

export function sendKvRequest(
  client: Client,
  request: KeyCommand | RangeRequest,
  protocol: Protocol = "grpc",
): Promise<unknown> {
  switch (request.kind) {
    case "range":
      return callNormalized(client, KV.method.range, rangeToWire(request), protocol);
    case "put":
      return callNormalized(client, KV.method.put, request, protocol);
    case "delete-range":
      return callNormalized(client, KV.method.deleteRange, request, protocol);
    case "txn":
      return callNormalized(client, KV.method.txn, txnToWire(request), protocol);
    case "compact":
      return callNormalized(
        client,
        KV.method.compact,
        { revision: BigInt(request.revision) },
        protocol,
      );
    case "lease-grant": {
      const grant = { ID: request.id, TTL: BigInt(request.ttl) };
      return callNormalized(client, Lease.method.leaseGrant, grant, protocol);
    }
    case "lease-revoke":
      return callNormalized(client, Lease.method.leaseRevoke, { ID: request.id }, protocol);
  }
}

const SORT_ORDERS = {
  none: RangeRequest_SortOrder.NONE,
  ascend: RangeRequest_SortOrder.ASCEND,
  descend: RangeRequest_SortOrder.DESCEND,
};
const SORT_TARGETS = {
  key: RangeRequest_SortTarget.KEY,
  version: RangeRequest_SortTarget.VERSION,
  create: RangeRequest_SortTarget.CREATE,
  mod: RangeRequest_SortTarget.MOD,
  value: RangeRequest_SortTarget.VALUE,
};
const RESULTS = {
  equal: Compare_CompareResult.EQUAL,
  greater: Compare_CompareResult.GREATER,
  less: Compare_CompareResult.LESS,
  "not-equal": Compare_CompareResult.NOT_EQUAL,
};
const TARGETS = {
  version: Compare_CompareTarget.VERSION,
  create: Compare_CompareTarget.CREATE,
  mod: Compare_CompareTarget.MOD,
  value: Compare_CompareTarget.VALUE,
  lease: Compare_CompareTarget.LEASE,
};

function rangeToWire(request: RangeRequest): MessageInitShape<typeof KV.method.range.input> {
  const { key, rangeEnd = new Uint8Array(0), keysOnly = false, countOnly = false } = request;
  const { sortTarget = "key", sortOrder = "none" } = request;
  // If a request has a sort target but no sort order, etcd applies the limit before sorting. Set an
  // explicit order, so that etcd and Raftarium return the same keys.
  const order = sortTarget !== "key" && sortOrder === "none" ? "ascend" : sortOrder;
  return {
    key,
    rangeEnd,
    keysOnly,
    countOnly,
    limit: BigInt(request.limit ?? 0),
    revision: BigInt(request.revision ?? 0),
    sortOrder: SORT_ORDERS[order],
    sortTarget: SORT_TARGETS[sortTarget],
    minModRevision: BigInt(request.minModRevision ?? 0),
    maxModRevision: BigInt(request.maxModRevision ?? 0),
    minCreateRevision: BigInt(request.minCreateRevision ?? 0),
    maxCreateRevision: BigInt(request.maxCreateRevision ?? 0),
  };
}

function txnToWire(txn: TxnRequest): MessageInitShape<typeof KV.method.txn.input> {
  return {
    compare: txn.compare.map(compareToWire),
    success: txn.success.map(operationToWire),
    failure: txn.failure.map(operationToWire),
  };
}

function compareToWire(compare: Compare): MessageInitShape<typeof CompareSchema> {
  const { key, rangeEnd = new Uint8Array(0), target } = compare;
  const common = {
    key,
    rangeEnd,
    result: RESULTS[compare.result],
    target: TARGETS[target],
  };
  if (compare.target === "value") {
    return { ...common, targetUnion: { case: "value", value: compare.operand } };
  }
  if (compare.target === "lease") {
    return { ...common, targetUnion: { case: "lease", value: compare.operand } };
  }
  const cases = {
    version: "version",
    create: "createRevision",
    mod: "modRevision",
  } as const;
  const operand = BigInt(compare.operand);
  return { ...common, targetUnion: { case: cases[compare.target], value: operand } };
}

function operationToWire(operation: Operation): MessageInitShape<typeof RequestOpSchema> {
  switch (operation.kind) {
    case "range":
      return { request: { case: "requestRange", value: rangeToWire(operation) } };
    case "put":
      return { request: { case: "requestPut", value: operation } };
    case "delete-range":
      return { request: { case: "requestDeleteRange", value: operation } };
    case "txn":
      return { request: { case: "requestTxn", value: txnToWire(operation) } };
  }
}

/**
 * Returns true if the request could crash etcd, which happens in two cases:
 * - A put keeps the value or lease of a key that the same txn has deleted.
 * - Since etcd 3.6, a txn deletes and recreates a key. A later compaction at that revision then
 *   crashes.
 */
export function crashesEtcd(request: KeyCommand | RangeRequest, minor: number): boolean {
  if (request.kind !== "txn") return false;
  const { success, failure } = request;
  return (
    putsDeletedKey(request) && (minor >= 6 || [...success, ...failure].some(keepsValueOrLease))
  );
}

/** Returns true if a branch puts a key inside an unbounded range that it also deletes, which etcd allows. */
function putsDeletedKey({ success, failure }: TxnRequest): boolean {
  return [success, failure].some((branch) =>
    branch.some(
      (one, at) =>
        (one.kind === "txn" && putsDeletedKey(one)) ||
        flatten([one]).some((put) =>
          flatten(branch.toSpliced(at, 1)).some((other) => deletesPut(other, put)),
        ),
    ),
  );
}

function flatten(operations: readonly Operation[]): Operation[] {
  return operations.flatMap((each) =>
    each.kind === "txn" ? flatten([...each.success, ...each.failure]) : [each],
  );
}

function deletesPut(deletion: Operation, put: Operation): boolean {
  if (deletion.kind !== "delete-range" || put.kind !== "put") return false;
  const isUnbounded = deletion.rangeEnd?.length === 1 && deletion.rangeEnd[0] === 0;
  return isUnbounded && Buffer.compare(deletion.key, put.key) <= 0;
}

function keepsValueOrLease(operation: Operation): boolean {
  if (operation.kind === "txn") {
    return [...operation.success, ...operation.failure].some(keepsValueOrLease);
  }
  return (
    operation.kind === "put" && (operation.ignoreValue === true || operation.ignoreLease === true)
  );
}
