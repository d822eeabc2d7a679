/**
 * The fast path for uncompressed unary calls, served directly on node:http2. For every call,
 * grpc-js creates a stream, a timer, interceptors and copies of all headers, which our services do
 * not need. Skipping them roughly halves the cost of a call. Compressed requests, streaming calls
 * and unknown methods fall back to grpc-js.
 */
import type { IncomingHttpHeaders, OutgoingHttpHeaders, ServerHttp2Stream } from "node:http2";
import { Metadata, status as Status, type Server } from "@grpc/grpc-js";
import { LOG_INDEX_HEADER } from "@raftarium/protocol/headers";
import { OUTCOME_HEADER } from "@raftarium/protocol/refusal";
import { Pieces } from "@raftarium/protocol/chunks";
import type { Call, Caller, ClientCertificate } from "./call.ts";
import { connectionOf, type Connection } from "./connection.ts";
import { deadlineIn } from "./deadline.ts";
import {
  PREFIX_BYTES,
  answerInPieces,
  answerStream,
  refuseStream,
  takeStreams,
} from "./http2-streams.ts";
import type { UnaryMethod } from "./service.ts";
import { StatusError } from "./status-error.ts";

/**
 * Serves uncompressed calls of the given unary methods on the fast path. The conditions of
 * `takeStreams` apply.
 *
 * @returns a function that returns the number of calls in flight.
 */
export function servePlainCalls(
  server: Server,
  methods: ReadonlyMap<string, UnaryMethod>,
  messageBytesMax: number,
): () => number {
  let openCount = 0;
  takeStreams(server, (stream, headers) => {
    const method = methods.get(headers[":path"] ?? "");
    if (method === undefined) return false;
    const call = new PlainCall(method, stream, headers);
    stream.on("data", (bytes: Buffer) => call.take(bytes, messageBytesMax));
    stream.on("end", () => call.handle());
    // An error is always followed by the "close" event, so it needs no handling of its own.
    stream.on("error", ignore);
    openCount += 1;
    stream.on("close", () => {
      openCount -= 1;
    });
    return true;
  });
  return () => openCount;
}

const ignore = (): void => undefined;
/** Responses larger than this are sent in chunks. */
const WHOLE_BYTES_MAX = 64 * 1024;
const NOTHING: Buffer = Buffer.alloc(0);

/** The `Call` adapter for the fast path. It is its own Caller, which saves an allocation per request. */
class PlainCall implements Call, Caller {
  readonly stream: ServerHttp2Stream;
  readonly caller: Caller = this;
  request: unknown = null;
  answered = false;
  readonly #method: UnaryMethod;
  readonly #headers: IncomingHttpHeaders;
  readonly #connection: Connection;
  /** The first bytes received, including the length prefix. Usually this is the whole message. */
  #head = NOTHING;
  #rest: Buffer[] | null = null;
  #byteCount = 0;
  #trailers: OutgoingHttpHeaders | undefined;
  /** True once a listener has been registered with `onClose`. */
  #isAwaited = false;
  /**
   * The close listeners to call once the response has been flushed. Null unless a response is being
   * sent.
   */
  #whenLeft: (() => void)[] | null = null;

  constructor(method: UnaryMethod, stream: ServerHttp2Stream, headers: IncomingHttpHeaders) {
    this.#method = method;
    this.stream = stream;
    this.#headers = headers;
    this.#connection = connectionOf(stream.session);
  }

  take(bytes: Buffer, messageBytesMax: number): void {
    this.#byteCount += bytes.length;
    if (this.#head.length >= PREFIX_BYTES) (this.#rest ??= []).push(bytes);
    else this.#head = this.#head.length === 0 ? bytes : Buffer.concat([this.#head, bytes]);
    if (this.#head.length < PREFIX_BYTES) return;
    const length = this.#head.readUInt32BE(1);
    if (length > messageBytesMax) {
      const text = `Received message larger than max (${length} vs. ${messageBytesMax})`;
      this.#stop(new StatusError(Status.RESOURCE_EXHAUSTED, text));
    } else if (this.#byteCount > PREFIX_BYTES + length) this.#stop(this.#notOne());
  }

  /**
   * Decodes the request and runs the handler. Called when the client has closed its side of the
   * stream.
   */
  handle(): void {
    if (this.answered || this.cancelled) return;
    const bytes = this.#rest === null ? this.#head : Buffer.concat([this.#head, ...this.#rest]);
    if (
      bytes.length < PREFIX_BYTES ||
      bytes[0] !== 0 ||
      bytes.length !== PREFIX_BYTES + bytes.readUInt32BE(1)
    ) {
      this.#refuse(this.#notOne());
      return;
    }
    this.request = this.#method.read(bytes.subarray(PREFIX_BYTES));
    this.#method.handle(this, (error, answer) => {
      if (error === null) this.#answer(answer);
      else this.#refuse(error);
    });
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
    return deadlineIn(this.#headers);
  }

  onClose(listener: () => void): () => void {
    this.#isAwaited = true;
    const closed = (): void => {
      if (this.#whenLeft === null) listener();
      else this.#whenLeft.push(listener);
    };
    this.stream.once("close", closed);
    return () => void this.stream.off("close", closed);
  }

  setLogIndex(index: number): void {
    this.#trailers = { [LOG_INDEX_HEADER]: String(index) };
  }

  #answer(answer: unknown): void {
    if (this.answered || this.cancelled) return;
    this.answered = true;
    const message = answer instanceof Pieces ? answer : this.#method.write(answer);
    if (message.length > WHOLE_BYTES_MAX) {
      this.#whenLeft = [];
      const pieces = message instanceof Pieces ? message : Pieces.of(message);
      answerInPieces(this.stream, pieces, () => this.#left(), this.#trailers);
    } else this.#answerWhole(message instanceof Pieces ? message.join() : message);
  }

  #answerWhole(message: Uint8Array): void {
    const framed = Buffer.allocUnsafe(PREFIX_BYTES + message.length);
    framed[0] = 0;
    framed.writeUInt32BE(message.length, 1);
    framed.set(message, PREFIX_BYTES);
    if (this.#isAwaited) {
      this.#whenLeft = [];
      answerStream(this.stream, framed, () => this.#left(), this.#trailers);
    } else answerStream(this.stream, framed, undefined, this.#trailers);
  }

  #left(): void {
    const listeners = this.#whenLeft ?? [];
    this.#whenLeft = null;
    for (const listener of listeners) listener();
  }

  #stop(error: StatusError): void {
    this.stream.removeAllListeners("data").resume();
    this.#refuse(error);
  }

  #notOne(): StatusError {
    const metadata = new Metadata();
    metadata.set(OUTCOME_HEADER, "failed");
    const text = `${this.#method.path}: expected one uncompressed message, got ${this.#byteCount} bytes`;
    return new StatusError(Status.INTERNAL, text, metadata);
  }

  #refuse(error: StatusError): void {
    if (this.answered || this.cancelled) return;
    this.answered = true;
    refuseStream(this.stream, error);
  }
}
