/**
 * The fast path for unary calls, served directly on node:http2. For every call,
 * grpc-js creates a stream, a timer, interceptors and copies of all headers, which our services do
 * not need. Skipping them roughly halves the cost of a call. Streaming calls
 * and unknown methods fall back to grpc-js.
 */
import { constants } from "node:http2";
import type { IncomingHttpHeaders, OutgoingHttpHeaders, ServerHttp2Stream } from "node:http2";
import { Metadata, status as Status, type Server } from "@grpc/grpc-js";
import { LOG_INDEX_HEADER } from "@raftarium/protocol/headers";
import { OUTCOME_HEADER } from "@raftarium/protocol/refusal";
import { Chunks } from "@raftarium/protocol/chunks";
import type { RpcError } from "@raftarium/protocol/rpc";
import type { Call, Caller, ClientCertificate } from "./call.ts";
import { connectionIdentityOf, type ConnectionIdentity } from "./connection.ts";
import { parseDeadline } from "./deadline.ts";
import { DECOMPRESSORS, type Decompressor } from "./decoding/compression.ts";
import { RequestDecoder } from "./decoding/decoder.ts";
import { undecodedRequestError } from "./decoding/limits.ts";
import {
  MESSAGE_PREFIX_BYTES,
  sendChunkedResponse,
  sendResponse,
  refuseStream,
  interceptCompressedStreams,
  interceptStreams,
} from "./http2-streams.ts";
import {
  BUDGETED_BYTES_MIN,
  type BudgetedRequest,
  type RequestBudget,
  type BudgetReservation,
} from "./request-budget.ts";
import type { UnaryMethod } from "./service.ts";
import { StatusError } from "./status-error.ts";

/**
 * Serves calls of the given unary methods directly on node:http2, bypassing grpc-js.
 * The preconditions of `interceptStreams` also apply here.
 * @returns a function that returns the number of calls in flight.
 */
export function serveUnaryFastPath(
  server: Server,
  methods: ReadonlyMap<string, UnaryMethod>,
  messageBytesMax: number,
  budget: RequestBudget,
  decoder = new RequestDecoder(),
): () => number {
  const limits = { messageBytesMax, budget, decoder };
  let openCount = 0;
  const take = (stream: ServerHttp2Stream, headers: IncomingHttpHeaders): boolean => {
    const method = methods.get(headers[":path"] ?? "");
    if (method === undefined) return false;
    let call: FastPathCall | null = new FastPathCall(method, stream, headers, limits);
    stream.on("data", (bytes: Buffer) => call?.receive(bytes));
    stream.on("end", () => call?.handle());
    // An error is always followed by the "close" event, so it needs no handling of its own.
    stream.on("error", ignore);
    openCount += 1;
    stream.on("close", () => {
      openCount -= 1;
      // node:http2 keeps its streams in a Map, whose discarded tables retain closed streams until the
      // next full collection (see `SequenceMap`). The request must not be retained with them.
      call = null;
    });
    return true;
  };
  interceptStreams(server, take);
  interceptCompressedStreams(
    server,
    (stream, headers) => DECOMPRESSORS.has(headers["grpc-encoding"]) && take(stream, headers),
  );
  return () => openCount;
}

interface Limits {
  readonly messageBytesMax: number;
  readonly budget: RequestBudget;
  readonly decoder: RequestDecoder;
}

const ignore = (): void => undefined;
/** Responses larger than this are sent in chunks. */
const UNCHUNKED_BYTES_MAX = 64 * 1024;
const EMPTY: Buffer = Buffer.alloc(0);

