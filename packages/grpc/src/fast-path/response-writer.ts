/**
 * Writes the responses and the status of a gRPC call, when the admission queue allows. Large chunks
 * are not copied while they wait, so that many calls can share them.
 */
import type { OutgoingHttpHeaders, ServerHttp2Stream } from "node:http2";
import { Chunks } from "@raftarium/protocol/chunks";
import type { RpcError } from "@raftarium/protocol/rpc";
import type { AdmissionQueue } from "../admission/admission-queue.ts";
import {
  MESSAGE_PREFIX_BYTES,
  endWithTrailers,
  refuseStream,
  sendResponseHeaders,
} from "../http2-streams.ts";

/** The chunks of a smaller message are copied into one buffer, which costs less than a write each. */
const SHARED_BYTES_MIN = 16 * 1024;
/** Node.js copies what it writes to a paced socket, so a stream gives it this much at a time. */
const WRITE_BYTES_MAX = 128 * 1024;
/** The approximate number of bytes that Node.js copies and sends in a millisecond. */
const SENT_BYTES_PER_MS = 512 * 1024;

interface Write {
  readonly bytes: Uint8Array;
  onSent: (() => void) | undefined;
}

export class ResponseWriter {
  trailers: OutgoingHttpHeaders | undefined;
  onDrain: (() => void) | undefined;
  readonly #stream: ServerHttp2Stream;
  readonly #queue: AdmissionQueue;
  readonly #peer: string;
  readonly #writes: Write[] = [];
  /** The status that follows the writes: null for OK, and undefined until the call ends. */
  #status: RpcError | null | undefined;
  /** True while the writes wait for the admission queue or for the stream to drain. */
  #isWaiting = false;

  constructor(stream: ServerHttp2Stream, queue: AdmissionQueue, peer: string) {
    this.#stream = stream;
    this.#queue = queue;
    this.#peer = peer;
  }

  get hasEnded(): boolean {
    return this.#status !== undefined;
  }

  /** Queues a message for `flush`. `onSent` is called once it has been written or dropped. */
  add(message: Uint8Array | Chunks, onSent?: () => void): void {
    const prefix = Buffer.allocUnsafe(MESSAGE_PREFIX_BYTES);
    prefix[0] = 0;
    prefix.writeUInt32BE(message.length, 1);
    const chunks = [prefix, ...(message instanceof Chunks ? message.list : [message])];
    for (const chunk of message.length < SHARED_BYTES_MIN ? [Buffer.concat(chunks)] : chunks) {
      for (let at = 0; at < chunk.length; at += WRITE_BYTES_MAX) {
        const bytes =
          chunk.length > WRITE_BYTES_MAX ? chunk.subarray(at, at + WRITE_BYTES_MAX) : chunk;
        this.#writes.push({ bytes, onSent: undefined });
      }
    }
    this.#writes.at(-1)!.onSent = onSent;
  }

  /** Sends the queued messages and then the status, which is OK for null. */
  end(error: RpcError | null): void {
    this.#status = error;
    this.flush();
  }

  /** Starts to send the queued messages. Returns false if the caller should wait for `onDrain`. */
  flush(): boolean {
    if (this.#isWaiting) return false;
    if (this.#queue.hasTime()) this.#write();
    else this.#writeLater();
    return !this.#isWaiting;
  }

  /** Drops the queued messages of a stream that has closed. */
  discard(): void {
    for (const { onSent } of this.#writes.splice(0)) onSent?.();
  }

  #writeLater(): void {
    this.#isWaiting = true;
    this.#queue.enqueue(this.#peer, () => {
      this.#isWaiting = false;
      this.#write();
      if (!this.#isWaiting) this.onDrain?.();
    });
  }

  #write(): void {
    const stream = this.#stream;
    const writes = this.#writes;
    const status = this.#status;
    if (stream.closed || stream.destroyed) return;
    if (!stream.headersSent) {
      if (status && writes.length === 0) return refuseStream(stream, status);
      sendResponseHeaders(stream);
    }
    while (writes.length > 0) {
      const { bytes, onSent } = writes.shift()!;
      this.#queue.charge(bytes.length / SENT_BYTES_PER_MS);
      if (writes.length === 0 && status !== undefined)
        return endWithTrailers(stream, status, bytes, onSent, this.trailers);
      if (stream.write(bytes, onSent)) continue;
      this.#isWaiting = true;
      stream.once("drain", () => this.#writeLater());
      return;
    }
    if (status !== undefined) endWithTrailers(stream, status);
  }
}
