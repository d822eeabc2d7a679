/**
 * Reads the request messages of a gRPC call. A message reserves its size in the request budget as
 * soon as its prefix arrives, and is decompressed and delivered when the admission queue allows.
 */
import { constants, type Http2Session, type ServerHttp2Stream } from "node:http2";
import { RpcError, Status } from "@raftarium/protocol/rpc";
import type { Admission } from "../admission/admission.ts";
import { BUDGETED_BYTES_MIN, tooManyRequests } from "../admission/request-budget.ts";
import type { BudgetedRequest, BudgetReservation } from "../admission/request-budget.ts";
import { decompress, decompressedBytesMaxOf } from "../decoding/compression.ts";
import { undecodedRequestError } from "../decoding/limits.ts";
import { MESSAGE_PREFIX_BYTES } from "../http2-streams.ts";

/** The call to which a reader delivers. */
export interface RequestSink {
  readonly peer: string;
  /** False if the call has exactly one request, which is delivered once the client has closed its side. */
  readonly hasRequestStream: boolean;
  readonly cancelled: boolean;
  header(name: string): string | undefined;
  handleMessage(message: Buffer): void;
  handleRequestsEnd(): void;
  end(error: RpcError): void;
}

export class RequestReader implements BudgetedRequest {
  readonly #stream: ServerHttp2Stream;
  /** A closed stream no longer refers to its session. */
  readonly #session: Http2Session | undefined;
  readonly #sink: RequestSink;
  readonly #admission: Admission;
  /** The received bytes that have not been taken as a message yet. */
  #buffers: Buffer[] = [];
  #bufferedBytes = 0;
  /** A complete message that waits for the budget to cover its decompressed size. */
  #compressed: { readonly bytes: Buffer; readonly outputBytesMax: number } | null = null;
  #reservation: BudgetReservation | null = null;
  /** Non-null while the client is held back. */
  #endHold: (() => void) | null = null;
  #isPaused = false;
  /** True while `#read` runs or waits in the admission queue. */
  #isReading = false;
  #isStopped = false;

  constructor(stream: ServerHttp2Stream, sink: RequestSink, admission: Admission) {
    this.#stream = stream;
    this.#sink = sink;
    this.#admission = admission;
    this.#session = stream.session;
    if (!sink.hasRequestStream) admission.budget.windows.count(this.#session, 1);
  }

  get receivedBytes(): number {
    return this.#isStopped || this.#compressed !== null ? Infinity : this.#bufferedBytes;
  }

  get holdsBudget(): boolean {
    return this.#reservation !== null;
  }

  /** Runs `open` when the admission queue allows, and delivers no message before that. */
  startAfter(open: () => void): void {
    this.#isReading = true;
    this.#admission.queue.run(this.#sink.peer, () => {
      if (!this.#isStopped && !this.#sink.cancelled) open();
      this.#read();
    });
  }

  receive(bytes: Buffer): void {
    if (this.#isStopped) return;
    this.#buffers.push(bytes);
    this.#bufferedBytes += bytes.length;
    if (this.#isReading) this.#hold();
    else this.read();
  }

  /** Delivers the complete messages, or the end of the requests. */
  read(): void {
    if (!this.#isReading) this.#read();
  }

  setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused;
    if (!isPaused) this.read();
  }

  /** Discards all further bytes. The reservation lasts until `release`. */
  stop(): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    if (!this.#sink.hasRequestStream) this.#admission.budget.windows.count(this.#session, -1);
    this.#buffers = [];
    this.#compressed = null;
    this.#flow();
  }

  /** Returns the current message's share of the request budget. */
  release(): void {
    const reservation = this.#reservation;
    this.#reservation = null;
    if (reservation !== null) this.#admission.budget.release(reservation);
  }

  resume(): void {
    if (!this.#isReading) this.#readLater();
  }

  reject(error: RpcError): void {
    this.#sink.end(error);
  }

  abort(): void {
    this.#stream.close(constants.NGHTTP2_CANCEL);
  }

  get #isWaiting(): boolean {
    return this.#isPaused || this.#reservation?.state === "waiting";
  }

  #hold(): void {
    this.#endHold ??= this.#admission.budget.windows.hold(this.#session, this.#stream, () =>
      this.reject(tooManyRequests()),
    );
  }

