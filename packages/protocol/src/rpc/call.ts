/**
 * The interface between request handlers and the transports that deliver requests to them.
 *
 * The adapters for gRPC and the JSON gateway are in packages/grpc, and those for forwarded requests
 * and calls between services are in packages/services. The simulator has one for its connections.
 */
import type {
  DescMethodBiDiStreaming,
  DescMethodServerStreaming,
  DescMethodUnary,
  DescService,
  MessageInitShape,
  MessageShape,
} from "@bufbuild/protobuf";
import type { RpcError } from "./rpc-error.ts";

/** A client certificate that the TLS handshake has verified. */
export interface ClientCertificate {
  /** The common name of the certificate's subject. Undefined unless the subject has exactly one. */
  readonly commonName: string | undefined;
  /** The server name (SNI) that the client asked for, which selects the trusted CA; "" if none. */
  readonly serverName: string;
}

/**
 * The sender of a request, with all of its credentials. A call that a handler makes on behalf of a
 * client shares the client's Caller object, so it always runs as the same principal.
 */
export interface Caller {
  /** Identifies the connection: `address:port`, or the node that forwarded the request. */
  readonly peer: string;
  readonly certificate: ClientCertificate | undefined;
  /** Returns a request header (gRPC metadata) by its lower-case name. */
  header(name: string): string | undefined;
}

export interface Call<Request = unknown> {
  readonly request: Request;
  readonly caller: Caller;
  /** The client's deadline in milliseconds since the epoch; Infinity if it set none. */
  readonly deadlineMs: number;
  /** True once the client no longer waits for a response. */
  readonly cancelled: boolean;
  /**
   * Calls `listener` once when the call is over, however it ended, and its response holds no more
   * memory. Returns a function that removes the listener.
   */
  onClose(listener: () => void): () => void;
  /**
   * Attaches the log index of a forwarded write to its response. This method exists only on the
   * transports that followers use to forward requests.
   */
  setLogIndex?(index: number): void;
  /** True if the transport sends a response of `Chunks` without copying it. */
  readonly sendsChunks?: boolean;
}

/** A call with a stream of responses. */
export interface ServerStreamCall<Request = unknown, Response = never> extends Call<Request> {
  /**
   * Sends a response, and calls `onSent` when it has left the buffer or was dropped. Returns false
   * if the handler should wait for `onDrain` before it writes more.
   */
  write(response: Response, onSent?: () => void): boolean;
  onDrain(listener: () => void): void;
  /** Ends the call with `error`, or with OK, after the responses written so far. Only the first end counts. */
  end(error?: RpcError): void;
  /** Drops the unsent responses and breaks off the call. The grpc-js adapter cannot do this. */
  abort?(): void;
  /** True if the large chunks of a `Chunks` response are sent without being copied. */
  readonly sharesChunks?: boolean;
}

/** A call with streams in both directions. */
export interface BidiStreamCall<Request = unknown, Response = never> extends ServerStreamCall<
  undefined,
  Response
> {
  onRequest(listener: (request: Request) => void): void;
  /** Calls `listener` after the last request, when the client has closed its side. */
  onRequestsEnd(listener: () => void): void;
  /** Stops the delivery of requests until `resume`, which applies backpressure to the client. */
  pause(): void;
  resume(): void;
}

/**
 * The callback with which a handler completes a unary call, passing either an error or the
 * response.
 */
export type Respond<Response> = (error: RpcError | null, response?: Response) => void;

export type UnaryHandler<Request, Response> = (
  call: Call<Request>,
  done: Respond<Response>,
) => void;

/** The handler of one method. An error that it throws becomes the status of the call. */
export type MethodHandler<M> =
  M extends DescMethodUnary<infer I, infer O>
    ? UnaryHandler<MessageShape<I>, MessageInitShape<O>>
    : M extends DescMethodServerStreaming<infer I, infer O>
      ? (call: ServerStreamCall<MessageShape<I>, MessageInitShape<O>>) => void
      : M extends DescMethodBiDiStreaming<infer I, infer O>
        ? (call: BidiStreamCall<MessageShape<I>, MessageInitShape<O>>) => void
        : never;

/** One handler for every method of a service, by the method's camelCase name. */
export type ServiceHandlers<S extends DescService> = {
  readonly [Name in keyof S["method"]]: MethodHandler<S["method"][Name]>;
};

/** A handler of any kind of method, for adapters and middleware. Only unary handlers use `done`. */
export type AnyHandler = (call: Call, done: Respond<unknown>) => void;

/**
 * A unary method that can be invoked without grpc-js, as the fast path and forwarded requests do.
 */
export interface UnaryMethod {
  /** The gRPC method path, such as `/etcdserverpb.KV/Put`. */
  readonly path: string;
  /** Decodes a request. An invalid one yields a placeholder, which `handle` rejects. */
  read(bytes: Uint8Array): unknown;
  readonly handle: AnyHandler;
  write(response: unknown): Uint8Array;
}

/** Returns the handler of one of the service's methods. */
export function handlerOf<S extends DescService>(
  handlers: ServiceHandlers<S>,
  { localName }: S["methods"][number],
): AnyHandler {
  return handlers[localName as keyof S["method"]] as unknown as AnyHandler;
}

/**
 * Returns handlers that run a check first. A check rejects a call by throwing an RpcError.
 *
 * @param checkFor is called once for each method
 */
export function withPrecheck<S extends DescService>(
  service: S,
  handlers: ServiceHandlers<S>,
  checkFor: (method: S["methods"][number]) => (call: Call) => void,
): ServiceHandlers<S> {
  const entries = service.methods.map((method): [string, AnyHandler] => {
    const check = checkFor(method);
    const handle = handlerOf(handlers, method);
    const checked: AnyHandler = (call, done) => {
      check(call);
      handle(call, done);
    };
    return [method.localName, checked];
  });
  return Object.fromEntries(entries) as unknown as ServiceHandlers<S>;
}

/** The listeners of `Call.onClose`, for adapters that have no event emitter of their own. */
export class CloseListeners {
  #listeners: Set<() => void> | null = null;

  add(listener: () => void): () => void {
    this.#listeners ??= new Set();
    this.#listeners.add(listener);
    return () => void this.#listeners?.delete(listener);
  }

  /** Calls and removes all listeners. */
  notify(): void {
    const listeners = this.#listeners;
    if (listeners === null) return;
    this.#listeners = null;
    for (const listener of listeners) listener();
  }
}
