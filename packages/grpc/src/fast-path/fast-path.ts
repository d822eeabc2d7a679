/**
 * Serves unary and streaming calls directly on the node:http2 streams of a grpc-js server. The public
 * API of grpc-js offers a request only after it has buffered and decompressed all of it, which is too
 * late for the request budget, and it copies every response. See the package's README.
 */
import type { IncomingHttpHeaders, ServerHttp2Stream } from "node:http2";
import type { DescMethod, DescService } from "@bufbuild/protobuf";
import type { Server } from "@grpc/grpc-js";
import { Chunks } from "@raftarium/protocol/chunks";
import { LOG_INDEX_HEADER } from "@raftarium/protocol/headers";
import { CloseListeners, RpcError, Status } from "@raftarium/protocol/rpc";
import type {
  BidiStreamCall,
  Caller,
  ClientCertificate,
  ServiceHandlers,
  UnaryMethod,
} from "@raftarium/protocol/rpc";
import type { Admission } from "../admission/admission.ts";
import { connectionIdentityOf } from "../connection.ts";
import { parseDeadline } from "../deadline.ts";
import { UndecodableRequest } from "../decoding/decoder.ts";
import { interceptStreams, isCompressed } from "../http2-streams.ts";
import { bindMethod } from "../service.ts";
import { RequestReader, type RequestSink } from "./request-reader.ts";
import { ResponseWriter } from "./response-writer.ts";

/** The longest delay that `setTimeout` accepts. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1;
/**
 * A call that may block holds the request budget for only this long. Otherwise the waiters for a
 * lock could keep out the request that releases it.
 */
export const BLOCKING_RESERVATION_MS = 1000;

export interface RouteOptions {
  /** True if unary calls may wait without a time limit, as for a lock. Streams always may. */
  readonly mayBlock?: boolean;
  /** True if uncompressed calls are left to grpc-js. */
  readonly onlyCompressed?: boolean;
}

export interface Route extends UnaryMethod, RouteOptions {
  readonly kind: DescMethod["methodKind"];
}

export class FastPath {
  /** The number of open calls, without those that may block. */
  openCount = 0;
  readonly #routes = new Map<unknown, Route>();
  readonly #admission: Admission;

