/**
 * The receiving side of forwarding. A request that a follower forwards on the peer stream goes to
 * the same handler as a direct call, with the headers that the follower supplied.
 */
import type { DescService } from "@bufbuild/protobuf";
import { Metadata, status as Status } from "@grpc/grpc-js";
import type { NodeId } from "@raftarium/node";
import type { ForwardedRequest } from "@raftarium/protocol";
import { CloseListeners, unaryMethods, viewAsBuffer } from "@raftarium/grpc";
import type {
  Call,
  Caller,
  RequestDecoder,
  Respond,
  ServiceHandlers,
  StatusError,
  UnaryMethod,
} from "@raftarium/grpc";
import type { ForwardedResponseSender } from "@raftarium/transport";
import { failed } from "../base/errors.ts";
import { FORWARDED_HEADER, TIMEOUT_HEADER } from "@raftarium/protocol/headers";

const EMPTY_MESSAGE = new Uint8Array(0);

export class ForwardedCalls {
  /** The unary methods by gRPC path. */
  readonly methods = new Map<string, UnaryMethod>();
  readonly #decoder: RequestDecoder | undefined;

  constructor(decoder?: RequestDecoder) {
    this.#decoder = decoder;
  }

  add<S extends DescService>(service: S, implementation: ServiceHandlers<S>): void {
    for (const method of unaryMethods(service, implementation, this.#decoder)) {
      this.methods.set(method.path, method);
    }
  }

  handle(source: NodeId, request: ForwardedRequest, responder: ForwardedResponseSender): void {
    const method = this.methods.get(request.method);
    if (method === undefined) {
      const text = `cannot serve a request forwarded by node ${source}: there is no method ${request.method}`;
      respondWithError(request.id, responder, failed(Status.UNIMPLEMENTED, text));
      return;
    }
    const message = method.read(viewAsBuffer(request.message));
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
        responder.add(ok, () => call.end());
      }
    };
    method.handle(call, done);
  }
}

function respondWithError(
  id: number,
  responder: ForwardedResponseSender,
  { code, details, metadata }: Pick<StatusError, "code" | "details" | "metadata">,
): void {
  const headers = Object.entries(metadata.getMap()).map(([name, value]) => ({
    name,
    value: String(value),
  }));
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
  readonly #responder: ForwardedResponseSender;
  readonly #closeListeners = new CloseListeners();

  constructor(
    source: NodeId,
    request: unknown,
    forwarded: ForwardedRequest,
    responder: ForwardedResponseSender,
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

  get peer(): string {
    return `node ${this.#source}`;
  }

  onClose(listener: () => void): () => void {
    return this.#closeListeners.add(listener);
  }

  /** Closes the call, once its response has been sent or dropped. */
  end(): void {
    this.#closeListeners.notify();
  }
}

/** Converts the headers of a forwarded response to grpc-js metadata. */
export function metadataOf(headers: ForwardedRequest["headers"]): Metadata {
  const metadata = new Metadata();
  for (const { name, value } of headers) metadata.set(name, value);
  return metadata;
}
