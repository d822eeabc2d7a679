/**
 * A client's connection, whose bytes reach the HTTP server in slices that the admission queue
 * schedules. Given the socket itself, node:http2 parses all that has arrived and cannot be paused.
 * Creating the streams of a few thousand calls then takes as long as an election timeout.
 */
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { connectionIdentityOf, inheritIdentity } from "../connection.ts";
import type { AdmissionQueue } from "./admission-queue.ts";
import { Http1Slicer, Http2Slicer, type Slicer } from "./slices.ts";

/** The approximate time to parse a full slice. */
const SLICE_MS = 4;
/** Writes of up to this total size are joined, which costs less than passing on each of them. */
const JOINED_BYTES_MAX = 64 * 1024;
/**
 * node:http2 writes a response's trailers up to this many turns of the event loop after its message.
 * Holding the message until then saves both sides a system call. A stream's message waits as long,
 * although no trailers follow it.
 */
const HELD_TURNS_MAX = 3;
/** A smaller write cannot be a response's headers and message, so nothing is expected after it. */
const HELD_BYTES_MIN = 26;

type Done = (error?: Error | null) => void;

export class PacedSocket extends Duplex {
  readonly #socket: Duplex;
  readonly #queue: AdmissionQueue;
  readonly #slicer: Slicer;
  readonly #peer: string;
  /** The received bytes that the server has not been given. The socket is paused meanwhile. */
  #unread: Buffer | null = null;
  /** True while the server has paused this stream and has not taken the last slice. */
  #isBlocked = false;
  readonly #hasTrailers: boolean;
  /** The written chunks that the socket has not been given. */
  #held: Buffer[] = [];
  #heldBytes = 0;
  #flushTimer: NodeJS.Immediate | undefined;

  constructor(socket: Duplex, queue: AdmissionQueue, protocol: "http1" | "http2") {
    super({ allowHalfOpen: false, readableHighWaterMark: 1 });
    this.#socket = socket;
    this.#queue = queue;
    this.#slicer = protocol === "http1" ? new Http1Slicer() : new Http2Slicer();
    this.#hasTrailers = protocol === "http2";
    this.#peer = connectionIdentityOf(socket).peer;
    inheritIdentity(this, socket);
    socket.on("data", (bytes: Buffer) => {
      this.#unread = bytes;
      queue.run(this.#peer, this.#passSlice);
      if (this.#unread !== null || this.#isBlocked) socket.pause();
    });
    if (protocol === "http1") {
      // A client may close its side right after a request that still waits for admission.
      socket.allowHalfOpen = true;
      const close = (): void => queue.whenIdle(this.#peer, () => this.destroySoon());
      // The first wait lets the handler start, and the second covers a response in the next turn.
      socket.on("end", () => queue.whenIdle(this.#peer, close));
    }
    // An error is always followed by the "close" event.
    socket.on("error", () => undefined);
    socket.on("timeout", () => this.emit("timeout"));
    // Closing a connection cancels all of its calls, which is client work too.
    socket.on("close", () => queue.enqueue(this.#peer, () => this.destroy()));
  }

  /** The HTTP/1.1 server calls this, as on a socket. */
  setTimeout(timeoutMs: number): this {
    (this.#socket as Socket).setTimeout(timeoutMs);
    return this;
  }

  /** The HTTP/1.1 server calls this after a connection's last response, as on a socket. */
  destroySoon(): void {
    this.end(() => this.destroy());
  }

  readonly #passSlice = (): void => {
    if (this.destroyed) return;
    const bytes = this.#unread!;
    const length = this.#slicer.next(bytes);
    const isLast = length === bytes.length;
    this.#unread = isLast ? null : bytes.subarray(length);
    this.#isBlocked = !this.push(isLast ? bytes : bytes.subarray(0, length));
    // The server parses a buffered slice whenever it resumes, which the queue cannot schedule.
    if (this.#isBlocked) this.#queue.charge(SLICE_MS * this.#slicer.fullness);
    else this.#continue();
  };

  #continue(): void {
    if (this.#unread === null) this.#socket.resume();
    else this.#queue.enqueueLast(this.#peer, this.#passSlice);
  }

  override _read(): void {
    if (!this.#isBlocked) return;
    this.#isBlocked = false;
    this.#continue();
  }

  override _writev(writes: { chunk: Buffer }[], done: Done): void {
    for (const { chunk } of writes) this.#held.push(chunk);
    this.#heldBytes += this.writableLength;
    const mayHold =
      this.#hasTrailers &&
      this.writableLength >= HELD_BYTES_MIN &&
      this.#heldBytes <= JOINED_BYTES_MAX &&
      // A client that does not read must still cause backpressure.
      this.#socket.writableLength === 0;
    // A failed write closes the socket, which closes this stream.
    if (!mayHold) return this.#flush(() => done());
    if (this.#flushTimer === undefined) this.#flushAfter(HELD_TURNS_MAX);
    done();
  }

  readonly #flushAfter = (turns: number): void => {
    if (turns === 0) this.#flush();
    else this.#flushTimer = setImmediate(this.#flushAfter, turns - 1);
  };

  #flush(onWritten?: () => void): void {
    if (this.#held.length === 0) return;
    const socket = this.#socket;
    const isJoined = this.#held.length > 1 && this.#heldBytes <= JOINED_BYTES_MAX;
    const chunks = isJoined ? [Buffer.concat(this.#held)] : this.#held;
    this.#held = [];
    this.#heldBytes = 0;
    clearImmediate(this.#flushTimer);
    this.#flushTimer = undefined;
    const last = chunks.pop();
    if (chunks.length === 0) return void socket.write(last, onWritten);
    socket.cork();
    for (const chunk of chunks) socket.write(chunk);
    socket.write(last, onWritten);
    socket.uncork();
  }

  override _final(done: Done): void {
    this.#flush();
    this.#socket.end(() => done());
  }

  override _destroy(error: Error | null, done: Done): void {
    this.#flush();
    this.#socket.destroy();
    done(error);
  }
}
