/** Serves a call of RaftService.Exchange directly on node:http2. */
import type { ServerHttp2Stream } from "node:http2";
import { status as Status } from "@grpc/grpc-js";
import { StatusError, sendResponseHeaders, endWithTrailers, refuseStream } from "@raftarium/grpc";
import type { Frame } from "@raftarium/protocol";
import type { RpcError } from "@raftarium/protocol/rpc";
import type { ServerCall, ServerCallEvents } from "../call.ts";
import { checkHelloSize } from "../exchange.ts";
import { FrameWriter, MessageReader, readFrame } from "./framing.ts";

export class DirectServerCall extends FrameWriter implements ServerCall {
  readonly #stream: ServerHttp2Stream;
  readonly #events: ServerCallEvents;
  #headersSent = false;
  /** True once the stream no longer receives or sends messages. */
  #ended = false;
  #closed = false;

  constructor(stream: ServerHttp2Stream, events: ServerCallEvents) {
    super(stream);
    this.#stream = stream;
    this.#events = events;
    let isFirst = true;
    const reader = new MessageReader();
    const onMessage = (message: Buffer): boolean => {
      const problem = isFirst ? checkHelloSize(message.length) : null;
      isFirst = false;
      events.onFrame(problem ?? readFrame(message), message.length);
      return !this.#ended;
    };
    stream.on("data", (bytes: Buffer) => {
      const problem = this.#ended ? null : reader.read(bytes, onMessage);
      if (problem !== null) this.reject(new StatusError(Status.INVALID_ARGUMENT, problem));
    });
    stream.on("end", () => {
      if (!this.#ended) events.onEnd();
    });
    stream.on("close", () => this.#close());
  }

  override write(frame: Frame, written?: () => void): boolean {
    return !this.#ended && this.#sendHeaders() && super.write(frame, written);
  }

  end(): void {
    if (this.#ended) return;
    this.#ended = true;
    if (this.#sendHeaders()) endWithTrailers(this.#stream, null);
  }

  reject(error: RpcError): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#close();
    if (this.#stream.destroyed || this.#stream.closed) return;
    if (this.#headersSent) endWithTrailers(this.#stream, error);
    else refuseStream(this.#stream, error);
  }

  /**
   * Sends the response headers if necessary. Returns false if the stream is closed, since Node.js
   * would throw.
   */
  #sendHeaders(): boolean {
    if (this.#stream.destroyed || this.#stream.closed) return false;
    if (!this.#headersSent) sendResponseHeaders(this.#stream);
    this.#headersSent = true;
    return true;
  }

  #close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#ended = true;
    this.#events.onClose();
  }
}