  /** The preconditions of `interceptStreams` also apply here. */
  constructor(server: Server, admission: Admission) {
    this.#admission = admission;
    interceptStreams(server, (stream, headers) => this.#take(stream, headers));
  }

  add<S extends DescService>(
    service: S,
    handlers: ServiceHandlers<S>,
    { mayBlock = false, onlyCompressed = false }: RouteOptions = {},
  ): void {
    for (const method of service.methods) {
      const bound = bindMethod(method, handlers, this.#admission.decoder);
      const kind = method.methodKind;
      this.addRoute({ ...bound, kind, onlyCompressed, mayBlock: mayBlock || kind !== "unary" });
    }
  }

  addRoute(route: Route): void {
    this.#routes.set(route.path, route);
  }

  #take(stream: ServerHttp2Stream, headers: IncomingHttpHeaders): boolean {
    const route = this.#routes.get(headers[":path"]);
    if (route === undefined || (route.onlyCompressed === true && !isCompressed(headers)))
      return false;
    const count = route.mayBlock === true ? 0 : 1;
    this.openCount += count;
    let call: FastPathCall | null = new FastPathCall(route, stream, headers, this.#admission);
    stream.on("data", (bytes: Buffer) => call?.reader.receive(bytes));
    stream.on("end", () => call?.reader.read());
    // An error is always followed by the "close" event, so it needs no handling of its own.
    stream.on("error", ignore);
    stream.on("close", () => {
      this.openCount -= count;
      call?.handleClose();
      // node:http2 keeps its streams in a Map, whose discarded tables retain closed streams until the
      // next full collection (see `SequenceMap`). The request must not be retained with them.
      call = null;
    });
    call.start();
    return true;
  }
}

const ignore = (): void => undefined;

/** The `Call` adapter for every kind of method. It is its own Caller, which saves an allocation. */
class FastPathCall
  implements Omit<BidiStreamCall<unknown, unknown>, "request">, Caller, RequestSink
{
  request: unknown;
  readonly caller: Caller = this;
  readonly peer: string;
  readonly certificate: ClientCertificate | undefined;
  readonly deadlineMs: number;
  readonly sendsChunks = true;
  readonly sharesChunks = true;
  readonly hasRequestStream: boolean;
  readonly reader: RequestReader;
  readonly #writer: ResponseWriter;
  readonly #route: Route;
  readonly #stream: ServerHttp2Stream;
  readonly #headers: IncomingHttpHeaders;
  readonly #queue: Admission["queue"];
  #closeListeners: CloseListeners | null = null;
  /** The number of events that the close listeners wait for: the stream's close, and a unary response's write. */
  #pendingCount = 1;
  #onRequest: ((request: unknown) => void) | null = null;
  #onRequestsEnd: (() => void) | null = null;

  constructor(
    route: Route,
    stream: ServerHttp2Stream,
    headers: IncomingHttpHeaders,
    admission: Admission,
  ) {
    ({ peer: this.peer, certificate: this.certificate } = connectionIdentityOf(stream.session));
    this.deadlineMs = parseDeadline(headers);
    this.hasRequestStream = route.kind === "bidi_streaming";
    this.#route = route;
    this.#stream = stream;
    this.#headers = headers;
    this.#queue = admission.queue;
    this.reader = new RequestReader(stream, this, admission);
    this.#writer = new ResponseWriter(stream, admission.queue, this.peer);
  }

  start(): void {
    // Other handlers enforce the deadline themselves, because they know the request's outcome.
    if (this.#route.mayBlock !== true) return;
    this.#after(this.deadlineMs - Date.now(), () =>
      this.end(new RpcError(Status.DEADLINE_EXCEEDED, "Deadline exceeded")),
    );
    if (this.hasRequestStream) this.reader.startAfter(() => this.#runHandler());
  }

  handleMessage(message: Buffer): void {
    const request = this.#route.read(message);
    if (request instanceof UndecodableRequest) return this.end(request.error);
    if (this.hasRequestStream) return this.#onRequest?.(request);
    if (this.#route.mayBlock === true && this.reader.holdsBudget)
      this.#after(BLOCKING_RESERVATION_MS, () => this.reader.release());
    this.request = request;
    this.#runHandler();
  }

  handleRequestsEnd(): void {
    this.#onRequestsEnd?.();
  }

  handleClose(): void {
    this.reader.stop();
    this.reader.release();
    this.#writer.discard();
    this.#settle();
  }

  #runHandler(): void {
    this.#route.handle(this, (error, response) => {
      if (error !== null || this.#isOver) return this.end(error ?? undefined);
      const isAwaited = this.#closeListeners !== null;
      if (isAwaited) this.#pendingCount += 1;
      this.#writer.add(this.#encode(response), isAwaited ? () => this.#settle() : undefined);
      this.end();
    });
  }

  #settle(): void {
    this.#pendingCount -= 1;
    const listeners = this.#closeListeners;
    if (this.#pendingCount === 0 && listeners !== null)
      this.#queue.run(this.peer, () => listeners.notify());
  }

  /** Runs a task after a delay, unless the call closes first. */
  #after(delayMs: number, task: () => void): void {
    if (delayMs > TIMEOUT_MS_MAX) return;
    const timer = setTimeout(() => this.#queue.run(this.peer, task), Math.max(0, delayMs)).unref();
    this.onClose(() => clearTimeout(timer));
  }

  #encode(response: unknown): Uint8Array | Chunks {
    return response instanceof Chunks ? response : this.#route.write(response);
  }

  get #isOver(): boolean {
    return this.#writer.hasEnded || this.cancelled;
  }

  get cancelled(): boolean {
    return this.#stream.closed || this.#stream.destroyed;
  }

  header(name: string): string | undefined {
    const value = this.#headers[name];
    return typeof value === "string" ? value : value?.[0];
  }

  setLogIndex(index: number): void {
    this.#writer.trailers = { [LOG_INDEX_HEADER]: String(index) };
  }

  onClose(listener: () => void): () => void {
    this.#closeListeners ??= new CloseListeners();
    return this.#closeListeners.add(listener);
  }

  onRequest(listener: (request: unknown) => void): void {
    this.#onRequest = listener;
  }

  onRequestsEnd(listener: () => void): void {
    this.#onRequestsEnd = listener;
  }

  onDrain(listener: () => void): void {
    this.#writer.onDrain = listener;
  }

  pause(): void {
    this.reader.setPaused(true);
  }

  resume(): void {
    this.reader.setPaused(false);
  }

  write(response: unknown, onSent: () => void = ignore): boolean {
    if (this.#isOver) {
      process.nextTick(onSent);
      return false;
    }
    this.#writer.add(this.#encode(response), () => onSent());
    return this.#writer.flush();
  }

  end(error?: RpcError): void {
    if (this.#isOver) return;
    this.reader.stop();
    this.#writer.end(error ?? null);
  }

  abort(): void {
    // An error resets the stream with INTERNAL_ERROR, after which etcd's clients reconnect.
    this.#stream.destroy(new Error("the client does not read its responses"));
  }
}
