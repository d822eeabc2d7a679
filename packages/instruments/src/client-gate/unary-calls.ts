/** Turns the responses to a client's unary calls into events. */
import { createHash } from "node:crypto";
import { fromBinary } from "@bufbuild/protobuf";
import type { DescMessage, DescMethod, MessageShape } from "@bufbuild/protobuf";
import { Chunks, encodeRequest, encodeResponse, type Call } from "@raftarium/grpc";
import type { ClientEvent, ClientEventOf, KeyChange, KeySpan } from "@raftarium/observer";
import { Election } from "@raftarium/protocol/election";
import {
  KV,
  Lease,
  type DeleteRangeRequest,
  type LeaseRevokeRequest,
  type PutRequest,
  type RangeRequest,
  type TxnRequest,
  type TxnResponse,
} from "@raftarium/protocol/etcd";
import { SESSION_HEADER } from "@raftarium/protocol/headers";
import { Lock } from "@raftarium/protocol/lock";
import { RenewalService } from "@raftarium/protocol/machine";
import type { ClientConnection } from "./connection.ts";
import { KEY_BYTES_MAX, fitsEventKeyLimits, truncatedKeyOf, keySpanOf } from "./key-spans.ts";
import {
  reportRead,
  summarizeDecodedRange,
  summarizeEncodedRange,
  type RangeSummary,
} from "./reads.ts";
import type { ClientReporter } from "./reporter.ts";

/** The events of a larger response are omitted, because decoding it would stall the node. */
const DECODED_BYTES_MAX = 1024 * 1024;

export interface CompletedCall {
  readonly method: DescMethod;
  readonly call: Call;
  /** A message, or its encoding. */
  readonly response: unknown;
  readonly connection: ClientConnection;
  readonly reporter: ClientReporter;
  /** Drops this response, as an injected fault. Null if the client has just lost a response. */
  readonly lose: (() => void) | null;
}

/**
 * Reports a successful call. Call this before the response is sent, because an injected fault may
 * have to drop it.
 */
export function reportUnaryResponse(answered: CompletedCall): void {
  const { method, call, response, connection, reporter } = answered;
  if (method === KV.method.range) {
    if (call.cancelled) return;
    const request = call.request as RangeRequest;
    const summary = summarizeEncodedRange(
      encodeResponse(method.output, response as never),
      request,
    );
    return reportRead(answered, request, summary);
  }
  if (method === KV.method.put || method === KV.method.deleteRange || method === KV.method.txn) {
    return tapWrite(answered);
  }
  if (call.cancelled) return;
  const event = leaseEventOf(answered);
  if (event === null) return;
  connection.whenDelivered(() => {
    if ("key" in event && event.key.length > KEY_BYTES_MAX) reporter.omit("lease");
    else if (reporter.admits("lease")) reporter.report(event);
  });
}

/** Returns a request's key or lease, which is used to recognize a repeat of the request. */
export function requestTargetOf(request: unknown): string {
  const { key, name, ID, compare, success } = request as Partial<
    Pick<TxnRequest, "compare" | "success"> & { key: unknown; name: unknown; ID: bigint }
  >;
  const bytes = key ?? name ?? compare?.[0]?.key;
  if (bytes instanceof Uint8Array) return truncatedKeyOf(bytes);
  const operation = success?.[0]?.request.value;
  return operation === undefined ? String(ID ?? "") : requestTargetOf(operation);
}

function digestOf(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("hex").slice(0, 16);
}

function decode<D extends DescMessage>(desc: D, response: unknown): MessageShape<D> {
  return fromBinary(desc, encodeResponse(desc, response as never));
}

/** The effects of a committed write. */
interface Effects {
  readonly changes: KeyChange[];
  readonly compared: KeySpan[];
  succeeded: boolean;
  revision: number;
}

function tapWrite(answered: CompletedCall): void {
  const { method, call, response, connection, reporter, lose } = answered;
  const isTxn = method === KV.method.txn;
  const isWrite = !isTxn || mayWrite(call.request as TxnRequest);
  const isArmed =
    lose !== null &&
    !call.cancelled &&
    (connection.fault === "lose-response" || (isTxn && connection.fault === "lose-txn-response"));
  const isEncoded = response instanceof Chunks || response instanceof Uint8Array;
  if (isEncoded && response.length > DECODED_BYTES_MAX) {
    if (isTxn) reporter.omit("read");
    if (isWrite) reporter.omit("write");
    return;
  }
  const isAdmitted = isWrite && reporter.admits("write");
  if (!isAdmitted && !isArmed && !isTxn) return;
  const reads: (() => void)[] = [];
  const effects = effectsOf(answered, (request, summary) =>
    reads.push(() => reportRead(answered, request, summary)),
  );
  const isLost = isArmed && effects.changes.length > 0;
  if (isLost) lose();
  if (!call.cancelled) for (const report of reads) report();
  if (!isAdmitted && !isLost) return;
  const isComplete = fitsEventKeyLimits([...effects.changes, ...effects.compared]);
  if (!isComplete) reporter.omit("write");
  // A lost response is always reported, because the playground then ends the fault.
  if (!isComplete && !isLost) return;
  const event: ClientEventOf<"write"> = {
    kind: "write",
    method: isTxn ? "txn" : method === KV.method.put ? "put" : "delete",
    ...effects,
    ...(!isComplete && { changes: [], compared: [] }),
    digest: digestOf(encodeRequest(method.input, call.request as never)),
    response: isLost ? "lost" : connection.delivers && !call.cancelled ? "sent" : "held",
    inSession: call.caller.header(SESSION_HEADER) !== undefined,
  };
  reporter.report(event);
}

