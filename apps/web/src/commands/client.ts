/** Sends key-value requests to the live cluster through the playground. */
import { ConnectError, type Transport } from "@connectrpc/connect";
import {
  createRaftClient,
  openSession,
  explain,
  type CallOptions,
  type Endpoint,
  type Outcome,
  type RaftClient,
  type WriteSession,
} from "@raftarium/client";
import { NODE_ID_HEADER, REQUEST_ID_HEADER } from "@raftarium/protocol/headers";
import { NOTHING, type Commands } from "./types.ts";
import { refusalWords } from "./refusal-words.ts";
import { inTurn, untilAsleep } from "./turns.ts";

const RETRY_MS = 300;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export function createAsking(transport: Transport): Commands["ask"] {
  /** Maps a request id to the id of the node that responded. */
  const answeredBy = new Map<string, number>();
  const unary: Transport["unary"] = async (method, signal, _timeoutMs, header, input) => {
    const note = (answered: Headers): void => {
      const nodeId = Number(answered.get(NODE_ID_HEADER));
      if (nodeId > 0) answeredBy.set(new Headers(header).get(REQUEST_ID_HEADER) ?? "", nodeId);
    };
    try {
      // No deadline is set: the caller cancels through the abort signal.
      const call = () => transport.unary(method, signal, undefined, header, input);
      const answer = await inTurn(call, signal);
      note(answer.header);
      return answer;
    } catch (error) {
      const { code, metadata, cause } = ConnectError.from(error);
      note(metadata);
      throw new ConnectError(refusalWords(error), code, metadata, undefined, cause);
    }
  };
  // The cast is needed because `Transport` is declared separately for ESM and CommonJS.
  const playground = { ...transport, unary } as unknown as Endpoint["transport"];
  const client = createRaftClient({
    endpoints: [{ name: "the playground", transport: playground }],
    timeoutMs: Infinity,
    retryMs: RETRY_MS,
  });

  /** This tab's client session, opened on first use. */
  let opening: Promise<Outcome<WriteSession>> | null = null;

  return async (request, wanted) => {
    const startedMs = performance.now();
    const signal = AbortSignal.any([wanted, untilAsleep()]);
    const { operation, requestId, serializable } = request;
    const asked = request.nodeId === null ? {} : { [NODE_ID_HEADER]: String(request.nodeId) };
    const options = { signal, headers: { [REQUEST_ID_HEADER]: requestId, ...asked } };
    const [key, value] = [encoder.encode(request.key), encoder.encode(request.value)];

    const once = { ...options, attemptsMax: 1 };
    const write = (by: Pick<RaftClient, "put" | "deleteRange">, settings: CallOptions) =>
      operation === "put" ? by.put({ key, value }, settings) : by.deleteRange({ key }, settings);

    const send = async () => {
      if (operation === "get") return client.range({ key, serializable }, once);
      if (!request.once) return write(client, once);
      const opened = await (opening ??= openSession(client, { signal }));
      if (opened.outcome !== "ok") {
        opening = null;
        // The write was never sent, so it has definitely failed even if the outcome of opening the
        // session is unknown.
        return { ...opened, outcome: "failed" as const };
      }
      const done = await write(opened.value, options);
      // The session was closed or evicted, so the next write opens a new one.
      if (done.outcome !== "ok" && done.code === "failed precondition") opening = null;
      return { ...done, session: Number(opened.value.id) };
    };
    const done = await send();
    const tookMs = performance.now() - startedMs;
    const nodeId = answeredBy.get(requestId) ?? request.nodeId;
    answeredBy.delete(requestId);
    if (done.outcome !== "ok") {
      return { ...NOTHING, outcome: done.outcome, message: explain(done), tookMs, nodeId };
    }
    const { value: reply, attempts } = done;
    const [found] = "kvs" in reply ? reply.kvs : [];
    return {
      outcome: "ok",
      message: "",
      tookMs,
      revision: reply.header === undefined ? null : Number(reply.header.revision),
      value: found === undefined ? null : decoder.decode(found.value),
      count: "kvs" in reply ? reply.kvs.length : "deleted" in reply ? Number(reply.deleted) : 0,
      nodeId,
      once: "session" in done ? { session: done.session, attempts } : null,
    };
  };
}