/** The `Call` adapter for the fast path. It is its own Caller, which saves an allocation per request. */
class FastPathCall implements Call, Caller, BudgetedRequest {
  readonly stream: ServerHttp2Stream;
  readonly caller: Caller = this;
  request: unknown = null;
  responded = false;
  readonly #method: UnaryMethod;
  readonly #headers: IncomingHttpHeaders;
  readonly #connection: ConnectionIdentity;
  readonly #limits: Limits;
  #reservation: BudgetReservation | null = null;
  /** Decompresses and serves a compressed request. It is set while that request waits for the budget. */
  #serveCompressed: (() => void) | null = null;
  /** The first bytes received, including the length prefix. Usually this is the whole message. */
  #head = EMPTY;
  #rest: Buffer[] | null = null;
  receivedBytes = 0;
  /** True while the request waits for the node's budget. */
  #isWaiting = false;
  /** True if the client closed its side of the stream while the request was waiting. */
  #endedWhileWaiting = false;
  #trailers: OutgoingHttpHeaders | undefined;
  /** True once a listener has been registered with `onClose`. */
  #hasCloseListener = false;
  /**
   * The close listeners to call once the response has been flushed. Null unless a response is being
   * sent.
   */
  #flushListeners: (() => void)[] | null = null;

  constructor(
    method: UnaryMethod,
    stream: ServerHttp2Stream,
    headers: IncomingHttpHeaders,
    limits: Limits,
  ) {
    this.#limits = limits;
    this.#method = method;
    this.stream = stream;
    this.#headers = headers;
    this.#connection = connectionIdentityOf(stream.session);
  }

