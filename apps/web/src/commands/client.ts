/** Sends client requests to the live cluster through the playground. */
import { ConnectError, type Transport } from "@connectrpc/connect";
import {
  createRaftClient,
  openSession,
  type CallOptions,
  type Endpoint,
  type Outcome,
  type RaftClient,
  type WriteSession,
} from "@raftarium/client";
import { STALE_FENCING_TOKEN_REASON, type ClientRequest } from "@raftarium/faults";
import {
  Compare_CompareTarget,
  type DeleteRangeResponse,
  type PutResponse,
  type RangeResponse,
  type TxnResponse,
} from "@raftarium/protocol/etcd";
import {
  NODE_ID_HEADER,
  REQUEST_ID_HEADER,
  WAIT_IF_PAUSED_HEADER,
} from "@raftarium/protocol/headers";
import { NO_RESPONSE, type ClientResponse, type ClusterCommands } from "./types.ts";
import { formatRpcError } from "./rpc-error.ts";
import { withConcurrencyLimit, tabFrozenSignal } from "./concurrency-limit.ts";

const RETRY_MS = 300;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Translates the client form's requests to RPCs, and their replies to what the form displays. */
export interface RequestProtocol<Reply> {
  read(client: RaftClient, request: ClientRequest, options: CallOptions): Promise<Outcome<Reply>>;
  write(
    writer: Pick<RaftClient, "put" | "deleteRange" | "txn" | "propose">,
    request: ClientRequest,
    options: CallOptions,
  ): Promise<Outcome<Reply>>;
  /** Returns the reason if the reply says that the write was not applied, or else null. */
  rejectionOf?(reply: Reply): string | null;
  summarize(reply: Reply): Pick<ClientResponse, "revision" | "value" | "valueBytes" | "count">;
}

export const KV_PROTOCOL: RequestProtocol<
  RangeResponse | PutResponse | DeleteRangeResponse | TxnResponse
> = {
  read: (client, { key, serializable }, options) =>
    client.range({ key: encoder.encode(key), serializable }, options),
  write(writer, { operation, key, value, fence }, options) {
    if (operation !== "put") return writer.deleteRange({ key: encoder.encode(key) }, options);
    const put = { key: encoder.encode(key), value: encoder.encode(value) };
    if (fence === undefined) return writer.put(put, options);
    const isHeld = {
      key: encoder.encode(fence.key),
      target: Compare_CompareTarget.CREATE,
      targetUnion: { case: "createRevision", value: BigInt(fence.revision) },
    } as const;
    const success = [{ request: { case: "requestPut", value: put } } as const];
    return writer.txn({ compare: [isHeld], success }, options);
  },
  rejectionOf: (reply) =>
    "succeeded" in reply && !reply.succeeded ? STALE_FENCING_TOKEN_REASON : null,
  summarize(reply) {
    const [found] = "kvs" in reply ? reply.kvs : [];
    return {
      revision: reply.header === undefined ? null : Number(reply.header.revision),
      value: found === undefined ? null : decoder.decode(found.value),
      valueBytes: found?.value,
      count: "kvs" in reply ? reply.kvs.length : "deleted" in reply ? Number(reply.deleted) : 0,
    };
  },
};

let sessionsEnded = new AbortController();

/**
 * Abandons this tab's sessions and their retries. A new cluster at the same address gives their ids
 * to other clients, whose writes it would then take for duplicates.
 */
export function endSessions(): void {
  sessionsEnded.abort();
  sessionsEnded = new AbortController();
}

export function createRequestSender<Reply>(
  transport: Transport,
  protocol: RequestProtocol<Reply>,
): ClusterCommands["sendRequest"] {
  /** Maps a request id to the id of the node that responded. */
  const responderIds = new Map<string, number>();
  const unary: Transport["unary"] = async (method, signal, _timeoutMs, header, input) => {
    const requestId = new Headers(header).get(REQUEST_ID_HEADER);
    const recordResponder = (responseHeaders: Headers): void => {
      const nodeId = Number(responseHeaders.get(NODE_ID_HEADER));
      if (nodeId > 0) responderIds.set(requestId ?? "", nodeId);
    };
    try {
      // No deadline is set: the caller cancels through the abort signal.
      const call = () => transport.unary(method, signal, undefined, header, input);
      const response = await withConcurrencyLimit(call, signal, requestId);
      recordResponder(response.header);
      return response;
    } catch (error) {
      const { code, metadata, cause } = ConnectError.from(error);
      recordResponder(metadata);
      throw new ConnectError(formatRpcError(error), code, metadata, undefined, cause);
    }
  };
  // The cast is needed because `Transport` is declared separately for ESM and CommonJS.
  const playground = { ...transport, unary } as unknown as Endpoint["transport"];
  const client = createRaftClient({
    endpoints: [{ name: "the playground", transport: playground }],
    timeoutMs: Infinity,
    retryMs: RETRY_MS,
  });

  /** This tab's client session. Until there is one, each write opens its own, so that it can stop alone. */
  const sessions = new WeakMap<AbortSignal, Outcome<WriteSession>>();

  return async (request, callerSignal) => {
    const startedMs = performance.now();
    const ended = sessionsEnded.signal;
    const signal = AbortSignal.any([
      callerSignal,
      tabFrozenSignal(),
      ...(request.once ? [ended] : []),
    ]);
    const { operation, requestId } = request;
    const targetHeader =
      request.nodeId === null
        ? {}
        : { [NODE_ID_HEADER]: String(request.nodeId), [WAIT_IF_PAUSED_HEADER]: "true" };
    const options = { signal, headers: { [REQUEST_ID_HEADER]: requestId, ...targetHeader } };
    const once = { ...options, attemptsMax: 1 };

    const send = async () => {
      if (operation === "get") return protocol.read(client, request, once);
      if (!request.once) return protocol.write(client, request, once);
      const opened = sessions.get(ended) ?? (await openSession(client, { signal }));
      if (opened.outcome !== "ok") {
        // The write was never sent, so it has definitely failed, even if it is unknown whether the
        // session was opened.
        return { ...opened, outcome: "failed" as const };
      }
      sessions.set(ended, opened);
      const result = await protocol.write(opened.value, request, options);
      // A failed precondition means that the session was closed or evicted, so let the next write
      // open a new one.
      if (result.outcome !== "ok" && result.code === "failed precondition") sessions.delete(ended);
      return { ...result, session: Number(opened.value.id) };
    };
    const result = await send();
    const tookMs = performance.now() - startedMs;
    const nodeId = responderIds.get(requestId) ?? request.nodeId;
    responderIds.delete(requestId);
    if (result.outcome !== "ok") {
      return {
        ...NO_RESPONSE,
        outcome: result.outcome,
        message: result.message,
        tookMs,
        nodeId,
      };
    }
    const { value: reply, attempts } = result;
    const message = protocol.rejectionOf?.(reply) ?? null;
    if (message !== null) return { ...NO_RESPONSE, outcome: "failed", message, tookMs, nodeId };
    return {
      outcome: "ok",
      message: "",
      tookMs,
      ...protocol.summarize(reply),
      nodeId,
      once: "session" in result ? { session: result.session, attempts } : null,
    };
  };
}
