/** gRPC's messages on one HTTP/2 stream, both ways, whichever end it is. */
import type { Http2Stream } from "node:http2";
import { PREFIX_BYTES } from "@raftarium/grpc";
import { FRAME_BYTES_MAX } from "./exchange.ts";
import type { Sink } from "./outbound-stream.ts";

/** Up to this size a message is copied behind its prefix: cheaper than to write two things. */
const COPIED_BYTES_MAX = 16 * 1024;

export class MessageWriter implements Sink {
  readonly #stream: Http2Stream;
  #corked = false;

  constructor(stream: Http2Stream) {
    this.#stream = stream;
  }

  /** False: wait for `drain`. What is written in one turn goes out together. */
  write(bytes: Uint8Array, written?: () => void): boolean {
    const stream = this.#stream;
    if (!this.#corked) {
      this.#corked = true;
      stream.cork();
      process.nextTick(() => {
        this.#corked = false;
        stream.uncork();
      });
    }
    const isCopied = bytes.length <= COPIED_BYTES_MAX;
    const first = Buffer.allocUnsafe(PREFIX_BYTES + (isCopied ? bytes.length : 0));
    first[0] = 0;
    first.writeUInt32BE(bytes.length, 1);
    if (isCopied) first.set(bytes, PREFIX_BYTES);
    else stream.write(first);
    return stream.write(isCopied ? first : bytes, (error) => {
      if (error === null || error === undefined) written?.();
    });
  }

  on(event: "drain", listener: () => void): void {
    this.#stream.on(event, listener);
  }

  off(event: "drain", listener: () => void): void {
    this.#stream.off(event, listener);
  }
}

export class MessageReader {
  /** The beginning of a message whose end has not arrived. */
  #parts: Buffer[] = [];
  #partBytes = 0;
  /** Before so many bytes are there, nothing can be done. */
  #neededBytes = PREFIX_BYTES;

  /**
   * Calls `take` with each message that is whole now, until it says false.
   *
   * @returns why this can't go on; null: it can.
   */
  read(arrived: Buffer, take: (message: Buffer) => boolean): string | null {
    let bytes = arrived;
    if (this.#partBytes > 0) {
      this.#parts.push(arrived);
      this.#partBytes += arrived.length;
      if (this.#partBytes < this.#neededBytes) return null;
      bytes = Buffer.concat(this.#parts, this.#partBytes);
      this.#parts = [];
      this.#partBytes = 0;
    }
    let at = 0;
    this.#neededBytes = PREFIX_BYTES;
    while (bytes.length - at >= PREFIX_BYTES) {
      const length = bytes.readUInt32BE(at + 1);
      if (bytes[at] !== 0 || length > FRAME_BYTES_MAX) {
        const found = bytes[at] === 0 ? `${length} bytes` : "a compressed one";
        return `expected a plain message of at most ${FRAME_BYTES_MAX} bytes, got ${found}`;
      }
      const end = at + PREFIX_BYTES + length;
      if (bytes.length < end) {
        this.#neededBytes = PREFIX_BYTES + length;
        break;
      }
      if (!take(bytes.subarray(at + PREFIX_BYTES, end))) return null;
      at = end;
    }
    if (at < bytes.length) {
      this.#parts = [bytes.subarray(at)];
      this.#partBytes = bytes.length - at;
    }
    return null;
  }
}