  receive(bytes: Buffer): void {
    const { messageBytesMax } = this.#limits;
    this.receivedBytes += bytes.length;
    const hadPrefix = this.#head.length >= MESSAGE_PREFIX_BYTES;
    if (hadPrefix) (this.#rest ??= []).push(bytes);
    else this.#head = this.#head.length === 0 ? bytes : Buffer.concat([this.#head, bytes]);
    if (this.#head.length < MESSAGE_PREFIX_BYTES) return;
    const length = this.#head.readUInt32BE(1);
    if (length > messageBytesMax) {
      const text = `Received message larger than max (${length} vs. ${messageBytesMax})`;
      this.#discardAndReject(new StatusError(Status.RESOURCE_EXHAUSTED, text));
    } else if (this.receivedBytes > MESSAGE_PREFIX_BYTES + length) {
      this.#discardAndReject(this.#framingError());
    } else if (!hadPrefix && length >= BUDGETED_BYTES_MIN) this.#reserve(length);
  }

  #reserve(length: number): void {
    if (this.cancelled) return;
    const { budget } = this.#limits;
    if (this.#reservation !== null) budget.release(this.#reservation);
    const reservation = budget.reserve(this.peer, MESSAGE_PREFIX_BYTES + length, this);
    if (reservation instanceof StatusError) return this.#discardAndReject(reservation);
    this.#reservation = reservation;
    this.stream.once("close", () => budget.release(reservation));
    if (reservation.state !== "waiting") return;
    this.#isWaiting = true;
    this.stream.pause();
  }

  resume(): void {
    this.#isWaiting = false;
    this.stream.resume();
    if (this.#endedWhileWaiting) process.nextTick(() => this.handle());
  }

  reject(error: RpcError): void {
    this.#discardAndReject(error);
  }

  abort(): void {
    this.stream.close(constants.NGHTTP2_CANCEL);
  }

  /**
   * Decodes the request and runs the handler. Called when the client has closed its side of the
   * stream.
   */
  handle(): void {
    this.#endedWhileWaiting = this.#isWaiting;
    if (this.responded || this.cancelled || this.#isWaiting) return;
    if (this.#serveCompressed !== null) return this.#serveCompressed();
    const bytes = this.#rest === null ? this.#head : Buffer.concat([this.#head, ...this.#rest]);
    this.#head = EMPTY;
    this.#rest = null;
    const decompressor =
      bytes[0] === 1 ? DECOMPRESSORS.get(this.#headers["grpc-encoding"]) : undefined;
    if (
      bytes.length < MESSAGE_PREFIX_BYTES ||
      (bytes[0] !== 0 && decompressor === undefined) ||
      bytes.length !== MESSAGE_PREFIX_BYTES + bytes.readUInt32BE(1)
    ) {
      this.#reject(this.#framingError());
      return;
    }
    if (decompressor === undefined) this.#serve(bytes.subarray(MESSAGE_PREFIX_BYTES));
    else this.#admitCompressed(bytes.subarray(MESSAGE_PREFIX_BYTES), decompressor);
  }

  /** Reserves the decompressed size of a request, and decompresses it once the budget allows. */
  #admitCompressed(compressed: Buffer, decompressor: Decompressor): void {
    const { messageBytesMax, decoder } = this.#limits;
    const maxOutputLength = Math.min(messageBytesMax, decompressor.bytesMaxOf(compressed) + 1);
    const serve = (): void => {
      if (this.responded || this.cancelled) return;
      let message: Buffer;
      try {
        message = decompressor.decompress(compressed, { maxOutputLength });
      } catch (error) {
        return this.#reject(
          (error as NodeJS.ErrnoException).code === "ERR_BUFFER_TOO_LARGE"
            ? undecodedRequestError(
                `Received message that decompresses to a size larger than ${maxOutputLength}`,
                Status.RESOURCE_EXHAUSTED,
              )
            : undecodedRequestError(
                `cannot decompress the request: ${(error as Error).message}`,
                Status.INTERNAL,
              ),
        );
      }
      this.#serve(message);
    };
    this.#serveCompressed = () => decoder.scheduleDecompression(maxOutputLength, serve);
    // The reservation is larger than the body, which must not make the body look incomplete.
    this.receivedBytes = Infinity;
    if (maxOutputLength >= BUDGETED_BYTES_MIN) this.#reserve(maxOutputLength);
    this.handle();
  }

  #serve(message: Buffer): void {
    this.request = this.#method.read(message);
    this.#method.handle(this, (error, response) => {
      if (error === null) this.#respond(response);
      else this.#reject(error);
    });
  }

  get sendsChunks(): boolean {
    return true;
  }

  get cancelled(): boolean {
    return this.stream.closed || this.stream.destroyed;
  }

  header(name: string): string | undefined {
    const value = this.#headers[name];
    return typeof value === "string" ? value : value?.[0];
  }

  get peer(): string {
    return this.#connection.peer;
  }

  get certificate(): ClientCertificate | undefined {
    return this.#connection.certificate;
  }

  get deadlineMs(): number {
    return parseDeadline(this.#headers);
  }

  onClose(listener: () => void): () => void {
    this.#hasCloseListener = true;
    const closed = (): void => {
      if (this.#flushListeners === null) listener();
      else this.#flushListeners.push(listener);
    };
    this.stream.once("close", closed);
    return () => void this.stream.off("close", closed);
  }

  setLogIndex(index: number): void {
    this.#trailers = { [LOG_INDEX_HEADER]: String(index) };
  }

  #respond(response: unknown): void {
    if (this.responded || this.cancelled) return;
    this.responded = true;
    const message = response instanceof Chunks ? response : this.#method.write(response);
    if (message.length > UNCHUNKED_BYTES_MAX) {
      this.#flushListeners = [];
      const chunks = message instanceof Chunks ? message : Chunks.of(message);
      sendChunkedResponse(this.stream, chunks, () => this.#onFlushed(), this.#trailers);
    } else this.#respondUnchunked(message instanceof Chunks ? message.join() : message);
  }

  #respondUnchunked(message: Uint8Array): void {
    const framed = Buffer.allocUnsafe(MESSAGE_PREFIX_BYTES + message.length);
    framed[0] = 0;
    framed.writeUInt32BE(message.length, 1);
    framed.set(message, MESSAGE_PREFIX_BYTES);
    if (this.#hasCloseListener) {
      this.#flushListeners = [];
      sendResponse(this.stream, framed, () => this.#onFlushed(), this.#trailers);
    } else sendResponse(this.stream, framed, undefined, this.#trailers);
  }

  #onFlushed(): void {
    const listeners = this.#flushListeners ?? [];
    this.#flushListeners = null;
    for (const listener of listeners) listener();
  }

  #discardAndReject(error: RpcError): void {
    this.#rest = null;
    this.stream.removeAllListeners("data").resume();
    this.#reject(error);
  }

  #framingError(): StatusError {
    const metadata = new Metadata();
    metadata.set(OUTCOME_HEADER, "failed");
    const text = `${this.#method.path}: expected one uncompressed message, got ${this.receivedBytes} bytes`;
    return new StatusError(Status.INTERNAL, text, metadata);
  }

  #reject(error: RpcError): void {
    if (this.responded || this.cancelled) return;
    this.responded = true;
    refuseStream(this.stream, error);
  }
}