function mayWrite({ success, failure }: TxnRequest): boolean {
  return [...success, ...failure].some(({ request }) =>
    request.case === "requestTxn" ? mayWrite(request.value) : request.case !== "requestRange",
  );
}

function effectsOf(
  { method, call: { request }, response }: CompletedCall,
  onRead: (request: RangeRequest, summary: RangeSummary) => void,
): Effects {
  const effects: Effects = { changes: [], compared: [], succeeded: true, revision: 0 };
  const put = ({ key, value, lease }: PutRequest): void => {
    const leaseId = lease === 0n ? "" : lease.toString(16);
    const valueDigest = digestOf(value);
    effects.changes.push({ ...keySpanOf({ key }), deletes: false, leaseId, valueDigest });
  };
  const remove = (range: DeleteRangeRequest, deleted: bigint): void => {
    if (deleted === 0n) return;
    effects.changes.push({ ...keySpanOf(range), deletes: true, leaseId: "", valueDigest: "" });
  };
  const txn = (sent: TxnRequest, { succeeded, responses }: TxnResponse): void => {
    for (const comparison of sent.compare) effects.compared.push(keySpanOf(comparison));
    (succeeded ? sent.success : sent.failure).forEach(({ request: op }, at) => {
      const result = responses[at]?.response;
      if (op.case === "requestPut") put(op.value);
      else if (op.case === "requestDeleteRange" && result?.case === "responseDeleteRange") {
        remove(op.value, result.value.deleted);
      } else if (op.case === "requestTxn" && result?.case === "responseTxn") {
        txn(op.value, result.value);
      } else if (op.case === "requestRange" && result?.case === "responseRange") {
        onRead(op.value, summarizeDecodedRange(result.value, effects.revision));
      }
    });
  };
  if (method === KV.method.put) {
    effects.revision = Number(decode(KV.method.put.output, response).header?.revision ?? 0n);
    put(request as PutRequest);
  } else if (method === KV.method.deleteRange) {
    const { header, deleted } = decode(KV.method.deleteRange.output, response);
    effects.revision = Number(header?.revision ?? 0n);
    remove(request as DeleteRangeRequest, deleted);
  } else {
    const decoded = decode(KV.method.txn.output, response);
    effects.revision = Number(decoded.header?.revision ?? 0n);
    effects.succeeded = decoded.succeeded;
    txn(request as TxnRequest, decoded);
  }
  return effects;
}

function leaseEventOf({ method, call: { request }, response }: CompletedCall): ClientEvent | null {
  switch (method) {
    case Lease.method.leaseGrant: {
      const { ID, TTL } = decode(Lease.method.leaseGrant.output, response);
      return { kind: "lease-granted", leaseId: ID.toString(16), ttlSeconds: Number(TTL) };
    }
    case RenewalService.method.renew: {
      const { ID, TTL } = decode(RenewalService.method.renew.output, response);
      const ttlSeconds = Math.max(0, Number(TTL));
      return { kind: "lease-renewed", leaseId: ID.toString(16), ttlSeconds };
    }
    case Lease.method.leaseRevoke:
      return { kind: "lease-revoked", leaseId: (request as LeaseRevokeRequest).ID.toString(16) };
    case Lock.method.lock: {
      const key = truncatedKeyOf(decode(Lock.method.lock.output, response).key);
      // The key ends with the lease's id, also if the node granted the lease itself.
      return { kind: "lock-acquired", key, leaseId: key.slice(key.lastIndexOf("/") + 1) };
    }
    case Lock.method.unlock:
      return { kind: "lock-released", key: truncatedKeyOf((request as { key: Uint8Array }).key) };
    case Election.method.campaign: {
      const { key, lease } = decode(Election.method.campaign.output, response).leader!;
      return { kind: "lock-acquired", key: truncatedKeyOf(key), leaseId: lease.toString(16) };
    }
    case Election.method.resign: {
      const { leader } = request as MessageShape<typeof Election.method.resign.input>;
      return { kind: "lock-released", key: truncatedKeyOf(leader!.key) };
    }
    default:
      return null;
  }
}
