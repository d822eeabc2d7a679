/** Converts between a node's frames and the async iterables of generated messages that Connect uses. */
import { ConnectError } from "@connectrpc/connect";
import { envelopeBytesOf } from "@raftarium/node";
import { frameFromWire, frameToWire, type Frame } from "@raftarium/protocol";
import type { Frame as WireFrame } from "@raftarium/protocol/raft";
import type { FrameListener, FrameSink } from "../call.ts";
import { tryDecode } from "../exchange.ts";

/** Fails a stream at a frame that must not be decoded. */
export class InvalidFrameError extends Error {}

/** The queue needs no limit, because its writers limit the bytes for which `written` is pending. */
export class FrameQueue implements FrameSink {
  readonly #queued: { frame: Frame; message: WireFrame; written: (() => void) | undefined }[] = [];
  #wakeReader: (() => void) | undefined;
  #error: ConnectError | undefined;
  protected ended = false;
  sentBytes = 0;

  write(frame: Frame, written?: () => void): boolean {
    if (this.ended) return false;
    this.sentBytes += estimateBytes(frame);
    this.#queued.push({ frame, message: frameToWire(frame), written });
    this.#wakeReader?.();
    return true;
  }

  /** Returns true if it has sent the next frame itself, instead of leaving it to Connect. */
  protected bypass?(frame: Frame, written?: () => void): boolean;

  /** Ends `messages` after the queued frames, by throwing `error` if it is given. */
  end(error?: ConnectError): void {
    if (this.ended) return;
    this.ended = true;
    this.#error = error;
    this.#wakeReader?.();
  }

  async *messages(): AsyncGenerator<WireFrame> {
    while (!this.ended || this.#queued.length > 0) {
      const next = this.#queued.shift();
      if (next === undefined) await new Promise<void>((resolve) => (this.#wakeReader = resolve));
      else if (this.bypass?.(next.frame, next.written) !== true) {
        yield next.message;
        // Connect asks for another message only when the HTTP/2 stream has taken this one.
        next.written?.();
      }
    }
    if (this.#error !== undefined) throw this.#error;
  }
}

/**
 * Passes each message to the listener, and resolves with the error that ended the stream, if any.
 * An exception from the listener is a bug in this node, so it is not caught.
 */
export async function receiveFrames(
  messages: AsyncIterable<WireFrame>,
  listener: FrameListener,
  isStopped: () => boolean = () => false,
): Promise<ConnectError | null> {
  const iterator = messages[Symbol.asyncIterator]();
  while (!isStopped()) {
    let next: IteratorResult<WireFrame>;
    try {
      next = await iterator.next();
    } catch (reason) {
      const error = ConnectError.from(reason);
      if (reason instanceof InvalidFrameError) listener.onFrame(reason.message, 0);
      // Connect has no error code of its own for a message that does not parse.
      else if (error.rawMessage.startsWith("parse binary"))
        listener.onFrame(`cannot decode a frame: ${error.rawMessage}`, 0);
      return error;
    }
    if (next.done === true) break;
    const frame = tryDecode(frameFromWire, next.value);
    listener.onFrame(frame, estimateBytes(frame));
  }
  return null;
}

/** Connect does not report the size of a message. The metrics count only envelopes. */
function estimateBytes(frame: Frame | string): number {
  return typeof frame !== "string" && frame.kind === "envelope"
    ? envelopeBytesOf(frame.envelope)
    : 0;
}
