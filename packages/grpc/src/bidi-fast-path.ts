/**
 * The fast path for uncompressed bidirectional calls, served directly on node:http2. grpc-js decodes
 * every request that has arrived even while a call is paused, and copies every response. Here a
 * request is decoded only when the handler takes it, and large chunks of a response are sent without
 * a copy, so that many calls can share them.
 */
import type { IncomingHttpHeaders, ServerHttp2Stream } from "node:http2";
import type { DescService } from "@bufbuild/protobuf";
import { status as Status, type Server } from "@grpc/grpc-js";
import { Chunks } from "@raftarium/protocol/chunks";
import type { RpcError } from "@raftarium/protocol/rpc";
import { CloseListeners, handlerOf } from "./call.ts";
import type { BidiStreamCall, Caller, ClientCertificate, ServiceHandlers } from "./call.ts";
import { connectionIdentityOf } from "./connection.ts";
import { parseDeadline } from "./deadline.ts";
import { UndecodableRequest, type RequestDecoder } from "./decoding/decoder.ts";
import { runWithErrorHandling, streamedRequestOf } from "./guard.ts";
import {
  MESSAGE_PREFIX_BYTES,
  sendResponseHeaders,
  endWithTrailers,
  refuseStream,
  interceptStreams,
} from "./http2-streams.ts";
import {
  BUDGETED_BYTES_MIN,
  type RequestBudget,
  type BudgetReservation,
} from "./request-budget.ts";
import { toMethodDefinition } from "./service.ts";
import { StatusError } from "./status-error.ts";

/** Smaller chunks of a response are copied into one buffer, which costs less than a write each. */
const ZERO_COPY_BYTES_MIN = 16 * 1024;
/** The longest delay that `setTimeout` accepts. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1;

export interface BidiOptions {
  readonly decoder: RequestDecoder;
  readonly budget: RequestBudget;
  readonly messageBytesMax: number;
}

interface BidiMethod {
  readonly read: (bytes: Buffer) => unknown;
  readonly write: (response: never) => Uint8Array;
  readonly messageBytesMax: number;
  readonly budget: RequestBudget;
}

/**
 * Serves the uncompressed calls of a service's bidirectional methods. The preconditions of
 * `interceptStreams` also apply here.
 */
export function serveBidiFastPath<S extends DescService>(
  server: Server,
  service: S,
  handlers: ServiceHandlers<S>,
  { decoder, budget, messageBytesMax }: BidiOptions,
): void {
  for (const desc of service.methods.filter(({ methodKind }) => methodKind === "bidi_streaming")) {
    const definition = toMethodDefinition(desc);
    const { path, responseSerialize } = definition;
    const read = decoder.protobufReader(desc.input, (bytes) =>
      definition.requestDeserialize(bytes),
    );
    const method = { read, write: responseSerialize, messageBytesMax, budget };
    const handle = handlerOf(handlers, desc);
    interceptStreams(server, (stream, headers) => {
      if (headers[":path"] !== path) return false;
      const call = new BidiCall(method, stream, headers);
      runWithErrorHandling(handle, call, (error) => call.end(error ?? undefined));
      return true;
    });
  }
}

const ignore = (): void => undefined;

class BidiCall implements BidiStreamCall<unknown, unknown>, Caller {
  request = undefined;
  readonly caller: Caller = this;
  readonly peer: string;
  readonly certificate: ClientCertificate | undefined;
  readonly deadlineMs: number;
  readonly sharesChunks = true;
  readonly #method: BidiMethod;
  readonly #stream: ServerHttp2Stream;
  readonly #headers: IncomingHttpHeaders;
  readonly #closeListeners = new CloseListeners();
  /** The received bytes that have not been decoded yet. */
  #received: Buffer[] = [];
  #receivedBytes = 0;
  /** The share of the node's budget that a large, incomplete request holds or waits for. */
  #reservation: BudgetReservation | null = null;
  #onRequest: ((request: unknown) => void) | null = null;
  #onRequestsEnd: (() => void) | null = null;
  #isPaused = false;
  #isDelivering = false;
  #hasEnded = false;