  #flow(): void {
    this.#endHold?.();
    this.#endHold = null;
    this.#stream.resume();
  }

  #readLater(): void {
    this.#isReading = true;
    this.#admission.queue.enqueue(this.#sink.peer, () => this.#read(true));
  }

  /** @param isAdmitted true if the queue has admitted the next message, however late in the turn */
  #read(isAdmitted = false): void {
    this.#isReading = true;
    try {
      for (let isFirst = isAdmitted; this.#hasMessage(); isFirst = false) {
        if (!isFirst && !this.#admission.queue.hasTime()) return this.#readLater();
        this.#deliver();
      }
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      this.#sink.end(error);
    }
    this.#isReading = false;
    if (this.#isStopped || this.#sink.cancelled) return;
    if (this.#isWaiting) this.#hold();
    else if (!this.#stream.readableEnded) {
      this.#flow();
      if (this.#reservation !== null)
        this.#admission.budget.windows.widen(this.#session, this.#reservation.bytes);
    } else if (!this.#sink.hasRequestStream || this.#bufferedBytes > 0)
      this.#sink.end(this.#framingError());
    else {
      this.stop();
      this.#sink.handleRequestsEnd();
    }
  }

  /** Returns true if a message can be delivered. Throws an RpcError if it exceeds a limit. */
  #hasMessage(): boolean {
    if (this.#isStopped || this.#isWaiting || this.#sink.cancelled) return false;
    if (this.#compressed !== null) return true;
    if (this.#bufferedBytes < MESSAGE_PREFIX_BYTES) return false;
    const length = this.#peek(MESSAGE_PREFIX_BYTES).readUInt32BE(1);
    const { messageBytesMax } = this.#admission;
    if (length > messageBytesMax) {
      const text = `Received message larger than max (${length} vs. ${messageBytesMax})`;
      throw new RpcError(Status.RESOURCE_EXHAUSTED, text);
    }
    const { hasRequestStream } = this.#sink;
    const end = MESSAGE_PREFIX_BYTES + length;
    if (!hasRequestStream && this.#bufferedBytes > end) throw this.#framingError();
    if (this.#reservation === null) this.#reserve(length);
    if (this.#isWaiting || this.#bufferedBytes < end) return false;
    return hasRequestStream || this.#stream.readableEnded;
  }

  /** Delivers the next message. A compressed one takes two calls, with its reservation in between. */
  #deliver(): void {
    if (this.#compressed !== null) {
      const { bytes, outputBytesMax } = this.#compressed;
      this.#compressed = null;
      return this.#handOver(decompress(this.#sink.header("grpc-encoding"), bytes, outputBytesMax));
    }
    const end = MESSAGE_PREFIX_BYTES + this.#buffers[0]!.readUInt32BE(1);
    const buffer = this.#peek(end);
    if (buffer.length === end) this.#buffers.shift();
    else this.#buffers[0] = buffer.subarray(end);
    this.#bufferedBytes -= end;
    const bytes = buffer.subarray(MESSAGE_PREFIX_BYTES, end);
    if (buffer[0] === 0) return this.#handOver(bytes);
    const outputBytesMax = Math.min(
      decompressedBytesMaxOf(this.#sink.header("grpc-encoding"), bytes) + 1,
      this.#admission.messageBytesMax,
    );
    this.#compressed = { bytes, outputBytesMax };
    this.release();
    this.#reserve(outputBytesMax);
  }

  #handOver(message: Buffer): void {
    if (this.#sink.hasRequestStream) this.release();
    else this.stop();
    this.#sink.handleMessage(message);
  }

  #reserve(length: number): void {
    if (length < BUDGETED_BYTES_MIN) return;
    const { budget } = this.#admission;
    const reservation = budget.reserve(this.#sink.peer, MESSAGE_PREFIX_BYTES + length, this);
    if (reservation instanceof RpcError) throw reservation;
    this.#reservation = reservation;
  }

  /** Returns a buffer that starts with the next `length` bytes, which must have arrived. */
  #peek(length: number): Buffer {
    if (this.#buffers[0]!.length < length) this.#buffers = [Buffer.concat(this.#buffers)];
    return this.#buffers[0]!;
  }

  #framingError(): RpcError {
    const text = `${this.#sink.header(":path")}: expected one message, got ${this.#bufferedBytes} bytes`;
    return undecodedRequestError(text, Status.INTERNAL);
  }
}
