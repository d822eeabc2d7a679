/**
 * Bounds the cost of decoding requests, for every method and every transport:
 *
 * 1. A scan rejects a request that is too wide, too deep or too large before anything is decoded.
 * 2. Requests with many fields and large compressed requests wait in a queue, and only a few are decoded
 *    per turn of the event loop.
 */
import type { DescMessage } from "@bufbuild/protobuf";
import { status as Status } from "@grpc/grpc-js";
import { StatusError } from "../status-error.ts";
import { DEFAULT_REQUEST_LIMITS, undecodedRequestError, type RequestLimits } from "./limits.ts";
import { scanProtobuf } from "./protobuf-scanner.ts";

/** A request of at most this size is cheap and cannot nest too deeply, so it needs no scan. */
const UNSCANNED_BYTES_MAX = 192;
/** A request with at most this many fields is decoded as soon as it arrives. */
export const EAGER_DECODE_FIELDS_MAX = 128;
/**
 * Once this many fields have been decoded in one event loop turn, the remaining queued requests
 * wait for the next turn.
 */
const FIELDS_PER_TURN = 2048;
/** Decompressing this many bytes takes about as long as decoding one field. */
const DECOMPRESSED_BYTES_PER_FIELD = 512;
/** The limit on the total size of the queued requests. */
export const QUEUED_BYTES_MAX = 64 * 1024 * 1024;

/** Passed to the handler wrapper in place of a request that could not be decoded. */
export class UndecodableRequest {
  readonly error: StatusError;

  constructor(error: StatusError) {
    this.error = error;
  }
}

/** Passed to the handler wrapper in place of a request that must wait for its turn to be decoded. */
export class DeferredRequest {
  /** Returns the request or an `UndecodableRequest` immediately. */
  readonly decode: () => object;
  /**
   * Calls `serve` when it is the request's turn, which should then call `decode`. Returns an error
   * instead if the queue is full.
   */
  readonly enqueue: (serve: () => void) => StatusError | null;

  constructor(decode: DeferredRequest["decode"], enqueue: DeferredRequest["enqueue"]) {
    this.decode = decode;
    this.enqueue = enqueue;
  }
}

interface QueuedRequest {
  readonly fields: number;
  readonly bytes: number;
  readonly serve: () => void;
}

/** Decodes the requests of one server. All its transports share one instance, and thus one queue. */
export class RequestDecoder {
  readonly limitsOf: (desc: DescMessage) => RequestLimits;
  readonly #queue = new Set<QueuedRequest>();
  #queuedBytes = 0;
  #isScheduled = false;

  constructor(limitsOf: RequestDecoder["limitsOf"] = () => DEFAULT_REQUEST_LIMITS) {
    this.limitsOf = limitsOf;
  }

  /**
   * Returns a function that reads protobuf requests with `decode`. It never throws, and may return
   * an `UndecodableRequest` or a `DeferredRequest`.
   */
  protobufReader(desc: DescMessage, decode: (bytes: Buffer) => object): (bytes: Buffer) => object {
    const limits = this.limitsOf(desc);
    const tryDecode = (bytes: Buffer): object => {
      try {
        return decode(bytes);
      } catch (error) {
        return toPlaceholder(desc, bytes, error);
      }
    };
    return (bytes) => {
      if (bytes.length <= UNSCANNED_BYTES_MAX) return tryDecode(bytes);
      try {
        const fields = scanProtobuf(desc, bytes, limits);
        return this.decodeOrDefer(fields, bytes.length, () => tryDecode(bytes));
      } catch (error) {
        return toPlaceholder(desc, bytes, error);
      }
    };
  }

  /** Decodes a scanned request if it is cheap, and returns a `DeferredRequest` otherwise. */
  decodeOrDefer(fields: number, bytes: number, decode: () => object): object {
    if (fields <= EAGER_DECODE_FIELDS_MAX) return decode();
    return new DeferredRequest(decode, (serve) => this.#enqueue({ fields, bytes, serve }));
  }

  /**
   * Calls `decompress` now if the request expands to few bytes, and otherwise in its turn. A single
   * read from a socket can deliver enough compressed requests to stall a leader until it is deposed.
   */
  scheduleDecompression(decompressedBytesMax: number, decompress: () => void): void {
    const fields = decompressedBytesMax / DECOMPRESSED_BYTES_PER_FIELD;
    if (fields <= EAGER_DECODE_FIELDS_MAX) return decompress();
    // The caller has reserved the bytes in the request budget, so the queue never rejects them.
    this.#enqueue({ fields, bytes: 0, serve: decompress });
  }

  #enqueue(request: QueuedRequest): StatusError | null {
    if (this.#queuedBytes + request.bytes > QUEUED_BYTES_MAX)
      return undecodedRequestError("etcdserver: too many requests", Status.RESOURCE_EXHAUSTED);
    this.#queue.add(request);
    this.#queuedBytes += request.bytes;
    this.#serveSoon();
    return null;
  }

  #serveSoon(): void {
    if (this.#isScheduled || this.#queue.size === 0) return;
    this.#isScheduled = true;
    setImmediate(() => {
      let fields = 0;
      for (const request of this.#queue) {
        this.#queue.delete(request);
        this.#queuedBytes -= request.bytes;
        request.serve();
        fields += request.fields;
        if (fields >= FIELDS_PER_TURN) break;
      }
      this.#isScheduled = false;
      this.#serveSoon();
    });
  }
}

function toPlaceholder({ typeName }: DescMessage, bytes: Buffer, error: unknown): object {
  if (error instanceof StatusError) return new UndecodableRequest(error);
  const text =
    `cannot read ${typeName}: expected a message of this type, got ${bytes.length} bytes that do not ` +
    `parse (${(error as Error).message}); does the client use the same version of the protocol?`;
  return new UndecodableRequest(undecodedRequestError(text));
}