  constructor(method: BidiMethod, stream: ServerHttp2Stream, headers: IncomingHttpHeaders) {
    this.#method = method;
    this.#stream = stream;
    this.#headers = headers;
    ({ peer: this.peer, certificate: this.certificate } = connectionIdentityOf(stream.session));
    this.deadlineMs = parseDeadline(headers);
    stream.on("data", (bytes: Buffer) => {
      if (this.#hasEnded) return;
      this.#received.push(bytes);
      this.#receivedBytes += bytes.length;
      this.#deliver();
    });
    stream.on("end", () => this.#deliver());
    // An error is always followed by the "close" event, so it needs no handling of its own.
    stream.on("error", ignore);
    stream.on("close", () => {
      this.#release();
      this.#closeListeners.notify();
    });
    const timeoutMs = this.deadlineMs - Date.now();
    if (timeoutMs > TIMEOUT_MS_MAX) return;
    const expire = (): void =>
      this.end(new StatusError(Status.DEADLINE_EXCEEDED, "Deadline exceeded"));
    const timer = setTimeout(expire, Math.max(0, timeoutMs)).unref();
    this.onClose(() => clearTimeout(timer));
  }

  get cancelled(): boolean {
    return this.#stream.closed || this.#stream.destroyed;
  }

  header(name: string): string | undefined {
    const value = this.#headers[name];
    return typeof value === "string" ? value : value?.[0];
  }

  onClose(listener: () => void): () => void {
    return this.#closeListeners.add(listener);
  }

  onRequest(listener: (request: unknown) => void): void {
    this.#onRequest = listener;
  }

  onRequestsEnd(listener: () => void): void {
    this.#onRequestsEnd = listener;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#deliver();
  }

  /**
   * Passes complete requests to the handler until the handler pauses the call. The handler may
   * resume the call from its listener, which re-enters this method.
   */
  #deliver(): void {
    if (this.#isDelivering) return;
    this.#isDelivering = true;
    try {
      while (!this.#isPaused && !this.#hasEnded && !this.cancelled) {
        const bytes = this.#takeMessage();
        if (bytes === null) break;
        const request = streamedRequestOf(this.#method.read(bytes));
        if (request instanceof UndecodableRequest) this.end(request.error);
        else this.#onRequest?.(request);
      }
    } finally {
      this.#isDelivering = false;
    }
    const isWaiting = this.#isPaused || this.#reservation?.state === "waiting";
    if (isWaiting && !this.#hasEnded) return void this.#stream.pause();
    this.#stream.resume();
    if (!this.#stream.readableEnded) return;
    const onRequestsEnd = this.#onRequestsEnd;
    this.#onRequestsEnd = null;
    onRequestsEnd?.();
  }

  /** Returns the next message without its prefix, or null if it is incomplete or invalid. */
  #takeMessage(): Buffer | null {
    const prefix = this.#peek(MESSAGE_PREFIX_BYTES);
    if (prefix === null) return null;
    const length = prefix.readUInt32BE(1);
    const { messageBytesMax } = this.#method;
    if (length > messageBytesMax) {
      const text = `Received message larger than max (${length} vs ${messageBytesMax})`;
      this.end(new StatusError(Status.RESOURCE_EXHAUSTED, text));
      return null;
    }
    if (prefix[0] !== 0) {
      const text = "expected an uncompressed message, got a compressed one; set grpc-encoding";
      this.end(new StatusError(Status.INTERNAL, text));
      return null;
    }
    const end = MESSAGE_PREFIX_BYTES + length;
    const bytes = this.#peek(end);
    if (bytes === null) {
      if (length >= BUDGETED_BYTES_MIN && this.#reservation === null) this.#reserve(end);
      return null;
    }
    this.#release();
    if (bytes.length === end) this.#received.shift();
    else this.#received[0] = bytes.subarray(end);
    this.#receivedBytes -= end;
    return bytes.subarray(MESSAGE_PREFIX_BYTES, end);
  }

  #reserve(bytes: number): void {
    const countReceived = (): number => this.#receivedBytes;
    const reservation = this.#method.budget.reserve(this.peer, bytes, {
      get receivedBytes() {
        return countReceived();
      },
      resume: () => void this.#stream.resume(),
      reject: (error) => this.end(error),
      abort: () => this.abort(),
    });
    if (reservation instanceof StatusError) this.end(reservation);
    else this.#reservation = reservation;
  }

  #release(): void {
    const reservation = this.#reservation;
    this.#reservation = null;
    if (reservation !== null) this.#method.budget.release(reservation);
  }

  /** Returns a buffer that starts with the next `length` bytes, or null if fewer have arrived. */
  #peek(length: number): Buffer | null {
    if (this.#receivedBytes < length) return null;
    if (this.#received[0]!.length < length) this.#received = [Buffer.concat(this.#received)];
    return this.#received[0]!;
  }

  write(response: unknown, onSent: () => void = ignore): boolean {
    const stream = this.#stream;
    if (this.#hasEnded || this.cancelled) {
      process.nextTick(onSent);
      return false;
    }
    if (!stream.headersSent) sendResponseHeaders(stream);
    const chunks =
      response instanceof Chunks ? response : new Chunks([this.#method.write(response as never)]);
    const buffers = frame(chunks);
    const last = buffers.pop()!;
    for (const buffer of buffers) stream.write(buffer);
    return stream.write(last, () => onSent());
  }

  onDrain(listener: () => void): void {
    this.#stream.on("drain", listener);
  }

  end(error?: RpcError): void {
    if (this.#hasEnded || this.cancelled) return;
    this.#hasEnded = true;
    this.#received = [];
    this.#receivedBytes = 0;
    this.#release();
    const stream = this.#stream.resume();
    if (!stream.headersSent && error !== undefined) return refuseStream(stream, error);
    if (!stream.headersSent) sendResponseHeaders(stream);
    endWithTrailers(stream, error ?? null);
  }

  abort(): void {
    // An error resets the stream with INTERNAL_ERROR, after which etcd's clients reconnect.
    this.#stream.destroy(new Error("the client does not read its responses"));
  }
}

/** Returns the buffers of a length-prefixed message. Large chunks are not copied. */
function frame({ list, length }: Chunks): Uint8Array[] {
  const prefix = Buffer.allocUnsafe(MESSAGE_PREFIX_BYTES);
  prefix[0] = 0;
  prefix.writeUInt32BE(length, 1);
  const buffers: Uint8Array[] = [];
  let small: Uint8Array[] = [prefix];
  for (const chunk of list) {
    if (chunk.length < ZERO_COPY_BYTES_MIN) small.push(chunk);
    else {
      if (small.length > 0) buffers.push(Buffer.concat(small));
      buffers.push(chunk);
      small = [];
    }
  }
  if (small.length > 0) buffers.push(Buffer.concat(small));
  return buffers;
}
