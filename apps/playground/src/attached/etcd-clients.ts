/**
 * Creates observations of client activity for an etcd cluster, because etcd reports none itself.
 * They cover the web UI's own requests with their latency, and the events of a watch that is opened
 * on each member.
 */
import { ConnectError, type Interceptor } from "@connectrpc/connect";
import {
  createRaftClient,
  createRetryReporter,
  outcomeOf,
  watch,
  type ClientUser,
  type Endpoint,
} from "@raftarium/client";
import { describeRequest, intentOf, type Operation } from "@raftarium/kv";
import type { ObservationBody } from "@raftarium/observer";
import type { DeleteRangeRequest, PutRequest, RangeRequest } from "@raftarium/protocol/etcd";
import { REQUEST_ID_HEADER } from "@raftarium/protocol/headers";
import { deleteRangeFromWire, putFromWire, rangeFromWire } from "@raftarium/protocol/kv";
import { nowUs } from "@raftarium/system/event-loop";

type Emit = (body: ObservationBody) => void;

const OWN_CLIENT = { address: "", agent: "raftarium-attach" };
const ALL_KEYS = new Uint8Array(1);
/** The interval at which watch events are reported as a batch. */
const REPORT_MS = 100;

/**
 * Returns an interceptor that emits observations for requests with a request id, which the web UI
 * sets.
 */
export function createReportingInterceptor(emit: Emit): Interceptor {
  return (next) => async (request) => {
    const requestId = request.header.get(REQUEST_ID_HEADER);
    const operation = request.stream ? null : operationOf(request.method.name, request.message);
    if (requestId === null || operation === null) return next(request);
    const write = operation.kind !== "range";
    const description = describeRequest(operation);
    const intent = write ? intentOf(operation) : undefined;
    const started = { kind: "request-started", requestId, description, write } as const;
    emit(intent === undefined ? started : { ...started, intent });
    const sinceUs = nowUs();
    const finish = (outcome: "ok" | "failed" | "unknown", detail: string): void =>
      emit({
        kind: "request-finished",
        requestId,
        outcome,
        detail,
        durationUs: Math.round(nowUs() - sinceUs),
      });
    try {
      const response = await next(request);
      finish("ok", "");
      return response;
    } catch (error) {
      const connectError = ConnectError.from(error);
      finish(outcomeOf(connectError), connectError.rawMessage);
      throw error;
    }
  };
}

/** Converts a KV request to an operation. Returns null for requests that are not reported. */
function operationOf(method: string, message: unknown): Operation | null {
  switch (method) {
    case "Put":
      return putFromWire(message as PutRequest);
    case "DeleteRange":
      return deleteRangeFromWire(message as DeleteRangeRequest);
    case "Range": {
      const request = rangeFromWire(message as RangeRequest);
      return "ok" in request ? null : request;
    }
    default:
      return null;
  }
}

/** Watches all keys at one member until `signal` aborts. Rejects if the member denies the watch. */
export async function watchMember(
  endpoint: Endpoint,
  emit: Emit,
  warn: (text: string) => void,
  signal: AbortSignal,
  user?: ClientUser,
): Promise<void> {
  const client = createRaftClient({ endpoints: [endpoint], user });
  const options = { key: ALL_KEYS, rangeEnd: ALL_KEYS, signal, onRetry: createRetryReporter(warn) };
  let count = 0;
  let description = "";
  let timer: NodeJS.Timeout | undefined;
  const report = (): void => {
    timer = undefined;
    emit({ kind: "watcher-notified", client: OWN_CLIENT, count, description });
    count = 0;
  };
  const watchers = [{ client: OWN_CLIENT, ranges: ["all keys"], count: 1 }];
  emit({ kind: "watchers-changed", watchers, otherCount: 0 });
  for await (const { key, kv } of watch(client, options)) {
    const change = kv === null ? { kind: "delete-range" as const, key } : putOf(key, kv.value);
    description = describeRequest(change);
    count += 1;
    timer ??= setTimeout(report, REPORT_MS);
  }
  clearTimeout(timer);
}

const putOf = (key: Uint8Array, value: Uint8Array) => ({ kind: "put" as const, key, value });
