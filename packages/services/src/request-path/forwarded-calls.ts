/**
 * The receiving side of forwarding. A request that a follower forwards on the peer stream goes to
 * the same handler as a direct call, with the headers that the follower supplied.
 */
import { Status, CloseListeners } from "@raftarium/protocol/rpc";
import type { Call, Caller, Respond, RpcError, UnaryMethod } from "@raftarium/protocol/rpc";
import type { NodeId } from "@raftarium/node";
import type { ForwardedRequest } from "@raftarium/protocol";
import { failed, failureOf } from "../base/errors.ts";
import { FORWARDED_HEADER, TIMEOUT_HEADER } from "@raftarium/protocol/headers";
import type { PeerResponder } from "./peer-ports.ts";

const EMPTY_MESSAGE = new Uint8Array(0);

export class ForwardedCalls {
  /** The unary methods by gRPC path. */
  readonly methods = new Map<string, UnaryMethod>();
  /** The number of successful responses that have not been sent yet. */
  unsentCount = 0;

  handle(source: NodeId, request: ForwardedRequest, responder: PeerResponder): void {
    const method = this.methods.get(request.method);
    if (method === undefined) {
      const text = `cannot serve a request forwarded by node ${source}: there is no method ${request.method}`;
      respondWithError(request.id, responder, failed(Status.UNIMPLEMENTED, text));
      return;
    }
    const message = method.read(request.message);
    const call = new ForwardedCall(source, message, request, responder);
    const done: Respond<unknown> = (error, response) => {
      if (error !== null) respondWithError(request.id, responder, error);
      else {
        const message = method.write(response);
        const ok = {
          id: request.id,
          code: Status.OK,
          details: "",
          message,
          headers: [],
          logIndex: call.logIndex,
        };
        this.unsentCount += 1;
        responder.add(ok, () => {
          this.unsentCount -= 1;
          call.end();
        });
      }
    };
    method.handle(call, done);
  }

  /** Fails a request whose timeout passed before `handle` was called, so that it had no effect. */
  rejectAsTimedOut({ id }: ForwardedRequest, responder: PeerResponder): void {
    respondWithError(id, responder, failureOf("timed-out"));
  }
}

function respondWithError(
  id: number,
  responder: PeerResponder,
  { code, details, trailers }: RpcError,
): void {
  const headers = Object.entries(trailers).map(([name, value]) => ({ name, value }));
  responder.add({ id, code, details, message: EMPTY_MESSAGE, headers });
}

/** The `Call` adapter for requests that a follower forwards on the peer stream. */
class ForwardedCall implements Call, Caller {
  readonly request: unknown;
  readonly caller: Caller = this;
  /**
   * A forwarded request has no certificate, because the follower replaces the client's credentials
   * with a token.
   */
  readonly certificate = undefined;
  /** A forwarded request has no gRPC deadline. Its time limit is sent in TIMEOUT_HEADER. */
  readonly deadlineMs = Infinity;
  logIndex = 0;
  readonly #source: NodeId;
  readonly #forwarded: ForwardedRequest;
  readonly #responder: PeerResponder;
  readonly #closeListeners = new CloseListeners();

  constructor(
    source: NodeId,
    request: unknown,
    forwarded: ForwardedRequest,
    responder: PeerResponder,
  ) {
    this.#source = source;
    this.request = request;
    this.#forwarded = forwarded;
    this.#responder = responder;
  }

  setLogIndex(index: number): void {
    this.logIndex = index;
  }

  get cancelled(): boolean {
    return this.#responder.over;
  }

  header(name: string): string | undefined {
    if (name === FORWARDED_HEADER) return String(this.#source);
    if (name === TIMEOUT_HEADER) return String(this.#forwarded.patienceMs);
    for (const header of this.#forwarded.headers) if (header.name === name) return header.value;
    return undefined;
  }

  /** Each stream has its own budget, so that the responses on a dead one do not block its successor. */
  get peer(): string {
    const { streamId } = this.#responder;
    return `node ${this.#source}${streamId === undefined ? "" : `, stream ${streamId}`}`;
  }

  onClose(listener: () => void): () => void {
    return this.#closeListeners.add(listener);
  }

  /** Closes the call, once its response has been sent or dropped. */
  end(): void {
    this.#closeListeners.notify();
  }
}
